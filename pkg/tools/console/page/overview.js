// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

import { h } from './dom.js';
import { healthOf, needsAttention } from './health.js';

/** Above this number of clusters there is a field to find one. */
const manyClusters = 12;

/** Returns the title and the content of the page with all clusters. memory.search is what the user looks for. */
export function overview({ clusters, note }, memory, refresh) {
  const search = (memory.search ?? '').toLowerCase();
  const found = clusters.filter((c) => `${c.namespace}/${c.name} ${c.message ?? ''}`.toLowerCase().includes(search));
  const groups = [
    ['Needs attention', found.filter(needsAttention)],
    ['At work', found.filter((c) => c.health === 'Working' || c.health === 'Waiting')],
    ['Nothing to do', found.filter((c) => ['Well', 'Paused', 'Suspended'].includes(c.health))],
  ];
  const sick = clusters.filter(needsAttention).length;
  return [`${sick ? `(${sick}) ` : note ? '(!) ' : ''}Cell clusters`, [
    h('h1', {}, note && !sick ? 'The operator needs attention' : headline(clusters.length, sick)),
    note && h('p', { class: 'answer', role: 'status' }, note),
    (clusters.length > manyClusters || search) && h('label', { class: 'search' }, 'Find a cluster',
      h('input', { type: 'search', oninput: (e) => { memory.search = e.target.value; refresh(); } })),
    groups.filter(([, members]) => members.length).map(([title, members]) => h('section', { key: title },
      h('h2', {}, title, ' ', h('span', { class: 'dim' }, members.length)),
      h('ul', { class: 'clusters' }, members.map(row)))),
    clusters.length > 0 && found.length === 0 && h('p', { class: 'dim' }, 'No cluster matches.'),
  ]];
}

function headline(all, sick) {
  if (all === 0) return 'There are no clusters yet';
  if (sick === 0) return all === 1 ? 'The cluster needs no attention' : `None of ${all} clusters needs attention`;
  if (all === 1) return 'The cluster needs attention';
  return `${sick} of ${all} clusters ${sick === 1 ? 'needs' : 'need'} attention`;
}

const row = (c) => h('li', { key: `${c.namespace}/${c.name}` },
  h('div', { class: 'who' }, h('a', { href: `#${c.namespace}/${c.name}` }, c.name), ' ', h('span', { class: 'dim' }, c.namespace)),
  c.health === 'Well' ? h('span', {}) : healthOf(c),
  h('p', {}, c.message ?? ''),
  counts(c));

/** Creates the numbers of ready and of wanted members. */
export const counts = (c) => h('ul', { class: 'counts' },
  [['PDs', c.pd], ['stores', c.store], ['proxies', c.proxy]].map(([name, count]) => h('li', { class: isShort(count) && 'short' },
    count || '–', ' ', h('span', {}, name))));

function isShort(count) {
  const [ready, wanted] = (count ?? '').split('/').map(Number);
  return ready < wanted;
}

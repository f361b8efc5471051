// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

import { ago } from './clock.js';
import { h } from './dom.js';
import { healthOf, needsAttention } from './health.js';
import { counts } from './overview.js';
import { planner, steps } from './plan.js';

/** Returns the title and the content of the page of one cluster. */
export function cluster(state, memory, refresh) {
  const { name, namespace, status, explanation: why, next, events = [] } = state;
  return [`${needsAttention(state) ? '(!) ' : ''}${name} · Cell clusters`, [
    h('div', { class: 'title' }, h('h1', {}, name), h('span', { class: 'dim' }, namespace), healthOf(state)),
    h('p', { class: 'answer', role: 'status' }, why ? why.answer : state.message ?? ''),
    status?.notes?.map((note) => h('p', { class: 'answer' }, note)),
    counts(state),
    why && reasons(why),
    status ? picture(status, state.nodes ?? {}) : h('p', { class: 'dim' }, 'Asking PD for the members…'),
    h('div', { class: 'columns', key: 'columns' },
      next?.steps.length > 0 && h('section', { key: 'next' }, h('h2', {}, 'Next steps'), steps(next), h('p', {}, next.conclusion)),
      events.length > 0 && h('section', { key: 'events' }, h('h2', {}, 'Recent events'), h('ul', { class: 'events' },
        events.map((e) => h('li', { class: e.warning && 'warn' }, ago(e.at), h('p', {}, e.message)))))),
    planner(state, memory, refresh),
  ]];
}

/** Creates the lists of an explanation, as far as the answer leaves their items out. */
function reasons({ answer, problems, operation, waits, facts }) {
  const more = (items = []) => items.filter((item) => !answer.includes(item));
  const lists = [
    list('Problems', more(problems), 'warn'),
    list('Blocked by', more(operation?.blocked)),
    list('Also waiting', more(waits)),
    list('Observed', more(facts)),
  ].filter(Boolean);
  return lists.length > 0 && h('div', { class: 'reasons', key: 'reasons' }, lists);
}

const list = (title, items, tone) => items?.length > 0 && h('section', { key: title, class: tone },
  h('h2', {}, title), h('ul', {}, items.map((item) => h('li', {}, item))));

/** Creates the picture of the zones, with their nodes and members. */
function picture({ members, cells }, troubles) {
  const most = Math.max(1, ...members.map((m) => m.store?.cells ?? 0));
  const zones = Map.groupBy(members, (m) => (m.node ? m.zone ?? '' : undefined));
  return h('section', { key: 'members' },
    h('h2', {}, 'Members'),
    h('p', { class: 'legend dim' }, cells && `${cellsSentence(cells)} `,
      h('span', {}, h('i', { class: 'leads' }), ' led by the store '), h('span', {}, h('i', { class: 'follows' }), ' other replicas')),
    h('div', { class: 'zones' }, [...zones].map(([zone, inZone]) => h('section', { class: 'zone', key: `zone ${zone}` },
      (zone || zone === undefined) && h('h3', {}, zone ? `Zone ${zone}` : 'On no node'),
      [...Map.groupBy(inZone, (m) => m.node)].map(([node, onNode]) => h('div', { class: troubles[node] ? 'node warn' : 'node', key: `node ${node}` },
        node && h('h4', {}, node, troubles[node] && h('span', {}, ` ${troubles[node]}`)),
        h('ul', {}, onNode.map((m) => member(m, most)))))))));
}

function cellsSentence({ total, incomplete, leaderless }) {
  const parts = [incomplete && `${incomplete} without all replicas`, leaderless && `${leaderless} without a known leader`].filter(Boolean);
  return `${total} cells, ${parts.length ? parts.join(', ') : 'all complete'}.`;
}

const member = (m, most) => h('li', { class: m.healthy ? 'member' : 'member warn', key: m.pod ?? `store ${m.store?.id}` },
  h('span', {}, m.pod ?? `store ${m.store?.id}`),
  h('span', { class: 'state' }, m.state),
  m.store && h('div', { class: 'cells' },
    h('div', { class: 'bar', 'aria-hidden': 'true' },
      h('i', { class: 'leads', style: { width: `${(100 * m.store.leaders) / most}%` } }),
      h('i', { class: 'follows', style: { width: `${(100 * Math.max(0, m.store.cells - m.store.leaders)) / most}%` } })),
    h('span', {}, `leads ${m.store.leaders} of ${m.store.cells} cells`),
    m.store.capacity && h('span', { class: 'disk' }, `disk ${Math.round((100 * (m.store.used ?? 0)) / m.store.capacity)} % full`)));

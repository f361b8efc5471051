// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

import { ago, setClock } from './clock.js';
import { cluster } from './cluster.js';
import { h, update } from './dom.js';
import { overview } from './overview.js';

/** How long the server may be silent, and how long to wait before the next attempt, in milliseconds. */
const patience = 25_000;
const pause = 3_000;

const main = document.getElementById('main');
const connection = document.getElementById('connection');

let source; // the stream of states
let state; // the last one
let memory; // what the user has typed and asked for on this page
let heard; // when the server was last heard, by this clock and by its own
let lost = ''; // why the stream has broken since

/**
 * Follows what the address names: a cluster as #namespace/name, or else all clusters. A hidden page follows nothing, as browsers
 * open only six connections to a server.
 */
function follow() {
  source?.close();
  if (document.hidden) return;
  source = new EventSource(/^#[^/]+\/[^/]+$/.test(location.hash) ? `clusters/${location.hash.slice(1)}` : 'clusters');
  source.addEventListener('now', ({ data }) => {
    setClock(data);
    heard = { here: Date.now(), there: data };
    lost = '';
    showConnection();
  });
  source.onmessage = ({ data }) => {
    state = JSON.parse(data);
    refresh();
  };
  source.onerror = async ({ target }) => {
    lost ||= 'No connection to the console.';
    // The browser tries again by itself, unless the server has refused.
    if (target.readyState !== EventSource.CLOSED) return;
    setTimeout(follow, pause);
    const why = await refusal(target.url);
    if (target === source) lost = why;
  };
}

/** Asks why the server refuses a stream, since the browser does not tell. */
async function refusal(url) {
  const answer = await fetch(url).catch(() => undefined);
  const isOurs = answer?.headers.get('Content-Type')?.startsWith('text/plain');
  return isOurs ? answer.text() : 'No connection to the console. If you have to log in again, reload the page.';
}

/** Shows the last state. */
function refresh() {
  let title = 'Cell clusters';
  let content = h('p', { class: 'dim' }, 'Reading…');
  if (state?.error) content = h('p', { class: 'answer' }, state.error);
  else if (state?.clusters) [title, content] = overview(state, memory, refresh);
  else if (state) [title, content] = cluster(state, memory, refresh);
  document.title = title;
  const focused = document.activeElement;
  update(main, h('main', { id: 'main', tabindex: '-1' }, content));
  if (focused !== document.activeElement && focused.isConnected) focused.focus({ preventScroll: true });
  showConnection();
}

/** Says whether the page is up to date. */
function showConnection() {
  if (document.hidden) return;
  const outage = state?.outage;
  const why = lost || (heard && Date.now() - heard.here > patience && 'No connection to the console.');
  let text = heard ? 'Up to date' : 'Connecting…';
  if (why) text = [why, heard && [' This is from ', ago(heard.there), '.']];
  else if (outage) text = ['Kubernetes did not answer. This may be from ', ago(outage.since), '.'];
  update(connection, h('p', { id: 'connection', role: 'status', class: why || outage ? 'lost' : 'dim', title: outage?.why }, text));
}

function open() {
  state = undefined;
  memory = {};
  refresh();
  follow();
}

addEventListener('hashchange', () => {
  open();
  main.focus(); // what had it is gone
});
document.addEventListener('visibilitychange', follow);
setInterval(showConnection, 1000);
open();

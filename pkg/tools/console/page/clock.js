// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

import { h } from './dom.js';

let ahead = 0; // how far the server's clock is ahead of this one, in milliseconds

/** Sets the clock by the server's. */
export function setClock(now) {
  ahead = Date.parse(now) - Date.now();
}

/** Returns how long ago something was, such as "3 min ago". */
function age(at) {
  const seconds = Math.max(0, Math.round((Date.now() + ahead - Date.parse(at)) / 1000));
  if (seconds < 100) return `${seconds} s ago`;
  if (seconds < 100 * 60) return `${Math.round(seconds / 60)} min ago`;
  if (seconds < 48 * 3600) return `${Math.round(seconds / 3600)} h ago`;
  return `${Math.round(seconds / 86400)} days ago`;
}

/** Creates an element that says how long ago something was. The element stays right by itself, and screen readers do not repeat it. */
export const ago = (at) => h('time', { 'aria-live': 'off', datetime: at, title: new Date(at).toLocaleString() }, age(at));

setInterval(() => {
  for (const element of document.querySelectorAll('time')) {
    const text = age(element.dateTime);
    if (element.textContent !== text) element.textContent = text;
  }
}, 1000);

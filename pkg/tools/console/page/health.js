// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

import { h } from './dom.js';

const words = {
  NotServing: ['Not serving', 'bad'],
  Degraded: ['Degraded', 'warn'],
  Unseen: ['No report yet', 'warn'],
  Working: ['At work', 'busy'],
  Waiting: ['Waiting', 'idle'],
  Paused: ['Paused', 'idle'],
  Suspended: ['Suspended', 'idle'],
  Well: ['Well', 'good'],
};

/** Creates the word that says how a cluster is. */
export const healthOf = ({ health }) => h('span', { class: `health ${words[health][1]}` }, words[health][0]);

/** Reports whether a cluster needs somebody. */
export const needsAttention = ({ health }) => ['bad', 'warn'].includes(words[health][1]);

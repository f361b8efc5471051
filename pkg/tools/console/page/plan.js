// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

import { h } from './dom.js';

/** Creates the list of a plan's steps. */
export const steps = (plan) => h('ol', { class: 'steps' }, plan.steps.map((step) => h('li', {},
  step.waits && h('p', { class: 'dim' }, `Waits first: ${step.waits.join('; ')}.`),
  h('p', {}, `${step.message}.`, step.costs && [' ', h('span', { class: 'dim' }, step.costs)]))));

/** Creates the form that shows what a change would do, and makes it. memory keeps the plan while the page is updated. */
export function planner(cluster, memory, refresh) {
  const { plan, message, busy } = memory;
  const attempt = (act) => async (event) => {
    event.preventDefault();
    Object.assign(memory, { busy: true, message: undefined });
    refresh();
    try {
      await act(new FormData(event.target));
    } catch (error) {
      memory.message = error.message;
    }
    memory.busy = false;
    refresh();
  };
  const show = attempt(async (form) => {
    memory.plan = undefined;
    const set = assignments(form.get('change'));
    memory.plan = { set, ...await ask(cluster, 'plan', { set }) };
  });
  const change = attempt(async (form) => {
    await ask(cluster, 'change', { set: plan.set, generation: plan.generation }, form.get('token'));
    Object.assign(memory, { plan: undefined, message: 'The change is made. The page shows what follows.' });
  });
  return h('section', { key: 'planner' },
    h('h2', {}, 'What would a change do?'),
    h('form', { onsubmit: show },
      h('label', { for: 'change' }, 'A field of the spec and its new value. This only shows the plan.'),
      h('div', { class: 'line' },
        h('input', { id: 'change', name: 'change', required: true, autocomplete: 'off', autocapitalize: 'off', spellcheck: 'false', placeholder: 'spec.store.replicas=5' }),
        h('button', { disabled: busy }, busy ? 'One moment…' : 'Show the plan'))),
    h('div', { role: 'status', key: 'answer' },
      message && h('p', { class: 'message' }, message),
      plan && [
        h('h3', {}, capitalized(`${plan.summary}.`)),
        steps(plan),
        h('p', {}, plan.conclusion),
        h('details', {}, h('summary', {}, 'Based on'), h('ul', {}, plan.restsOn.map((fact) => h('li', {}, fact)))),
      ]),
    plan && cluster.changeable && h('form', { onsubmit: change, key: 'confirmation' },
      h('label', { for: 'token' }, 'Your token for Kubernetes. It stays in this page. Leave it empty if you are logged in.'),
      h('div', { class: 'line' },
        h('input', { id: 'token', name: 'token', type: 'password', autocomplete: 'off' }),
        h('button', { disabled: busy }, `Set ${plan.set.join(', ')}`))));
}

/** Splits what was typed before each field, so that values may contain spaces. */
const assignments = (text) => text.trim().split(/[\s,]+(?=spec\.)/);

const capitalized = (text) => text.charAt(0).toUpperCase() + text.slice(1);

/** Sends a request about a cluster, and returns the answer or throws what the server says. */
async function ask({ namespace, name }, what, body, token) {
  const response = await fetch(`clusters/${namespace}/${name}/${what}`, {
    method: 'POST',
    headers: { 'Content-Type': 'application/json', ...(token && { Authorization: `Bearer ${token}` }) },
    body: JSON.stringify(body),
  });
  if (!response.ok) throw new Error(await response.text());
  return response.status === 204 ? undefined : response.json();
}

// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

/**
 * Creates an element. Attributes that begin with "on" are event handlers, "style" is an object, "key" is for update, and those
 * that are false or undefined are left out. Children are nodes, texts, or arrays of these; texts never become markup.
 */
export function h(tag, attributes, ...children) {
  const element = document.createElement(tag);
  for (const [name, value] of Object.entries(attributes ?? {})) {
    if (value === undefined || value === false) continue;
    if (name.startsWith('on') || name === 'key') element[name] = value;
    else if (name === 'style') Object.assign(element.style, value);
    else element.setAttribute(name, value === true ? '' : value);
  }
  element.append(...children.flat(Infinity).filter((child) => child !== undefined && child !== null && child !== false));
  return element;
}

/**
 * Makes an element equal to a new one. What stays the same stays in place, and with it the focus, selected text and what was
 * typed. Children with the same key are the same, wherever they stand.
 */
export function update(element, next) {
  for (const { name } of [...element.attributes]) {
    if (!next.hasAttribute(name) && !keptByUser(element, name)) element.removeAttribute(name);
  }
  for (const { name, value } of next.attributes) {
    // The content security policy forbids style as an attribute, but not as a property.
    if (name === 'style') element.style.cssText = next.style.cssText;
    else if (element.getAttribute(name) !== value) element.setAttribute(name, value);
  }
  for (const handler of ['onclick', 'oninput', 'onsubmit']) element[handler] = next[handler];
  const keyed = new Map([...element.children].filter((child) => child.key).map((child) => [child.key, child]));
  let place = element.firstChild;
  for (const child of [...next.childNodes]) {
    const same = child.key ? keyed.get(child.key) : place;
    if (!same || same.nodeName !== child.nodeName || same.key !== child.key) {
      element.insertBefore(child, place);
      continue;
    }
    if (same === place) place = place.nextSibling;
    else element.insertBefore(same, place);
    if (same.nodeType === Node.ELEMENT_NODE) update(same, child);
    else if (same.data !== child.data) same.data = child.data;
  }
  while (place) {
    const following = place.nextSibling;
    place.remove();
    place = following;
  }
}

const keptByUser = (element, name) => element.nodeName === 'DETAILS' && name === 'open';

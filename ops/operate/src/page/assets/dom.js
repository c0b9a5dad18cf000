"use strict";
// Builds and updates elements, and formats values. Users' text only ever becomes a text node.

const $ = (selector) => document.querySelector(selector);

/** Returns an element with attributes and children. A text child stays text. */
function make(name, attributes = {}, ...children) {
  const element = document.createElement(name);
  for (const [key, value] of Object.entries(attributes)) {
    if (value != null) element.setAttribute(key, value);
  }
  element.append(...children.filter((child) => child != null));
  return element;
}

function button(text, onclick, attributes = {}) {
  return Object.assign(make("button", { type: "button", ...attributes }, text), { onclick });
}

const quiet = (...text) => make("p", { class: "quiet" }, ...text);

/** Returns the button that opens the actions of a path. */
function actButton(path) {
  return make("button", { type: "button", class: "act", "data-act": path, "aria-label": `Actions for ${path}` }, "⋯");
}

/**
 * Gives an element these children, and changes only what differs. The focus, typed text and open
 * details therefore survive. An element with an `id` or a `data-key` also keeps them when it moves.
 * Handlers pass to the element that stays, so they must find other elements through their event.
 */
function update(parent, ...children) {
  const focused = document.activeElement;
  const ancestors = [];
  for (let element = focused; parent.contains(element); element = element.parentElement) ancestors.push(element);

  patchChildren(parent, make("div", {}, ...children));

  // A browser drops the focus of an element that moves or is removed.
  if (document.activeElement !== focused) focusOn(ancestors.find((element) => element.isConnected), { preventScroll: true });
}

function patchChildren(parent, wanted) {
  const identity = (node) => `${node.nodeName} ${node.id ?? ""} ${node.dataset?.key ?? ""}`;
  const reusable = Map.groupBy(parent.childNodes, identity);
  const children = [...wanted.childNodes].map((node) => {
    const old = reusable.get(identity(node))?.shift();
    return old ? patch(old, node) : node;
  });

  for (const unused of [...reusable.values()].flat()) unused.remove();
  let next = parent.firstChild;
  for (const child of children) {
    if (child === next) next = next.nextSibling;
    else parent.insertBefore(child, next);
  }
}

function patch(old, wanted) {
  if (old.nodeType === Node.TEXT_NODE) {
    if (old.data !== wanted.data) old.data = wanted.data;
    return old;
  }

  // The operator opens details, and `focusOn` sets a tab index.
  for (const name of old.getAttributeNames()) {
    if (!wanted.hasAttribute(name) && !["open", "tabindex"].includes(name)) old.removeAttribute(name);
  }
  for (const { name, value } of wanted.attributes) {
    if (old.getAttribute(name) !== value) old.setAttribute(name, value);
  }
  for (const handler of ["onclick", "onchange", "onsubmit"]) old[handler] = wanted[handler];

  patchChildren(old, wanted);
  return old;
}

/** Moves the focus to any element. */
function focusOn(element, options) {
  if (element?.tabIndex < 0) element.tabIndex = -1;
  element?.focus(options);
}

// Keys.

const INVISIBLE = /[\p{C}\p{Z}\p{Default_Ignorable_Code_Point}](?<! )/gu;

/** Returns a text in quotes, with escapes for the characters that cannot be seen. */
function quoted(text) {
  const escape = (character) => `\\u{${character.codePointAt(0).toString(16)}}`;
  return JSON.stringify(text).replace(INVISIBLE, escape);
}

/** Returns a key as it is, or quoted if it could be taken for another key. */
function exactKey(key) {
  const isAmbiguous = /^$|^[ "]| $|  /.test(key) || key.search(INVISIBLE) >= 0;
  return make("bdi", { class: "exact" }, isAmbiguous ? quoted(key) : key);
}

// Times and numbers.

const two = (number) => String(number).padStart(2, "0");
const clock = (at) => {
  const time = new Date(at);
  const text = [time.getHours(), time.getMinutes(), time.getSeconds()].map(two).join(":");
  return Date.now() - at < 86400e3 ? text : `${time.getMonth() + 1}/${time.getDate()} ${text}`;
};
function span(milliseconds) {
  const seconds = Math.max(0, Math.round(milliseconds / 1000));
  if (seconds < 120) return `${seconds} s`;
  if (seconds < 7200) return `${Math.round(seconds / 60)} min`;
  return seconds < 172800 ? `${Math.round(seconds / 3600)} h` : `${Math.round(seconds / 86400)} days`;
}
const units = [[1e9, "G"], [1e6, "M"], [1e4, "k"]];
function count(number) {
  for (const [unit, name] of units) {
    if (number >= unit) return `${(number / (unit === 1e4 ? 1e3 : unit)).toFixed(1)} ${name}`;
  }
  return number >= 100 || Number.isInteger(number) ? String(Math.round(number)) : number.toFixed(1);
}

const plural = (number, noun) => `${count(number)} ${noun}${number === 1 ? "" : "s"}`;

/** Lists a few paths, and counts the rest. */
function some(paths, all = paths.length) {
  const shown = paths.slice(0, 8);
  return shown.join(", ") + (all > shown.length ? ` and ${count(all - shown.length)} more` : "");
}

/** Returns the age of a moment, which `showAges` keeps current. */
function age(at, attributes = {}) {
  return make("span", { "data-since": at, ...attributes }, span(Date.now() - at));
}

function showAges() {
  for (const element of document.querySelectorAll("[data-since]")) {
    const text = span(Date.now() - element.dataset.since);
    if (element.textContent !== text) element.textContent = text;
  }
}

"use strict";
// The tree, the events, the stream of updates and the navigation. A hidden page fetches nothing.

// The address holds the current view, so that links and the back button work.

let place = { below: "", search: "" };
function readPlace() {
  const wanted = new URLSearchParams(location.hash.slice(1));
  place = { below: wanted.get("below") ?? "", search: wanted.get("search") ?? "" };
  $("#search").value = place.search;
}
const linkTo = (changes) => `#${new URLSearchParams(changes)}`;

// The tree. Its rows do not move while it has the pointer or the focus.

let tree = { all: 0, rows: [] };
let showsInternal = false;

function showTree() {
  const { all } = tree;
  const internal = tree.rows.filter((row) => row.collapsed);
  const rows = tree.rows.filter((row) => showsInternal || !row.collapsed);
  $("#internal").hidden = !internal.length;
  $("#internal").setAttribute("aria-expanded", showsInternal);
  $("#internal").textContent = `${showsInternal ? "▾" : "▸"} Treewarden's own actors (${internal.length === 1 ? "1 group" : `${internal.length} groups`})`;

  const body = $("#tree tbody");
  const positions = new Map([...body.children].map((row, index) => [row.dataset.key, index]));
  const isHeld = $("#tree table").matches(":hover, :focus-within");
  if (isHeld && rows.every((row) => positions.has(row.path))) rows.sort((a, b) => positions.get(a.path) - positions.get(b.path));
  update(body, ...rows.map(treeRow));

  const left = all - tree.rows.length;
  const emptyText = place.search ? "No path contains this text." : "There are no children.";
  $("#more").textContent = left > 0 ? `and ${count(left)} more with fewer failures and less load; use the search to find them` : all ? "" : emptyText;
}

function treeRow(row) {
  const isGroup = row.kind.startsWith("supervisor") || row.kind === "component";
  const name = place.search ? row.path : row.path.slice(place.below.replace(/\/$/, "").length + 1);
  const link = make("a", { href: linkTo(isGroup ? { below: row.path } : { search: row.path }) }, name);
  // A search does not count the children of what it finds.
  const note = isGroup && !place.search ? `${count(row.below)} below` : row.kind === "actor" ? "" : row.kind;

  const isUp = row.state === "running" || row.state === "alive";
  const isWell = isUp && !row.waiting;
  const state = isWell || !isUp ? row.state : `${row.waiting} not running`;

  return make("tr", { "data-key": row.path },
    cell(null, link, " ", make("small", {}, note)),
    cell(null, make("span", { class: `state ${isWell ? "running" : row.state === "stopped" ? "" : "trouble"}` }, state)),
    cell("number", row.rate == null ? "–" : count(row.rate)),
    cell(`number${row.full >= 90 ? " full" : ""}`, row.full >= 10 ? `${count(row.queued)} (${row.full} % full)` : count(row.queued)),
    cell("number wide", count(row.restarts)),
    cell("number wide", count(row.handled)),
    cell(null, actButton(row.path)));
}

function showPath() {
  const parts = place.below.split("/").filter(Boolean);
  const links = parts.map((part, index) => [" / ", make("a", { href: linkTo({ below: `/${parts.slice(0, index + 1).join("/")}` }) }, part)]);
  update($("#tree nav"), make("a", { href: linkTo({}) }, "all"), ...links.flat());
}

// Events, the newest first.

const LEVELS = ["debug", "info", "warn", "error"];
let events = new Map();
let hasOlder = false;
/** The latest warnings and errors of the other nodes, the newest first. */
let remoteEvents = [];
const eventKey = (event) => `${event.node ?? ""}.${event.at}.${event.number}`;

function isWanted(event) {
  const text = $("#filter").value.toLowerCase();
  return LEVELS.indexOf(event.severity) >= LEVELS.indexOf($("#severity").value)
    && (!text || [event.path, event.kind, event.text].some((part) => part.toLowerCase().includes(text)));
}

function showEvents() {
  const shown = [...events.values()].filter(isWanted).sort((a, b) => b.number - a.number).slice(0, 1000);
  for (const event of remoteEvents.filter(isWanted)) {
    const older = shown.findIndex((it) => it.at < event.at);
    shown.splice(older < 0 ? shown.length : older, 0, event);
  }
  const none = make("li", { class: "quiet" }, "No events match the filter.");
  update($("#events ol"), ...(shown.length ? shown.map(eventLine) : [none]));
  $("#older").hidden = !hasOlder;
  marks = [...events.values()].filter((event) => LEVELS.indexOf(event.severity) > 1 || /^(deploy|member|node|action)\./.test(event.kind))
    .map((event) => ({ at: event.at, trouble: LEVELS.indexOf(event.severity) > 1 }));
}

function eventLine(event) {
  const times = event.count > 1 ? make("span", { class: "times" }, `${count(event.count)} times until ${clock(event.last)}`) : null;
  const cause = event.cause && make("a", { href: `#event-${event.cause}`, class: "times" }, "cause");
  const handling = event.handling && !event.text.includes(event.handling) ? `; it was handling ${event.handling}` : "";
  return make("li", { class: event.severity, id: event.node ? null : `event-${event.number}`, "data-key": eventKey(event) },
    make("time", { title: `${new Date(event.at).toISOString()}, number ${event.number}` }, clock(event.at)),
    make("p", {}, make("b", {}, event.path), ` ${event.text}${handling} `, times, " ", cause, event.node && make("span", { class: "times" }, `on ${event.node}`)));
}

async function askEvents(before) {
  const wanted = new URLSearchParams({ text: $("#filter").value, severity: $("#severity").value });
  if (before) wanted.set("before", before);
  const page = await api(`events?${wanted}`);
  if (page.error) return;
  for (const event of page.events) events.set(event.number, event);
  hasOlder = page.more;
  showEvents();
}

// The stream.

/** The process sends something every second, or every few seconds if it waits for other nodes. */
const STALE_AFTER = 8e3;
/** After this much silence, the connection itself may be dead. */
const RECONNECT_AFTER = 30e3;
const RETRY_AFTER = 3e3;

let connection = null;
let lastEventId = null;
let heardAt = null;
let staleTimer = 0;
let boot = null;

/** Follows the server-sent events. `EventSource` cannot send the token, so this uses `fetch`. */
async function listen({ resume = false } = {}) {
  connection?.abort();
  if (document.hidden || !$("#login").hidden) return;
  connection = new AbortController();
  const replaced = connection.signal;
  if (!staleTimer) expectData();

  const silence = new AbortController();
  let silenceTimer = 0;
  const watchSilence = () => {
    clearTimeout(silenceTimer);
    silenceTimer = setTimeout(() => silence.abort(), RECONNECT_AFTER);
  };
  watchSilence();

  const headers = resume && lastEventId ? { "Last-Event-ID": lastEventId } : {};
  const response = await send(`stream?${new URLSearchParams(place)}`, { headers, signal: AbortSignal.any([replaced, silence.signal]) });
  if (response?.ok) await readEvents(response.body, watchSilence);
  const { error } = await failureOf(response?.ok ? null : response);
  if (replaced.aborted) return;

  setStaleness(error);
  setTimeout(() => replaced.aborted || listen({ resume: true }), RETRY_AFTER);
}

async function readEvents(body, onData) {
  const reader = body.pipeThrough(new TextDecoderStream()).getReader();
  let pending = "";
  for (;;) {
    const { value, done } = await reader.read().catch(() => ({ done: true }));
    if (done) return;
    onData();

    const lines = (pending + value).split("\n");
    pending = lines.pop();
    for (const line of lines) {
      if (line.startsWith("id:")) lastEventId = line.slice(3).trim();
      if (line.startsWith("data:")) tell(JSON.parse(line.slice(5)));

      // An empty line ends an update, or a comment that says that nothing has changed.
      if (!line) noteCurrent();
    }
  }
}

function expectData() {
  clearTimeout(staleTimer);
  staleTimer = setTimeout(() => setStaleness(staleness ?? NO_RESPONSE), STALE_AFTER);
}

function noteCurrent() {
  heardAt = Date.now();
  expectData();
  $("#clock").textContent = clock(heardAt);
  if (staleness) setStaleness(null);
}

/** Stops the updates, while the page is hidden or asks for the token. Its verdict then expires. */
function pause() {
  connection?.abort();
  clearTimeout(staleTimer);
  staleTimer = 0;
  verdict = null;
  $("#verdict").className = "";
  update($("#verdict"), quiet("Loading …"));
  setStaleness(null);
}

function setStaleness(cause) {
  staleness = cause;
  document.body.classList.toggle("offline", cause != null);
  $("#offline").hidden = cause == null;
  update($("#offline"), cause && `${heardAt ? `The data is stale: it is from ${clock(heardAt)}.` : "There is no data."} ${cause}`);
  showVerdict();
}

function tell(news) {
  if (news.system != null) $("#system").textContent = news.system;
  if (news.boot && news.boot !== boot) {
    // Each process numbers its events from the start.
    events.clear();
    knownWork.clear();
    if (boot) askEvents();
    boot = news.boot;
  }
  if (news.summary) showSummary(news.summary);
  if (news.history) {
    points = [];
    news.history.forEach(addPoint);
  }
  if (news.point) addPoint(news.point);
  if (news.events) {
    for (const event of news.events.events) events.set(event.number, event);
    hasOlder ||= news.events.skipped > 0;
    showEvents();
  }
  if (news.service) showService(news.service);
  if (news.verdict) {
    verdict = news.verdict;
    showVerdict();
  }
  if (news.tree) {
    tree = news.tree;
    showTree();
  }
  drawFigures();
}

function showSummary({ running, waiting, queued, memory, threads: all, ready }) {
  threads = all ?? 1;
  const parts = [`${count(running)} ${running === 1 ? "child" : "children"} running`, waiting && `${count(waiting)} starting or stopping`, `${count(queued)} ${queued === 1 ? "message" : "messages"} queued`,
    memory && `${count(memory)} MB`, ready ? "ready" : "not ready"];
  $("#summary").textContent = parts.filter(Boolean).join(" · ");
}

// Navigation.

/** Shows the view that the address names. An anchor, such as `#tree`, names the overview. */
function go() {
  const before = place;
  openEntity();
  readPlace();
  showPath();

  // A leaf of the tree filters the events by its path, until the operator leaves that leaf.
  const isLeaf = place.search.startsWith("/");
  if ((isLeaf || $("#filter").value === before.search) && place.search !== before.search) {
    $("#filter").value = isLeaf ? place.search : "";
    askEvents();
  }
  listen();
}

/** Shows the target of an anchor. The address stays, because it holds the position in the tree. */
function followAnchor(event) {
  const anchor = event.target.closest('a[href^="#"]')?.hash.slice(1);
  const target = anchor ? document.getElementById(anchor) : null;
  if (!target?.checkVisibility()) return;
  event.preventDefault();
  focusOn(target);
}

let typing = 0;
const soon = (act) => {
  clearTimeout(typing);
  typing = setTimeout(act, 250);
};
$("#search").addEventListener("input", () => soon(() => {
  history.replaceState(null, "", linkTo({ ...(place.below && { below: place.below }), search: $("#search").value }));
  readPlace();
  listen();
}));
$("#filter").addEventListener("input", () => soon(() => askEvents()));
$("#severity").addEventListener("change", () => askEvents());
$("#older").addEventListener("click", () => {
  const shown = [...events.values()].filter(isWanted).map((event) => event.number);
  askEvents(Math.min(...shown));
});
$("#internal").addEventListener("click", () => {
  showsInternal = !showsInternal;
  showTree();
});
document.addEventListener("keydown", (event) => {
  if (event.key === "/" && !/INPUT|SELECT/.test(document.activeElement.tagName)) {
    event.preventDefault();
    $("#search").focus();
  }
});
document.addEventListener("click", followAnchor);
document.addEventListener("visibilitychange", () => document.hidden ? pause() : listen());
addEventListener("hashchange", go);
setInterval(() => document.hidden || showAges(), 1000);
// The other scripts must have run before the first update arrives.
document.addEventListener("DOMContentLoaded", go);

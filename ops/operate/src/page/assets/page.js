"use strict";
// Texts of users go through `textContent` alone. Nothing is fetched while the page is hidden.

const $ = (selector) => document.querySelector(selector);

/** An element with attributes and children; a text child stays text. */
function make(name, attributes = {}, ...children) {
  const element = document.createElement(name);
  for (const [key, value] of Object.entries(attributes)) {
    if (value != null) element.setAttribute(key, value);
  }
  element.append(...children.filter((child) => child != null));
  return element;
}

/** Opens the actions of this path; an empty one stands for the service as a whole. */
function actButton(path) {
  return make("button", { type: "button", class: "act", "data-act": path, "aria-label": `Actions for ${path}` }, "⋯");
}

/** Calls the API. Resolves to null if the process does not respond. */
async function api(path, options = {}) {
  const token = sessionStorage.getItem("required-token");
  const headers = { ...(token && { Authorization: `Bearer ${token}` }), ...options.headers };
  return fetch(`api/${path}`, { ...options, headers }).catch(() => null);
}

/** Shows the form for the token, which `Listen::require_token` demands. */
function promptForToken() {
  $("#login .error").hidden = !sessionStorage.getItem("required-token");
  sessionStorage.removeItem("required-token");
  setOffline(false);
  $("#login").hidden = false;
  $("main").hidden = true;
  $("#login input").focus();
}

$("#login").addEventListener("submit", (event) => {
  event.preventDefault();
  sessionStorage.setItem("required-token", $("#login input").value.trim());
  $("#login").reset();
  $("#login").hidden = true;
  $("main").hidden = false;
  go();
  audit();
});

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

// What is shown, and where it is kept: in the address, so that links and the back button work.

let place = { below: "", search: "" };
function readPlace() {
  const wanted = new URLSearchParams(location.hash.slice(1));
  place = { below: wanted.get("below") ?? "", search: wanted.get("search") ?? "" };
  $("#search").value = place.search;
}
const linkTo = (changes) => `#${new URLSearchParams(changes)}`;

// The verdict.

function showVerdict({ findings, last }) {
  const section = $("#verdict");
  section.className = findings.length ? "bad" : "good";
  if (!findings.length) {
    const before = last && make("p", { class: "quiet" }, "Last failure: ", make("a", { href: linkTo({ search: last.path }) }, last.path),
      ` ${last.text}, `, make("span", { "data-since": last.last }), " ago");
    section.replaceChildren(make("h2", {}, "✓ All well"), make("p", { class: "quiet scope" }, scope), before ?? "");
  } else {
    const since = Math.min(...findings.map((finding) => finding.since ?? Infinity));
    const age = Number.isFinite(since) ? [" for ", make("span", { "data-since": since })] : [];
    const opened = [...section.querySelectorAll("details[open]")].map((details) => details.dataset.path);
    const roots = findings.filter((it) => !it.caused_by);
    const effectsOf = (root) => findings.filter((it) => it.caused_by === root.path && root === roots[0]);
    section.replaceChildren(make("h2", {}, "▲ Not well", ...age), ...roots.map((root) => finding(root, effectsOf(root))));
    for (const details of section.querySelectorAll("details")) details.open = opened.includes(details.dataset.path);
  }
  document.title = `${findings.length ? "▲" : "✓"} ${$("#system").textContent}`;
  showAges();
}

/** Lists a few paths, and counts the rest. */
function some(paths, all = paths.length) {
  const shown = paths.slice(0, 8);
  return shown.join(", ") + (all > shown.length ? ` and ${count(all - shown.length)} more` : "");
}

/** Returns the title of a finding, and its details. */
function findingParts(it) {
  const facts = make("dl");
  const fact = (name, ...text) => facts.append(make("dt", {}, name), make("dd", {}, ...text));
  if (it.count > 1) fact("same problem", some(it.alike, it.count - 1));
  if (it.since) fact("since", clock(it.since));
  if (it.before) fact("preceded by", `${clock(it.before.at)} ${it.before.path} ${it.before.text}`);
  if (it.drags.length) fact("also affects", some(it.drags));
  fact("fix", it.remedy);
  const known = it.path.startsWith("/") && !it.is_remote ? make("a", { href: linkTo({ search: it.path.replace(/\*$/, "") }) }, it.path) : it.path;
  const others = it.count > 1 ? make("span", { class: "times" }, `and ${count(it.count - 1)} more`) : null;
  const nodes = it.nodes ? make("span", { class: "times nodes" }, `${it.path.startsWith("member/") ? "seen by" : "on"} ${some(it.nodes)}`) : null;
  return [[known, " ", it.what, " ", others, " ", nodes], [it.error && it.error !== it.what ? make("p", { class: "error" }, ...withEntityLinks(it.error)) : null, facts]];
}

function finding(it, effects) {
  const [title, details] = findingParts(it);
  const lines = effects.map((effect) => {
    const [title, details] = findingParts(effect);
    return make("details", { "data-path": effect.path }, make("summary", {}, ...title), ...details);
  });
  const list = lines.length ? make("div", { class: "effects" }, make("p", { class: "quiet" }, "Probable effects"), ...lines) : null;
  return make("div", { class: "finding" }, make("h3", {}, ...title), ...details, list);
}

function showAges() {
  for (const element of document.querySelectorAll("[data-since]")) {
    const text = span(Date.now() - element.dataset.since);
    if (element.textContent !== text) element.textContent = text;
  }
}

// Figures: counts since the start, at some moments. A rate is the difference of two.

const [AT, HANDLED, CRASHES, REQUESTS, ERRORS, BUSY, BUCKETS] = [0, 1, 2, 3, 4, 5, 6];
const BOUNDS = [5, 10, 25, 50, 100, 250, 500, 1000, 2500, 10000];
let points = [];
let threads = 1;
let marks = [];

const rate = (index) => (from, to) => (to[index] - from[index]) / (to[AT] - from[AT]) * 1000;
function slowest(from, to) {
  const counts = to[BUCKETS].map((bucket, index) => bucket - from[BUCKETS][index]);
  const all = counts.reduce((sum, bucket) => sum + bucket, 0);
  let sum = 0;
  const index = counts.findIndex((bucket) => (sum += bucket) >= all * 0.99);
  return all ? BOUNDS[index] ?? BOUNDS.at(-1) : null;
}
const percent = (value) => `${value < 10 ? value.toFixed(1) : Math.round(value)} %`;
const CHARTS = {
  messages: { name: "messages/s", value: rate(HANDLED), text: count },
  requests: { name: "requests/s", value: rate(REQUESTS), text: count },
  errors: { name: "errors", text: percent, value: (from, to) => {
    const all = to[REQUESTS] - from[REQUESTS];
    return all ? 100 * (to[ERRORS] - from[ERRORS]) / all : 0;
  } },
  latency: { name: "p99 latency", value: slowest, text: (value) => `${count(value)} ms` },
  crashes: { name: "crashes/min", value: (from, to) => 60 * rate(CRASHES)(from, to), text: count },
  busy: { name: "threads busy", value: (from, to) => Math.min(100, rate(BUSY)(from, to) / 10 / threads), text: percent },
};

function addPoint(point) {
  const last = points.at(-1);
  if (last && point[AT] <= last[AT]) return;
  // Whatever the clock says, five seconds are near enough for what is older than a minute.
  points.push(point);
  if (points.length > 1000) points = points.filter((it, index) => index % 2 || point[AT] - it[AT] < 60e3);
}

const svg = (name, attributes) => {
  const element = document.createElementNS("http://www.w3.org/2000/svg", name);
  for (const [key, value] of Object.entries(attributes)) element.setAttribute(key, value);
  return element;
};

let pointed = null;
function drawFigures() {
  const hasRequests = points.some((point) => point[REQUESTS]);
  const names = hasRequests ? ["requests", "errors", "latency", "crashes"] : ["messages", "crashes", "busy"];
  const charts = $(".charts");
  if (charts.dataset.names !== names.join()) {
    charts.dataset.names = names.join();
    charts.replaceChildren(...names.map((name) =>
      make("div", { class: "chart", "data-chart": name }, make("h3", {}, CHARTS[name].name), make("output"),
        svg("svg", { viewBox: "0 0 300 54", preserveAspectRatio: "none", "aria-hidden": "true" }))));
    charts.style.gridTemplateColumns = matchMedia("(max-width: 720px)").matches ? "" : `repeat(${names.length}, 1fr)`;
  }
  const now = Date.now();
  const length = $("#span").value * 60e3;
  const x = (at) => 300 * (1 - (now - at) / length);
  $("#from").textContent = clock(now - length);
  const seen = points.filter((point) => now - point[AT] < length * 1.1);
  for (const chart of charts.children) drawChart(chart, CHARTS[chart.dataset.chart], seen, x, now);
}

function drawChart(chart, { value, text }, seen, x, now) {
  const values = [];
  for (let index = 1; index < seen.length; index++) {
    const at = seen[index][AT];
    const found = value(seen[index - 1], seen[index]);
    if (found != null && x(at) >= 0) values.push([at, found]);
  }
  // Nothing is sent while nothing happens, so 0 goes on.
  if (values.at(-1)?.[1] === 0) values.push([now, 0]);
  const most = Math.max(...values.map(([, it]) => it), 1e-9);
  const y = (it) => 52 - 48 * it / most;
  const line = values.map(([at, it], index) => `${index ? "L" : "M"}${x(at).toFixed(1)} ${y(it).toFixed(1)}`).join("");
  const parts = [svg("path", { class: "base", d: "M0 53H300" })];
  for (const mark of marks) {
    if (x(mark.at) >= 0) parts.push(svg("path", { class: mark.trouble ? "trouble" : "mark", d: `M${x(mark.at).toFixed(1)} ${mark.trouble ? 48 : 0}V54` }));
  }
  if (values.length > 1) {
    parts.push(svg("path", { class: "area", d: `${line}V53H${x(values[0][0]).toFixed(1)}Z` }), svg("path", { d: line }));
  }
  let shown = values.at(-1);
  if (pointed != null && values.length) {
    shown = values.reduce((best, it) => Math.abs(x(it[0]) - pointed) < Math.abs(x(best[0]) - pointed) ? it : best);
    parts.push(svg("path", { class: "cursor", d: `M${x(shown[0]).toFixed(1)} 0V54` }));
  }
  chart.querySelector("svg").replaceChildren(...parts);
  const figure = shown ? text(shown[1]) : "–";
  chart.querySelector("output").textContent = pointed != null && shown ? `${figure} at ${clock(shown[0])}` : figure;
}

// The tree. While somebody points at it or is in it with the keyboard, rows stay where they are.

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
  const known = new Map([...body.children].map((row) => [row.dataset.path, row]));
  const isHeld = $("#tree table").matches(":hover, :focus-within");
  const isSame = isHeld && rows.length === known.size && rows.every((row) => known.has(row.path));
  const shown = rows.map((row) => {
    const line = known.get(row.path) ?? make("tr", { "data-path": row.path });
    return fillRow(line, row);
  });
  if (!isSame) body.replaceChildren(...shown);
  const left = all - tree.rows.length;
  const emptyText = place.search ? "No path contains this text." : "There are no children.";
  $("#more").textContent = left > 0 ? `and ${count(left)} more with fewer failures and less load; use the search to find them` : all ? "" : emptyText;
}

function fillRow(line, row) {
  const isGroup = row.kind.startsWith("supervisor") || row.kind === "component";
  const text = JSON.stringify(row);
  if (line.dataset.text === text) return line;
  line.dataset.text = text;
  const name = place.search ? row.path : row.path.slice(place.below.replace(/\/$/, "").length + 1);
  const target = isGroup ? { below: row.path } : { search: row.path };
  const note = isGroup ? `${count(row.below)} below` : row.kind === "actor" ? "" : row.kind;
  const isUp = row.state === "running" || row.state === "alive";
  const isWell = isUp && !row.waiting;
  const state = isWell || !isUp ? row.state : `${row.waiting} not running`;
  const link = line.querySelector("a") ?? make("a");
  link.href = linkTo(target);
  link.textContent = name;
  const cells = [
    [state, `state ${isWell ? "running" : row.state === "stopped" ? "" : "trouble"}`],
    [row.rate == null ? "–" : count(row.rate), "number"],
    [row.full >= 10 ? `${count(row.queued)} (${row.full} % full)` : count(row.queued), `number${row.full >= 90 ? " full" : ""}`],
    [count(row.restarts), "number wide"],
    [count(row.handled), "number wide"],
  ];
  if (!line.children.length) line.append(make("td", {}, link, " ", make("small")), ...cells.map(() => make("td")), make("td", {}, actButton(row.path)));
  line.querySelector("small").textContent = note;
  cells.forEach(([value, kind], index) => {
    const cell = line.children[index + 1];
    if (index) [cell.textContent, cell.className] = [value, kind];
    else cell.replaceChildren(make("span", { class: kind }, value));
  });
  return line;
}

function showPath() {
  const parts = place.below.split("/").filter(Boolean);
  const links = parts.map((part, index) => [" / ", make("a", { href: linkTo({ below: `/${parts.slice(0, index + 1).join("/")}` }) }, part)]);
  $("#tree nav").replaceChildren(make("a", { href: linkTo({}) }, "all"), ...links.flat());
}

// Events, the newest first.

const LEVELS = ["debug", "info", "warn", "error"];
let events = new Map();
let hasOlder = false;
/** The latest warnings and errors of the other nodes, the newest first. */
let remoteEvents = [];
const eventKey = (event) => `${event.node ?? ""}.${event.at}.${event.number}.${event.count}`;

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
  const list = $("#events ol");
  const known = new Map([...list.children].map((line) => [line.dataset.key, line]));
  const lines = shown.map((event) => known.get(eventKey(event)) ?? eventLine(event));
  if (lines.length !== list.children.length || lines.some((line, index) => line !== list.children[index])) list.replaceChildren(...lines);
  if (!lines.length) list.replaceChildren(make("li", { class: "quiet" }, "No events match the filter."));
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
  const answer = await api(`events?${wanted}`);
  if (!answer?.ok) return;
  const page = await answer.json();
  for (const event of page.events) events.set(event.number, event);
  hasOlder = page.more;
  showEvents();
}

// The stream.

let connection = null;
let lastEventId = null;
let heardAt = Date.now();
let boot = null;

/** Follows the server-sent events. `EventSource` cannot send the token, so this uses `fetch`. */
async function listen({ resume = false } = {}) {
  connection?.abort();
  connection = new AbortController();
  const { signal } = connection;
  if (document.hidden) return;
  const headers = resume && lastEventId ? { "Last-Event-ID": lastEventId } : {};
  const response = await api(`stream?${new URLSearchParams(place)}`, { headers, signal });
  if (signal.aborted) return;
  if (response?.headers.get("WWW-Authenticate")?.includes('realm="treewarden"')) return promptForToken();
  if (response?.ok) await readEvents(response.body);
  if (signal.aborted) return;
  setOffline(true);
  setTimeout(() => signal.aborted || listen({ resume: true }), 3000);
}

async function readEvents(body) {
  const reader = body.pipeThrough(new TextDecoderStream()).getReader();
  let pending = "";
  for (;;) {
    const { value, done } = await reader.read().catch(() => ({ done: true }));
    if (done) return;
    const lines = (pending + value).split("\n");
    pending = lines.pop();
    for (const line of lines) {
      if (line.startsWith("id:")) lastEventId = line.slice(3).trim();
      if (line.startsWith("data:")) tell(JSON.parse(line.slice(5)));
    }
  }
}

function setOffline(isOffline) {
  if (!isOffline) heardAt = Date.now();
  document.body.classList.toggle("offline", isOffline);
  $("#offline").hidden = !isOffline;
  $("#offline").textContent = isOffline ? `The process is not responding. This data is from ${clock(heardAt)}.` : "";
}

function tell(news) {
  setOffline(false);
  if (news.system != null) $("#system").textContent = news.system;
  if (news.boot && news.boot !== boot) {
    // Another process has begun to count events anew.
    events.clear();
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
  if (news.verdict) showVerdict(news.verdict);
  if (news.service) showService(news.service);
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

// What people do.

function go() {
  if (/^#event-\d+$/.test(location.hash)) {
    const line = $(location.hash);
    document.querySelectorAll("li.found").forEach((it) => it.classList.remove("found"));
    line?.classList.add("found");
    return;
  }
  if (location.hash === "#tree") return;
  openEntity();
  readPlace();
  showPath();
  if (place.search !== $("#filter").value && place.search.startsWith("/")) {
    $("#filter").value = place.search;
    askEvents();
  }
  listen();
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
$("#span").addEventListener("change", drawFigures);
$(".charts").addEventListener("pointermove", (event) => {
  const box = event.target.closest(".chart")?.querySelector("svg").getBoundingClientRect();
  pointed = box ? 300 * (event.clientX - box.left) / box.width : null;
  drawFigures();
});
$(".charts").addEventListener("pointerleave", () => {
  pointed = null;
  drawFigures();
});
document.addEventListener("keydown", (event) => {
  if (event.key === "/" && !/INPUT|SELECT/.test(document.activeElement.tagName)) {
    event.preventDefault();
    $("#search").focus();
  }
});
document.addEventListener("visibilitychange", () => listen());
addEventListener("hashchange", go);
setInterval(() => {
  if (document.hidden) return;
  $("#clock").textContent = clock(Date.now());
  showAges();
}, 1000);
setInterval(() => document.hidden || drawFigures(), 5000);
// The other scripts must have run before the first update arrives.
document.addEventListener("DOMContentLoaded", go);

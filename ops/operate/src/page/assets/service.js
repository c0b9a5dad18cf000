"use strict";
// The views of a stateful service. A view without data is hidden. `make` escapes all text.

/** A read model that is this many seconds behind is marked, as by the alert rules. */
const LATE = 300;

/** The nodes that the verdict and the tables cover. */
let scope = "";
let entityPages = [];

function showService(service) {
  const { nodes, shardings, volumes, backups, whole } = service;
  const { entities, queues, read_models: readModels, silent = [] } = whole ?? service;
  const local = nodes.length > 1 ? `on node ${nodes.find((node) => node.is_local)?.name}` : "";
  scope = !whole || !local ? local : !silent.length ? `on all ${nodes.length} nodes`
    : `on ${whole.answered.length} of ${nodes.length} nodes; no answer from ${some(silent.map((it) => it.node))}`;
  for (const note of document.querySelectorAll(".local, .scope")) {
    const text = note.matches(".local") ? local : scope;
    if (note.textContent !== text) note.textContent = text;
  }
  entityPages = service.entity_pages;
  remoteEvents = whole?.events ?? [];
  if (whole) showEvents();
  showEntities(entities);
  showWork(queues, readModels);
  showCluster(nodes, shardings, volumes, silent);
  showDirectory(service.directory);
  showBackups(backups);
}

/** Shows a table whose rows are named by the start of their first cell. */
function showRows(section, rows) {
  section.hidden = !rows.length;
  const row = (cells) => make("tr", { "data-key": cells[0].firstChild.textContent || cells[0].textContent }, ...cells);
  update(section.querySelector("tbody"), ...rows.map(row));
}

const cell = (kind, ...content) => make("td", { class: kind }, ...content);
const badge = (text, isWell) => make("span", { class: `state ${isWell ? "running" : "trouble"}` }, text);

function duration(seconds) {
  if (seconds == null) return "–";
  if (seconds >= 10 || seconds === 0) return span(seconds * 1000);
  if (seconds >= 0.9995) return `${seconds.toFixed(1)} s`;
  return seconds >= 0.001 ? `${Number((seconds * 1e3).toPrecision(2))} ms` : `${Number((seconds * 1e6).toPrecision(2))} µs`;
}

// Entity types.

function showEntities(types) {
  update($("#entities select"), ...types.map(({ name }) => make("option", { value: name, "data-key": name }, name)));

  const hotKey = (type, { key, percent }) => make("button", { type: "button", class: "key", "data-type": type.name, "data-key": key, title: quoted(key) },
    exactKey(key), make("small", {}, `${percent} %`));
  showRows($("#entities"), types.map((type) => [
    cell(null, type.name, " ", type.down ? badge(`${count(type.down)} down`) : null,
      type.subscriptions ? make("small", {}, ` · ${plural(type.subscriptions, "subscription")} `) : null,
      type.interrupted ? badge(`${count(type.interrupted)} interrupted`) : null,
      type.transient ? make("small", {}, ` · ${count(type.transient)} with transient state`) : null),
    cell("number", count(type.active)),
    cell("number", type.rate == null ? "–" : count(type.rate)),
    cell("number wide", duration(type.median)),
    cell("number", duration(type.p99)),
    cell("number wide", count(type.queued)),
    cell("number wide", count(type.failed)),
    cell("wide keys", ...(type.hot_keys.length ? type.hot_keys.slice(0, 3).map((hot) => hotKey(type, hot)) : [make("small", {}, "none above 1 %")])),
    cell(null, actButton(`entities/${type.name}`)),
  ]));
}

async function lookUp(type, key) {
  if (entityPages.includes(type)) return location.assign(linkTo({ type, key }));
  const { lines, error } = await api(`entity?${new URLSearchParams({ type, key })}`);
  $("#lookup").replaceChildren(...(lines?.map((line) => make("p", {}, line)) ?? [make("p", { class: "error" }, error)]));
  $("#lookup").hidden = false;
}

$("#entities form").addEventListener("submit", (event) => {
  event.preventDefault();
  lookUp($("#entities select").value, $("#entities input").value);
});
$("#entities input").addEventListener("input", () => { $("#lookup").hidden = true; });
$("#entities tbody").addEventListener("click", (event) => {
  const { type, key } = event.target.closest(".key")?.dataset ?? {};
  if (key == null) return;
  [$("#entities select").value, $("#entities input").value] = [type, key];

  // The input field would drop the line breaks of a key.
  lookUp(type, key);
});

// Durable messages, outboxes, timers and read models.

function queueRow(queue) {
  const problems = [queue.failing && `${count(queue.failing)} failing`, queue.dead_letters && plural(queue.dead_letters, "dead letter")].filter(Boolean);
  if (!problems.length && queue.is_late) problems.push("late");
  const [kind, name] = queue.name.split(/\/(.*)/s);
  const hasActions = queue.failing || queue.dead_letters || (kind === "activity" && queue.pending);
  return [
    cell(null, name ?? (kind === "messages" ? "durable messages" : kind), " ", name ? make("small", {}, kind) : null),
    cell(null, badge(problems.join(", ") || (queue.running ? `${count(queue.running)} running` : "working"), !problems.length)),
    cell("number", count(queue.pending)),
    cell("number", duration(queue.lag)),
    cell(null, hasActions ? actButton(queue.path) : null),
  ];
}

function readModelRow(model) {
  const indexes = Object.entries(model.indexes ?? {}).map(([name, queries]) => ` · index ${name}: ${count(queries)} ${queries === 1 ? "query" : "queries"}`);
  return [
    cell(null, model.name, " ", make("small", {}, "read model", ...indexes)),
    cell(null, badge(model.state, !model.is_failing && model.lag <= LATE)),
    cell("number", count(model.backlog)),
    cell("number", duration(model.lag)),
    cell(null),
  ];
}

/** The first cell of each row that the process has reported, by the path of its queue or read model. */
const knownWork = new Map();

/** Work that has stopped reports nothing, so its rows stay, with a mark. */
function showWork(queues, readModels) {
  const rows = new Map([...queues.map((queue) => [queue.path, queueRow(queue)]), ...readModels.map((model) => [model.name, readModelRow(model)])]);
  for (const [path, [name]] of rows) knownWork.set(path, name.cloneNode(true));

  const missing = (name) => [name.cloneNode(true), cell(null, make("span", { class: "state" }, "no data")), cell("number", "–"), cell("number", "–"), cell(null)];
  showRows($("#work"), [...knownWork].map(([path, name]) => rows.get(path) ?? missing(name)));
}

// The cluster map.

let placement = "";

function showCluster(nodes, shardings, volumes, silent) {
  const section = $("#cluster");
  section.classList.toggle("no-role", !nodes.some((node) => node.role));
  section.classList.toggle("no-ranges", !shardings.length);
  section.classList.toggle("no-replicas", !volumes.length);
  const color = (index) => ["alive", "suspect"].includes(nodes[index]?.state) ? `color-${index % 8}` : "lost";
  showRows(section, nodes.map((node, index) => [
    cell(null, shardings.length ? make("i", { class: `swatch ${color(index)}` }) : null, node.name, " ", node.is_local ? make("small", {}, "this node") : null),
    cell(null, node.state === "alive" && silent.some((it) => it.node === node.name) ? badge("no answer") : badge(node.state, node.state === "alive")),
    cell("wide role", node.role ?? "–"),
    cell("number ranges", count(node.ranges)),
    cell(`number replicas${node.replicas_unavailable ? " full" : ""}`,
      node.replicas_unavailable ? `${node.replicas - node.replicas_unavailable} of ${node.replicas}` : count(node.replicas)),
    cell("number wide replicas", count(node.volumes_led)),
    cell(null, node.state === "absent" ? null : actButton(node.is_local ? "node" : `member/${node.name}`)),
  ]));
  const now = JSON.stringify([nodes, shardings, volumes]);
  if (now === placement) return;
  placement = now;
  update($("#placement"), ...shardings.flatMap((sharding) => rangeMap(sharding, nodes, color)), ...volumes.map(volumesLine));
}

/** Returns a grid with one square for each range, and a line that describes it. */
function rangeMap({ name, owners, moving, moves, unowned, stuck }, nodes, color) {
  const squares = owners.map((owner, range) => make("i", {
    class: `${color(owner)}${moving.includes(range) ? " moving" : ""}`,
    title: `range ${range}: ${moving.includes(range) ? "moving to " : ""}${nodes[owner]?.name ?? "no owner"}`,
  }));
  const lost = owners.filter((owner) => owner != null && color(owner) === "lost").length;
  const problems = [lost && `${lost} on a lost node`, unowned && `${unowned} without an owner`, stuck && `${stuck} stuck`].filter(Boolean);
  const inFlight = moves.map((move) => `${move.ranges} moving from ${move.from} to ${move.to}`);
  return [make("div", { class: "map", "aria-hidden": "true" }, ...squares),
    placementLine(`sharding/${name}`, plural(owners.length, "range"), problems, inFlight, "none moving")];
}

function volumesLine({ name, count: all, leaderless, degraded, changing }) {
  const problems = [leaderless && `${leaderless} without a leader`, degraded && `${degraded} missing a replica`].filter(Boolean);
  return placementLine(`volumes/${name}`, plural(all, "volume"), problems, changing ? [`${changing} moving a replica`] : [], all ? "fully replicated" : "waiting for nodes");
}

function placementLine(path, total, problems, changes, calm) {
  const states = [problems.length ? badge(problems.join(", ")) : null, changes.length ? make("span", { class: "state" }, some(changes)) : null];
  return make("p", {}, `${total} `, make("span", { class: "quiet" }, `of ${path.replace(/^\w+\//, "")}`),
    ...(states.some(Boolean) ? states : [badge(calm, true)]), " ", actButton(path));
}

// Singletons, keys, names and broken links.

function showDirectory({ entries, omitted }) {
  const place = (entry) => entry.kind === "link" ? badge(entry.place) : entry.place || badge("no holder");
  showRows($("#directory"), entries.map((entry) => [cell("", entry.name), cell("", entry.kind), cell("", place(entry))]));
  $("#directory .quiet").textContent = omitted ? `and ${plural(omitted, "more name")}` : "";
}

// Backups.

function showBackups(backups) {
  $("#backups").hidden = !backups.length;
  const ago = (at) => [age(at, { title: new Date(at).toISOString() }), " ago"];
  update($("#backups ul"), ...backups.map(({ name, newest, drilled }) => make("li", {}, `${name}: `,
    ...(newest ? ["last backup ", ...ago(newest)] : [badge("no backup found")]),
    make("span", { class: "quiet" }, " · ", ...(drilled ? ["last restore drill ", ...ago(drilled)] : ["no restore drill yet"])))));
}

"use strict";
// The page of one entity. `make` escapes all text. Content is loaded by an action, and is not kept.

/** The type and the key in the address, or null. */
let entity = null;
let entityRequests = 0;

function entityLink(address) {
  const [type, key] = address.split(/\/(.*)/s);
  return make("a", { href: linkTo({ type, key }) }, make("bdi", {}, address));
}

/** Turns the receivers and the owners of timers that an error names into links. */
function withEntityLinks(text) {
  return text.split(/(?<=^(?:message to|timer "[^"]*" of) ")([\w.-]+\/[^"\\]*)(?=")/).map((part, index) => index % 2 ? entityLink(part) : part);
}

/** Shows the page if the address names an entity, and the overview otherwise. */
function openEntity() {
  const wanted = new URLSearchParams(location.hash.slice(1));
  entity = wanted.has("type") && wanted.has("key") ? { type: wanted.get("type"), key: wanted.get("key") } : null;
  $("main").classList.toggle("of-entity", entity != null);
  $("#entity").replaceChildren(...(entity ? [entityHead(), make("p", { class: "quiet" }, "Loading …")] : []));
  if (entity) scrollTo(0, 0);
  loadEntity();
}

async function loadEntity() {
  const request = ++entityRequests;
  if (!entity) return;
  const response = await api(`entity/status?${new URLSearchParams(entity)}`);
  const report = await response?.json().catch(() => null);
  if (request !== entityRequests) return;
  if (report?.problems) return showEntity(report);
  const error = make("p", { class: "error", role: "alert" }, report?.error ?? "The process did not respond.");
  $("#entity").replaceChildren(entityHead(), make("section", {}, error));
}

function button(text, onclick) {
  return Object.assign(make("button", { type: "button" }, text), { onclick });
}

const actionButtons = (actions) => make("span", { class: "buttons" },
  ...actions.map((action) => button(action.verb.replace("-one", " now"), () => openAction(action, () => void loadEntity()))));

function showContent() {
  const wanted = entity;
  openAction({ path: `entities/${wanted.type}`, verb: "inspect", value: wanted.key }, (report) => {
    dialog.close();
    if (wanted === entity) {
      entityRequests++;
      showEntity(JSON.parse(report));
    }
    return true;
  });
}

function entityHead(report) {
  return make("div", { class: "head" }, make("a", { href: linkTo({}) }, "← Overview"),
    make("h2", {}, `${entity.type}/`, make("bdi", {}, report?.key ?? entity.key)),
    report && make("p", { class: "quiet" }, "read ", make("span", { "data-since": Date.now() }), " ago"),
    make("span", { class: "buttons" }, button("Refresh", loadEntity), report && !report.has_content ? button("Show content", showContent) : null));
}

const quiet = (...text) => make("p", { class: "quiet" }, ...text);
const contentOf = (it) => it.content ? make("pre", {}, it.content) : null;
const item = (title, actions, ...details) => make("li", {}, make("div", { class: "head" }, make("p", {}, ...title), actions && actionButtons(actions)), ...details);

/** Returns a section. Its items are null if they could not be read. */
function part(id, title, items, note) {
  const empty = items ? items.length || note ? null : quiet("none") : badge("unknown");
  return make("section", { id: `entity-${id}` }, make("div", { class: "head" }, make("h2", {}, title), empty, note ? quiet(note) : null), make("ul", {}, ...items ?? []));
}

function deliveries(report, id, title) {
  const listing = report[id];
  const items = listing?.listed.map((it) => {
    const peer = it.timer != null ? ["by the timer ", make("bdi", {}, it.timer)] : id === "incoming" ? ["from ", entityLink(it.from)] : ["to ", it.to ? entityLink(it.to) : it.queue];
    const age = report.at - it.at;
    const time = it.timer == null ? `sent ${span(age)} ago` : it.is_never_due ? "waits for a reply, without a timeout" : age > 0 ? `due ${span(age)} ago` : `due in ${span(-age)}`;
    const facts = [time, it.period_ms && `every ${duration(it.period_ms / 1000)}`, it.schedule && `cron ${it.schedule}`, it.attempts && plural(it.attempts, "attempt"), it.progress_at && `last progress ${span(report.at - it.progress_at)} ago`, it.counts, `ID ${it.id}`, it.trace && `trace ${it.trace}`];
    const retries = [it.attempts_left && `${plural(it.attempts_left, "attempt")} left`, it.next_at && `next attempt in ${span(Math.max(it.next_at - report.at, 0))}`,
      it.timeout_at && `times out in ${span(Math.max(it.timeout_at - report.at, 0))}`, it.idempotency_key && `idempotency key ${it.idempotency_key}`,
      ...stepsOf(it), it.step && `step ${it.step}${it.step_key ? ` with the key ${it.step_key}` : ""}`];
    return item([badge(it.stage === "dead" ? "dead letter" : it.stage, ["waiting", "running"].includes(it.stage)), " ", make("b", {}, it.name), " ", ...peer], it.actions,
      quiet(facts.filter(Boolean).join(" · ")), quiet(retries.filter(Boolean).join(" · ")), it.error && make("pre", { class: "error" }, it.error), contentOf(it));
  });
  const notes = [listing?.total > items?.length && `the first ${items.length} of ${count(listing.total)}`, listing?.is_partial && "some ranges did not answer"];
  return part(id, title, items, notes.filter(Boolean).join("; "));
}

/** Returns the facts about the steps of an activity. After its outcome, the failed ones include the interrupted ones. */
function stepsOf({ finished_steps, failed_steps, outcome }) {
  return [finished_steps && `finished steps: ${finished_steps}`, failed_steps && `${outcome ? "failed or interrupted" : "failed"} steps: ${failed_steps}`];
}

function storedParts({ stored, current, at }) {
  const facts = (it) => [it.at && `${new Date(it.at).toLocaleString()} (${span(Math.max(at - it.at, 0))} ago)`, `version ${it.version}`, plural(it.bytes, "byte")];
  const record = (it) => item([`#${it.sequence} `, make("b", {}, it.name), " ", make("span", { class: "quiet" }, facts(it).filter(Boolean).join(" · "))], null, contentOf(it));
  const { state, events } = stored ?? {};
  const latest = part("events", "Latest events", events?.map(record));
  if (current?.content) return [part("state", "State", [item([`after event #${current.sequence}`], null, contentOf(current))]), latest];
  const note = current ? "derive Serialize or Debug for its type to see its current state" : null;
  const source = !events?.length ? null : state ? "the latest snapshot" : "it has no snapshot, so its state follows from its events";
  return [part("state", "State", stored && (state ? [record(state)] : []), [source, note].filter(Boolean).join("; ")), latest];
}

function timeline({ history, at }) {
  const entries = history?.map((it) => {
    const outcome = it.outcome ? badge(it.outcome.replace("_", " "), it.outcome === "done") : null;
    const facts = [`${new Date(it.at).toLocaleString()} (${span(Math.max(at - it.at, 0))} ago)`, it.is_rolled_back && "rolled back", ...stepsOf(it), it.trace && `trace ${it.trace}`];
    return item([make("b", {}, it.name), ` from ${it.origin} `, make("bdi", {}, it.source), " ", outcome], null,
      quiet(facts.filter(Boolean).join(" · ")), it.error && make("pre", { class: "error" }, it.error));
  });
  const note = history?.length ? "the latest commands, the newest first" : "none; EntityOptions::command_history records the latest commands";
  return part("history", "History", entries, history && note);
}

/** Returns the form for the commands that the program exposes to operators. */
function callForm({ type, key, commands }) {
  if (!commands?.length) return "";
  const command = make("select", { name: "command", "aria-label": "Command" }, ...commands.map((it) => make("option", {}, it.name)));
  const json = make("input", { name: "json", "aria-label": "Arguments, as JSON", autocomplete: "off", spellcheck: "false" });
  command.onchange = () => json.value = `{${commands[command.selectedIndex].arguments.map((name) => `"${name}": `).join(", ")}}`;
  command.onchange();

  const form = make("form", {}, command, json, make("button", {}, "call"));
  form.onsubmit = (event) => {
    event.preventDefault();
    // The arguments stay text, because JavaScript would round large numbers.
    const value = `${JSON.stringify(key)} ${JSON.stringify(command.value)} ${json.value}`;
    openAction({ path: `entities/${type}`, verb: "call", value }, (reply) => {
      showDialog(`The reply of ${command.value}`, make("pre", { role: "status" }, reply));
      loadEntity();
      return true;
    });
  };
  return make("section", { id: "entity-call" }, make("div", { class: "head" }, make("h2", {}, "Run a command")), form);
}

function showEntity(report) {
  const { problems, gaps, running, stored } = report;
  const isEmpty = stored && !stored.state && !stored.events.length;
  const [kind, title] = problems.length ? ["bad", "▲ Needs attention"] : gaps.length ? ["bad", "▲ Partly unknown"]
    : isEmpty ? [null, "No state or event is stored under this key"] : ["good", "✓ No problem found"];
  const summary = make("section", { id: "entity-summary", class: kind, role: "status" }, make("h2", {}, title),
    make("p", {}, [`Owned by ${report.owner}`, `range ${report.range}`, report.activity].filter(Boolean).join(" · ")),
    make("ul", {}, ...problems.map((it) => item([it.text], it.actions)), ...gaps.map((gap) => item([make("b", {}, "Incomplete: "), gap]))));
  const command = running ? [item([make("b", {}, running.command), ` for ${span(running.elapsed_ms)}`], running.actions, contentOf(running))] : report.activity && [];
  $("#entity").replaceChildren(entityHead(report), summary, part("running", "Running command", command),
    deliveries(report, "incoming", "Messages to it"), deliveries(report, "outgoing", "Deliveries from it"), deliveries(report, "timers", "Timers"),
    timeline(report), ...storedParts(report), callForm(report), make("section", { id: "entity-actions" }, make("div", { class: "head" }, make("h2", {}, "Other actions"), actionButtons(report.actions))));
  showAges();
}

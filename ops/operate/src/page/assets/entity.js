"use strict";
// The page of one entity. `make` escapes all text. Content is loaded by an action, and is not kept.

/** The page refreshes this often. After a slow report, it waits for this multiple of that time. */
const [REFRESH_EVERY, REFRESH_FACTOR] = [2e3, 4];

/**
 * The open page, or null. It has the entity's `type` and `key`, the latest `report`, and the
 * `operator` in whose name it loads the content, if they have asked for that.
 */
let entity = null;
let entityRequests = 0;
let refreshTimer = 0;
/** The element of the overview that gets the focus back when the page is left. */
let entityOpener = null;

function entityLink(address) {
  const [type, key] = address.split(/\/(.*)/s);
  return make("a", { href: linkTo({ type, key }) }, `${type}/`, exactKey(key ?? ""));
}

/** Turns the receivers and the owners of timers that an error names into links. */
function withEntityLinks(text) {
  return text.split(/(?<=^(?:message to|timer "[^"]*" of) ")([\w.-]+\/[^"\\]*)(?=")/).map((part, index) => index % 2 ? entityLink(part) : part);
}

/** Shows the page if the address names an entity, and the overview otherwise. */
function openEntity() {
  const wanted = new URLSearchParams(location.hash.slice(1));
  const wasOpen = entity != null;
  if (!wasOpen) entityOpener = document.activeElement;
  entity = wanted.has("type") && wanted.has("key") ? { type: wanted.get("type"), key: wanted.get("key") } : null;

  $("main").classList.toggle("of-entity", entity != null);
  $("#entity").replaceChildren(...(entity ? [entityHead(), quiet("Loading …")] : []));
  if (entity) {
    scrollTo(0, 0);
    focusOn($("#entity h2"), { preventScroll: true });
  } else if (wasOpen) {
    // A page that was opened at an entity has no element to return to.
    if (entityOpener === document.body || !entityOpener.isConnected) focusOn($("#verdict"));
    else entityOpener.focus();
  }
  loadEntity();
}

/** Loads the report, and keeps doing so while the page is open and visible. */
async function loadEntity() {
  const request = ++entityRequests;
  clearTimeout(refreshTimer);
  if (!entity || document.hidden || !$("#login").hidden) return;

  const began = Date.now();
  const report = await currentReport(entity);
  if (request !== entityRequests) return;
  if (!report.error) entity.report = report;
  showEntity(entity.report, report.error);
  refreshTimer = setTimeout(loadEntity, Math.max(REFRESH_EVERY, REFRESH_FACTOR * (Date.now() - began)));
}

/** Fetches a report. Each load of the content is recorded, so that happens only after a change. */
async function currentReport({ type, key, report, operator }) {
  const status = await api(`entity/status?${new URLSearchParams({ type, key })}`);
  if (status.error || !operator) return status;
  if (report?.has_content && withoutContent(report) === withoutContent(status)) return { ...report, at: status.at, running: status.running && { ...status.running, content: report.running.content } };

  const result = await perform({ path: `entities/${type}`, verb: "inspect", value: key }, operator);
  return result.error ? result : JSON.parse(result.done);
}

/** Returns the text of a report without its content, and without what changes merely with time. */
function withoutContent(report) {
  const omit = (name, value) => ["content", "current", "has_content", "elapsed_ms"].includes(name) ? undefined : value;
  return JSON.stringify({ ...report, at: null }, omit);
}

function actionButtons(actions) {
  const actionButton = (action) => button(action.verb.replace("-one", " now"), () => openAction(action, () => void loadEntity()), { "data-key": action.verb });
  return make("span", { class: "buttons" }, ...actions.map(actionButton));
}

function toggleContent() {
  const page = entity;
  if (page.operator) {
    page.operator = null;
    return loadEntity();
  }

  openAction({ path: `entities/${page.type}`, verb: "inspect", value: page.key }, (report, operator) => {
    Object.assign(page, { operator, report: JSON.parse(report) });
    if (page === entity) {
      showEntity(page.report);
      loadEntity();
    }
    return [];
  });
}

function entityHead(report) {
  return make("div", { class: "head" }, make("a", { href: linkTo({}) }, "← Overview"),
    make("h2", {}, `${entity.type}/`, exactKey(report?.key ?? entity.key)),
    report && quiet(`read at ${clock(report.at)}`),
    make("span", { class: "buttons" }, button("Refresh", loadEntity), report && button(entity.operator ? "Hide content" : "Show content", toggleContent)));
}

const contentOf = (it) => it.content ? make("pre", {}, it.content) : null;
const item = (title, actions, ...details) => make("li", { "data-key": actions?.[0]?.value }, make("div", { class: "head" }, make("p", {}, ...title), actions && actionButtons(actions)), ...details);

/** Returns a section. Its items are null if they could not be read. */
function part(id, title, items, note) {
  const empty = items ? items.length || note ? null : quiet("none") : badge("unknown");
  return make("section", { id: `entity-${id}` }, make("div", { class: "head" }, make("h2", {}, title), empty, note ? quiet(note) : null), make("ul", {}, ...items ?? []));
}

function deliveries(report, id, title) {
  const listing = report[id];
  const items = listing?.listed.map((it) => {
    const peer = it.timer != null ? ["by the timer ", make("bdi", {}, it.timer)] : id === "incoming" ? ["from ", entityLink(it.from)] : ["to ", it.to ? entityLink(it.to) : it.queue];
    const elapsed = report.at - it.at;
    const time = it.timer == null ? `sent ${span(elapsed)} ago` : it.is_never_due ? "waits for a reply, without a timeout" : elapsed > 0 ? `due ${span(elapsed)} ago` : `due in ${span(-elapsed)}`;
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
  const template = (command) => `{${command.arguments.map((name) => `"${name}": `).join(", ")}}`;
  const form = make("form", {},
    make("select", { name: "command", "aria-label": "Command" }, ...commands.map((it) => make("option", {}, it.name))),
    make("input", { name: "json", value: template(commands[0]), "aria-label": "Arguments, as JSON", autocomplete: "off", spellcheck: "false" }),
    make("button", {}, "call"));

  form.onchange = ({ target }) => {
    if (target.name === "command") target.form.json.value = template(commands[target.selectedIndex]);
  };
  form.onsubmit = (event) => {
    event.preventDefault();
    // The arguments stay text, because JavaScript would round large numbers.
    const { command, json } = Object.fromEntries(new FormData(event.target));
    const value = `${JSON.stringify(key)} ${JSON.stringify(command)} ${json}`;
    openAction({ path: `entities/${type}`, verb: "call", value, target: `${quoted(key)} ${command} ${json}` }, (reply) => {
      loadEntity();
      return [make("p", {}, `The reply of ${command}:`), make("pre", { role: "status" }, reply)];
    });
  };
  return make("section", { id: "entity-call" }, make("div", { class: "head" }, make("h2", {}, "Run a command")), form);
}

function entitySummary(report) {
  const { problems, gaps, stored } = report;
  const isEmpty = stored && !stored.state && !stored.events.length;
  const outside = verdict?.findings[0];
  const [kind, title] = problems.length ? ["bad", "▲ Needs attention"] : gaps.length ? ["bad", "▲ Partly unknown"]
    : isEmpty ? [null, "No state or event is stored under this key"]
    : outside ? ["bad", "▲ No problem found in this entity, but the service is not well"] : ["good", "✓ No problem found"];
  return make("section", { id: "entity-summary", class: kind, role: "status" }, make("h2", {}, title),
    make("p", {}, [`Owned by ${report.owner}`, `range ${report.range}`, report.activity].filter(Boolean).join(" · ")),
    make("ul", {}, ...problems.map((it) => item([it.text], it.actions)), ...gaps.map((gap) => item([make("b", {}, "Incomplete: "), gap]))),
    outside && make("p", {}, make("a", { href: "#" }, "The service's first problem"), `: ${outside.path} ${outside.what}`));
}

/** Shows the latest report, if there is one. `error` says why it could not be refreshed. */
function showEntity(report, error) {
  const failure = error && make("section", { id: "entity-summary", role: "status" },
    make("h2", {}, report ? "? This report is stale" : "? No report"), make("p", { class: "error" }, error));
  if (!report) return update($("#entity"), entityHead(), failure);

  const { running } = report;
  const command = running ? [item([make("b", {}, running.command), ` for ${span(running.elapsed_ms)}`], running.actions, contentOf(running))] : report.activity && [];
  update($("#entity"), entityHead(report), failure ?? entitySummary(report), part("running", "Running command", command),
    deliveries(report, "incoming", "Messages to it"), deliveries(report, "outgoing", "Deliveries from it"), deliveries(report, "timers", "Timers"),
    timeline(report), ...storedParts(report), callForm(report), make("section", { id: "entity-actions" }, make("div", { class: "head" }, make("h2", {}, "Other actions"), actionButtons(report.actions))));
}

document.addEventListener("visibilitychange", loadEntity);

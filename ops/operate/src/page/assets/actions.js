"use strict";
// The actions dialog. Each action shows its effect and needs a confirmation, unless it changes nothing. `make` escapes all text.

const dialog = $("#actions");
/** So much text is shown at once; more can only be saved. */
const SHOWN_MAX = 200e3;
/** The name in the event log of an operator who has only listed something. */
const ANONYMOUS = "dashboard";

const errorText = (text) => make("p", { class: "error", role: "alert" }, text);

/** Replaces the dialog. Returns a function that tells whether it still has this content. */
function showDialog(title, ...content) {
  const heading = make("h2", { id: "actions-title", tabindex: -1 }, title);
  dialog.replaceChildren(heading, ...content, button("Close", () => dialog.close(), { class: "close" }));
  if (!dialog.open) dialog.showModal();
  heading.focus();
  return () => dialog.open && heading.isConnected;
}

/** Fetches the actions of a path. Resolves to null if that fails, or the operator has moved on. */
async function loadActions(path) {
  const title = path || "Actions";
  const isShown = showDialog(title, quiet("Loading …"));
  const { actions, error } = await api(`actions?${new URLSearchParams({ path })}`);
  if (!isShown()) return null;
  if (!error) return actions;
  showDialog(title, errorText(error));
  return null;
}

// The menu.

/** Opens the actions of a path. An empty one stands for the service as a whole. */
async function openActions(path) {
  const actions = await loadActions(path);
  if (!actions) return;
  if (!actions.length) return showDialog(path, make("p", {}, "No actions are available. The target may no longer exist, or may have no supervisor."));
  if (path) return showDialog(path, ...actionLists(actions));

  const subjects = [...Map.groupBy(actions, (action) => action.path)].sort(([a], [b]) => a < b ? -1 : 1);
  showDialog("Actions", ...subjects.map(([subject, offered]) => make("details", { name: "subject" },
    make("summary", {}, make("b", {}, subject === "/" ? "the whole service" : subject), " ", make("span", { class: "quiet" }, offered.map((action) => action.verb).join(", "))),
    ...actionLists(offered))));
}

/** Returns the actions of one subject, with the destructive ones apart. */
function actionLists(actions) {
  const line = (action) => make("li", {}, button(action.verb, () => confirmAction(action)), make("p", {}, action.effect));
  const kindOf = (action) => action.is_destructive ? "destructive" : action.is_read_only ? "reading" : "changing";
  const titles = { reading: "Changes nothing", changing: "Changes the service", destructive: "▲ Destructive" };

  const byKind = Map.groupBy(actions, kindOf);
  return Object.keys(titles).filter((kind) => byKind.has(kind))
    .map((kind) => make("div", { class: `kind ${kind}` }, make("h3", {}, titles[kind]), make("ul", {}, ...byKind.get(kind).map(line))));
}

// The confirmation.

/**
 * Confirms an action with a fixed value, which `target` can describe. `input` is the label of a text
 * that the operator adds to it. `onDone` gets the result and the operator. It can return the elements
 * that show the result, and none to close the dialog.
 */
async function openAction({ path, verb, value, target = quoted(value), input }, onDone) {
  const actions = await loadActions(path);
  if (!actions) return;
  const action = actions.find((it) => it.verb === verb);
  if (!action) return showDialog(path, errorText("This node does not offer the action."));
  confirmAction({ ...action, input: input ? { label: input } : null, value, target, onDone });
}

function field(label, name, attributes) {
  return make("label", {}, label, make("input", { name, maxlength: 200, autocomplete: "off", ...attributes }));
}

function confirmAction(action) {
  const { input, target } = action;
  const shownTarget = make("b", {}, make("bdi", { class: "exact" }, target));
  const form = make("form", { class: action.is_destructive ? "destructive" : null },
    make("p", {}, action.effect),
    input && field(input.label, "value", { value: input.now, required: input.is_optional ? null : "", maxlength: null }),
    target != null || (input && action.is_destructive) ? make("p", {}, "Target: ", shownTarget) : null,
    field("Your name, for the event log", "by", { value: localStorage.getItem("name") ?? "", required: "", maxlength: 64 }),
    make("button", { class: "do" }, `Yes, ${action.verb}`),
    make("div", { class: "outcome" }));

  // An input field hides the blanks around a key.
  if (input && target == null) {
    form.oninput = () => shownTarget.firstChild.textContent = quoted(form.value.value);
    form.oninput();
  }
  form.onsubmit = (event) => {
    event.preventDefault();
    act(action, Object.fromEntries(new FormData(form)), form);
  };

  showDialog(`${action.verb} ${action.path}`, form);
  form.querySelector("input").focus();
  if (action.is_read_only && !input && target == null) act(action, { by: localStorage.getItem("name") || ANONYMOUS }, form);
}

/** Runs an action from its form, and shows the result. */
async function act(action, { value: entered, ...operator }, form) {
  if (form.ariaBusy) return;
  form.ariaBusy = "true";
  if (operator.by !== ANONYMOUS) localStorage.setItem("name", operator.by);

  const [began, outcome] = [Date.now(), form.querySelector(".outcome")];
  const showProgress = (text) => update(outcome, make("p", { role: "status" }, `Running for ${span(Date.now() - began)}`, text && `: ${text}`));
  showProgress();
  const value = [action.value, entered].filter((part) => part != null).join(" ");
  const { done, error } = await perform({ ...action, value }, operator, showProgress);
  form.ariaBusy = null;

  // The operator may have closed the dialog, or be in the middle of another action.
  const title = `${action.verb} ${action.path}`;
  const content = error ? [errorText(error)] : action.onDone?.(done, operator) ?? resultOf(action, done);
  if (!dialog.open || !form.isConnected) return content.length && showNotice(title, content, error);

  // After an error, the form stays, so that a typo can be corrected.
  if (error) update(outcome, ...content);
  else if (content.length) showDialog(title, ...content);
  else dialog.close();
}

function resultOf(action, done) {
  if (!done.includes("\n")) return [make("p", { role: "status" }, `Done: ${done}.`)];
  const file = URL.createObjectURL(new Blob([done], { type: "text/plain" }));
  const save = make("a", { href: file, download: `${action.verb}.txt` }, "Save as a file");
  return [make("p", { role: "status" }, save), done.length < SHOWN_MAX ? make("pre", {}, done) : ""];
}

/** Announces a result whose dialog is gone, until the operator has opened it. */
function showNotice(title, content, error) {
  const open = () => {
    notice.remove();
    showDialog(title, ...content);
  };
  const notice = make("p", {}, `${title} has ${error ? "failed" : "finished"}. `, button("Show the result", open));
  $("#notices").append(notice);
}

// The requests.

/** These actions only start their work. The hidden action `progress.json` of the same path reports on it. */
const STARTS_WORK = /^(start backup\/|upgrade\S* formats\/|(remove|replace) nodes$)/;
const oneSecond = () => new Promise((resolve) => setTimeout(resolve, 1000));

/** Runs an action to its end. Resolves to an object with `done` or `error`. */
async function perform({ path, verb, value }, { by }, showProgress = () => {}) {
  const headers = { "Content-Type": "application/json", "Treewarden-Action": "1" };
  const post = (target, order) => api(target, { method: "POST", headers, body: order && JSON.stringify({ path, by, ...order }) });
  const title = `${verb} ${path}`;
  const isBackup = title.startsWith("start backup/");

  let result = await post("actions?async=true", { verb: isBackup ? "start.json" : verb, value });
  while (result.run) {
    showProgress(result.progress);
    result = await retried(() => post(`actions/wait?run=${result.run}`), showProgress);
  }

  if (result.done && STARTS_WORK.test(title)) {
    // A backup is named by its run, and a removal by the old node, which is the first word of its value.
    const order = { verb: "progress.json", value: isBackup ? JSON.parse(result.done).run : value.trim().split(/\s+/)[0] };
    result = await followWork(path, () => retried(() => post("actions", order), showProgress), showProgress);
  }
  return result.isUnanswered ? { error: `${result.error} The result is unknown, so check the events.` } : result;
}

/** Repeats a request that changes nothing, for up to a minute without a response. */
async function retried(request, showProgress) {
  for (const end = Date.now() + 60e3; ; await oneSecond()) {
    const result = await request();
    if (!result.isUnanswered || Date.now() > end) return result;
    showProgress(result.error);
  }
}

async function followWork(path, progress, showProgress) {
  for (;; await oneSecond()) {
    const result = await progress();
    // A migration continues while its status is unavailable.
    if (result.error && (result.isUnanswered || !path.startsWith("formats/"))) return result;
    const { is_done, text } = result.error ? { text: result.error } : JSON.parse(result.done);
    if (is_done) return { done: text };
    showProgress(text);
  }
}

document.addEventListener("click", (event) => {
  const path = event.target.closest("[data-act]")?.dataset.act;
  if (path != null) openActions(path);
});

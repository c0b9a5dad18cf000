"use strict";
// The actions dialog. Each action shows its effect and needs a confirmation, unless it changes nothing. `make` escapes all text.

const dialog = $("#actions");
/** So much text is shown at once; more can only be saved. */
const SHOWN_MAX = 200e3;
/** The name in the event log of an operator who has only listed something. */
const ANONYMOUS = "dashboard";

function showDialog(title, ...content) {
  const close = make("button", { type: "button", class: "close" }, "Close");
  close.onclick = () => dialog.close();
  dialog.replaceChildren(make("h2", { id: "actions-title" }, title), ...content, close);
  if (!dialog.open) dialog.showModal();
}

async function openActions(path) {
  const answer = await api(`actions?${new URLSearchParams({ path })}`);
  if (!answer?.ok) return showDialog(path || "Actions", make("p", { class: "error" }, "The process did not respond."));
  const { actions, token } = await answer.json();
  const lines = actions.map((action) => {
    const button = make("button", { type: "button" }, action.verb);
    button.onclick = () => confirmAction(action, token && !sessionStorage.getItem("required-token"));
    const whom = path === "" && action.path !== "/" ? make("b", {}, `${action.path} `) : "";
    return make("li", {}, button, make("p", {}, whom, action.effect));
  });
  const none = "No actions are available. The target may no longer exist, or may have no supervisor.";
  showDialog(path || "Actions", lines.length ? make("ul", {}, ...lines) : make("p", {}, none));
}

/** Confirms an action with a fixed value. `input` is the label of a text that the operator adds to it.
 * `onDone` gets the result, and returns whether it has shown it. */
async function openAction({ path, verb, value, input }, onDone) {
  const answer = await api(`actions?${new URLSearchParams({ path })}`);
  const { actions, token } = answer?.ok ? await answer.json() : {};
  const action = actions?.find((it) => it.verb === verb);
  if (!action) return showDialog(path, make("p", { class: "error" }, actions ? "This node does not offer the action." : "The process did not respond."));
  confirmAction({ ...action, input: input ? { label: input } : null, value, onDone }, token && !sessionStorage.getItem("required-token"));
}

function field(label, name, attributes) {
  return make("label", {}, label, make("input", { name, maxlength: 200, autocomplete: "off", ...attributes }));
}

function confirmAction(action, token) {
  const form = make("form", {},
    make("p", {}, action.effect),
    action.value == null ? null : make("p", {}, "Target: ", make("b", {}, make("bdi", {}, action.value))),
    action.input && field(action.input.label, "value", { value: action.input.now, required: "", maxlength: null }),
    field("Your name, for the event log", "by", { value: localStorage.getItem("name") ?? "", required: "", maxlength: 64 }),
    token ? field("Token", "token", { type: "password", value: sessionStorage.getItem("token") ?? "", required: "" }) : null,
    make("button", { class: "do" }, `Yes, ${action.verb}`));
  form.onsubmit = (event) => {
    event.preventDefault();
    form.querySelector(".do").disabled = true;
    form.querySelector(".do").textContent = "Working …";
    act(action, Object.fromEntries(new FormData(form)));
  };
  showDialog(`${action.verb} ${action.path}`, form);
  form.querySelector("input").focus();
  if (action.is_read_only && !action.input && action.value == null && !token) {
    form.querySelector(".do").disabled = true;
    act(action, { by: localStorage.getItem("name") || ANONYMOUS });
  }
}

/** These actions only start their work. The hidden action `progress.json` of the same path reports on it. */
const STARTS_WORK = /^(start backup\/|upgrade\S* formats\/|(remove|replace) nodes$)/;
const oneSecond = () => new Promise((resolve) => setTimeout(resolve, 1000));

/** Repeats a request that changes nothing, for up to a minute without a response. */
async function retried(request, show) {
  for (const end = Date.now() + 60e3; Date.now() < end; await oneSecond()) {
    const said = await request();
    if (said) return said;
    show("the process does not respond");
  }
}

async function followWork(path, progress, show) {
  for (;; await oneSecond()) {
    const said = await progress();
    // A migration continues while its status is unavailable.
    if (said?.done == null && !(said?.error && path.startsWith("formats/"))) return said;
    const { is_done, text } = said.done == null ? { text: said.error } : JSON.parse(said.done);
    if (is_done) return { done: text };
    show(text);
  }
}

async function act(action, { value: entered, by, token }) {
  const value = [action.value, entered].filter((part) => part != null).join(" ");
  if (by !== ANONYMOUS) localStorage.setItem("name", by);
  const headers = { "Content-Type": "application/json", "Treewarden-Action": "1" };
  if (token) {
    sessionStorage.setItem("token", token);
    headers.Authorization = `Bearer ${token}`;
  }
  const title = `${action.verb} ${action.path}`;
  const [began, status] = [Date.now(), make("p", { role: "status" })];
  dialog.querySelector("form").append(status);
  const show = (text) => status.replaceChildren(`Running for ${Math.round((Date.now() - began) / 1000)} s`, text ? `: ${text}` : "");
  const post = async (target, order) => {
    const answer = await api(target, { method: "POST", headers, body: order && JSON.stringify({ path: action.path, by, ...order }) });
    return answer?.status < 500 ? answer.json().catch(() => null) : null;
  };
  const isBackup = title.startsWith("start backup/");
  let said = await post("actions?async=true", { verb: isBackup ? "start.json" : action.verb, value });
  while (said?.run) {
    show(said.progress);
    said = await retried(() => post(`actions/wait?run=${said.run}`), show);
  }
  if (said?.done && STARTS_WORK.test(title)) {
    // A backup is named by its run, and a removal by the old node, which is the first word of its value.
    const order = { verb: "progress.json", value: isBackup ? JSON.parse(said.done).run : value.trim().split(/\s+/)[0] };
    said = await followWork(action.path, () => retried(() => post("actions", order), show), show);
  }
  if (said?.done == null) {
    const why = said?.error ?? "The process did not respond, so the result is unknown. Check the events.";
    return showDialog(title, make("p", { class: "error", role: "alert" }, why));
  }
  if (action.onDone?.(said.done)) return;
  if (!said.done.includes("\n")) return showDialog(title, make("p", { role: "status" }, `Done: ${said.done}.`));
  const file = URL.createObjectURL(new Blob([said.done], { type: "text/plain" }));
  const save = make("a", { href: file, download: `${action.verb}.txt` }, "Save as a file");
  showDialog(title, make("p", { role: "status" }, save), said.done.length < SHOWN_MAX ? make("pre", {}, said.done) : "");
}

document.addEventListener("click", (event) => {
  const button = event.target.closest("[data-act]");
  if (button) openActions(button.dataset.act);
});

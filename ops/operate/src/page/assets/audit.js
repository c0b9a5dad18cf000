"use strict";
// Weak places of the service, below the verdict: asked for when the page is opened, and now and then while somebody looks.

const AUDIT_EVERY = 60e3;
let auditedAt = 0;

function weakPlace(it) {
  const facts = make("dl");
  for (const [name, text] of [["then", it.then], ["do", it.remedy]]) facts.append(make("dt", {}, name), make("dd", {}, text));
  const runbook = make("a", { href: it.runbook, rel: "noreferrer", target: "_blank" }, `Runbook: ${it.name}`);
  const known = it.path.startsWith("/") ? make("a", { href: linkTo({ search: it.path.replace(/\*$/, "") }) }, it.path) : it.path;
  return make("div", { class: "finding" },
    make("h3", {}, known, ` ${it.reason} `, make("span", { class: "times" }, `${it.risk} risk`)), facts, make("p", { class: "quiet" }, runbook));
}

async function audit() {
  if (document.hidden || Date.now() - auditedAt < AUDIT_EVERY) return;
  auditedAt = Date.now();
  const answer = await api("audit");
  if (!answer?.ok) {
    auditedAt = 0;
    return;
  }
  const { findings, left_out: more } = await answer.json();
  const all = findings.length + more;
  $("#audit").hidden = !all;
  $("#audit summary").textContent = all === 1 ? "One weak place" : `${count(all)} weak places`;
  const rest = more ? make("p", { class: "quiet" }, `and ${count(more)} more of the same kinds`) : "";
  $("#audit div").replaceChildren(...findings.map(weakPlace), rest);
}

document.addEventListener("visibilitychange", audit);
setInterval(audit, 10e3);
audit();

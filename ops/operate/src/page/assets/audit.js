"use strict";
// The audit findings below the verdict, which are refreshed every minute while the page is visible.

const AUDIT_EVERY = 60e3;
let auditedAt = 0;

function auditFinding(it) {
  const facts = make("dl");
  for (const [name, text] of [["impact", it.then], ["fix", it.remedy]]) facts.append(make("dt", {}, name), make("dd", {}, text));
  const runbook = make("a", { href: it.runbook, rel: "noreferrer", target: "_blank" }, `Runbook: ${it.name}`);
  const known = it.path.startsWith("/") ? make("a", { href: linkTo({ search: it.path.replace(/\*$/, "") }) }, it.path) : it.path;
  return make("div", { class: "finding" },
    make("h3", {}, known, ` ${it.reason} `, make("span", { class: "times" }, `${it.risk} risk`)), facts, make("p", { class: "quiet" }, runbook));
}

async function audit() {
  if (document.hidden || !$("#login").hidden || Date.now() - auditedAt < AUDIT_EVERY) return;
  auditedAt = Date.now();
  const { findings, left_out: more, error } = await api("audit");
  if (error) {
    auditedAt = 0;
    return;
  }

  const all = findings.length + more;
  $("#audit").hidden = !all;
  $("#audit summary").textContent = all === 1 ? "1 audit finding" : `${count(all)} audit findings`;
  const rest = more ? make("p", { class: "quiet" }, `and ${count(more)} more findings of the same rules`) : "";
  update($("#audit div"), ...findings.map(auditFinding), rest);
}

document.addEventListener("visibilitychange", audit);
setInterval(audit, 10e3);
audit();

"use strict";
// The verdict, and the title of the page. Neither claims anything without current data.

/** The latest verdict of the process. */
let verdict = null;
/** Why the data is not current, or null if it is. */
let staleness = null;

function showVerdict() {
  const name = $("#system").textContent;
  const isWell = verdict?.findings.length === 0;

  // A hidden page gets no updates, so its title has no mark.
  const mark = document.hidden || !$("#login").hidden ? "" : staleness ? "? Stale:" : !verdict ? "" : isWell ? "✓" : "▲";
  document.title = `${mark} ${name}`;

  if (!verdict && !staleness) return;
  $("#verdict").className = staleness ? "" : isWell ? "good" : "bad";
  update($("#verdict"), ...(staleness ? unknown() : isWell ? allWell(verdict) : notWell(verdict)));
}

function unknown() {
  const findings = verdict?.findings ?? [];
  return [make("h2", {}, "? Unknown"), quiet(findings.length ? "These were the last known problems." : "There is no current data."), ...findingsOf(findings)];
}

function allWell({ last }) {
  const before = last && quiet("Last failure: ", make("a", { href: linkTo({ search: last.path }) }, last.path), ` ${last.text}, `, age(last.last), " ago");
  return [make("h2", {}, "✓ All well"), make("p", { class: "quiet scope" }, scope), before];
}

function notWell({ findings }) {
  const since = Math.min(...findings.map((finding) => finding.since ?? Infinity));
  return [make("h2", {}, "▲ Not well", ...(Number.isFinite(since) ? [" for ", age(since)] : [])), ...findingsOf(findings)];
}

/** Returns the root causes, each with its probable effects. */
function findingsOf(findings) {
  const roots = findings.filter((it) => !it.caused_by);
  const causeOf = (effect) => roots.find((root) => root.path === effect.caused_by);
  return roots.map((root) => finding(root, findings.filter((it) => causeOf(it) === root)));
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
    return make("details", { "data-key": effect.path }, make("summary", {}, ...title), ...details);
  });
  const list = lines.length ? make("div", { class: "effects" }, quiet("Probable effects"), ...lines) : null;
  return make("div", { class: "finding", "data-key": it.path }, make("h3", {}, ...title), ...details, list);
}

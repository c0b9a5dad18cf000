"use strict";
// The charts. A point has the counts since the start of the process, so two points give a rate.

const [AT, HANDLED, CRASHES, REQUESTS, ERRORS, BUSY, BUCKETS, REFUSED] = [0, 1, 2, 3, 4, 5, 6, 7];
const BOUNDS = [5, 10, 25, 50, 100, 250, 500, 1000, 2500, 10000];
let points = [];
let threads = 1;
let marks = [];

const increase = (index) => (from, to) => to[index] - from[index];
const rate = (index) => (from, to) => increase(index)(from, to) / (to[AT] - from[AT]) * 1000;
const failures = (from, to) => increase(ERRORS)(from, to) + increase(REFUSED)(from, to);
const failureShare = (from, to) => 100 * failures(from, to) / (increase(REQUESTS)(from, to) || 1);
const busyShare = (from, to) => Math.min(100, rate(BUSY)(from, to) / 10 / threads);
function slowest(from, to) {
  const counts = to[BUCKETS].map((bucket, index) => bucket - from[BUCKETS][index]);
  const all = counts.reduce((sum, bucket) => sum + bucket, 0);
  let sum = 0;
  const index = counts.findIndex((bucket) => (sum += bucket) >= all * 0.99);
  return all ? BOUNDS[index] ?? BOUNDS.at(-1) : null;
}
const percent = (value) => `${value < 10 ? value.toFixed(1) : Math.round(value)} %`;
const milliseconds = (value) => value == null ? "–" : `${count(value)} ms`;
const totalOf = (index) => (from, to) => count(increase(index)(from, to));

/** `total` describes the whole period. `value` is the curve between two points, and `text` its label. */
const CHARTS = {
  messages: { name: "messages", total: totalOf(HANDLED), value: rate(HANDLED), text: (value) => `${count(value)}/s` },
  requests: { name: "requests", total: totalOf(REQUESTS), value: rate(REQUESTS), text: (value) => `${count(value)}/s` },
  errors: { name: "errors and refusals", total: (from, to) => `${count(failures(from, to))} (${percent(failureShare(from, to))})`, value: failureShare, text: percent },
  latency: { name: "p99 latency", total: (from, to) => milliseconds(slowest(from, to)), value: slowest, text: milliseconds },
  crashes: { name: "crashes", total: totalOf(CRASHES), value: rate(CRASHES), text: (value) => `${count(60 * value)}/min` },
  busy: { name: "threads busy", total: (from, to) => from === to ? "–" : percent(busyShare(from, to)), value: busyShare, text: percent },
};

function addPoint(point) {
  const last = points.at(-1);
  if (last && point[AT] <= last[AT]) return;
  points.push(point);

  // Points that are older than a minute are thinned out. The first one stays, for the totals.
  if (points.length > 1000) points = points.filter((it, index) => index % 2 === 0 || point[AT] - it[AT] < 60e3);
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
  }

  const now = Date.now();
  const length = $("#span").value * 60e3;
  const x = (at) => 300 * (1 - (now - at) / length);
  $("#from").textContent = clock(now - length);

  // The last point before the period is the base of its totals.
  const seen = points.slice(Math.max(0, points.findLastIndex((point) => point[AT] <= now - length)));
  for (const chart of charts.children) drawChart(chart, CHARTS[chart.dataset.chart], seen, x, now);
}

function drawChart(chart, { total, value, text }, seen, x, now) {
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

  // The label has the total of the period, or the value under the pointer.
  let label = seen.length ? total(seen[0], seen.at(-1)) : "–";
  if (pointed != null && values.length) {
    const [at, nearest] = values.reduce((best, it) => Math.abs(x(it[0]) - pointed) < Math.abs(x(best[0]) - pointed) ? it : best);
    parts.push(svg("path", { class: "cursor", d: `M${x(at).toFixed(1)} 0V54` }));
    label = `${text(nearest)} at ${clock(at)}`;
  }
  chart.querySelector("svg").replaceChildren(...parts);
  chart.querySelector("output").textContent = label;
}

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
setInterval(() => document.hidden || staleness || drawFigures(), 5000);

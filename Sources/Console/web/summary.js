// A period's outcomes: the verified share over time, and the causes of the others.
import { request } from "./api.js";
import { causeInWords } from "./causes.js";
import { html, show, svg } from "./dom.js";
import { count } from "./format.js";
import { empty, failure } from "./widgets.js";

/** @typedef {"flow" | "carrier" | "country"} Split */
/** @typedef {Partial<Record<Split | "cause" | "hour" | "day", string>> & {count: number, verified: number}} Group */

const lengths = { hour: 3600000, day: 86400000 };

/**
 * @param {Group[]} groups
 * @param {"count" | "verified"} member
 * @returns {number}
 */
function sum(groups, member) {
  return groups.reduce((total, group) => total + group[member], 0);
}

/**
 * @param {Group[]} groups
 * @returns {string}
 */
function share(groups) {
  const percent = (100 * sum(groups, "verified")) / sum(groups, "count");
  return `${Number(percent.toFixed(1))}% of ${count(sum(groups, "count"), "outcome")} verified`;
}

/**
 * @param {Group[]} groups one for each hour or day that has outcomes
 * @param {"hour" | "day"} unit
 * @param {number} since
 * @param {number} until
 * @returns {HTMLElement}
 */
function overTime(groups, unit, since, until) {
  const length = lengths[unit];
  const [first, last] = [Math.floor(since / length), Math.ceil(until / length) - 1];
  /** @param {number} slot */
  const label = (slot) => new Date(slot * length).toISOString().slice(0, unit === "day" ? 10 : 16).replace("T", " ");
  const bars = groups.map((group) => {
    const slot = Date.parse(group[unit] || "") / length;
    const [x, height] = [slot - first + 0.1, (100 * group.verified) / group.count];
    return svg(
      "g",
      {},
      svg("title", {}, `${label(slot)}: ${share([group])}`),
      svg("rect", { class: "rest", x, width: 0.8, height: 100 }),
      svg("rect", { class: "verified", x, width: 0.8, y: 100 - height, height }),
    );
  });
  const scale = `verified share per ${unit} (UTC), 0 to 100%`;
  const viewBox = `0 0 ${last - first + 1} 100`;
  return html(
    "figure",
    { class: "card chart" },
    html("figcaption", {}, html("strong", {}, share(groups))),
    svg("svg", { viewBox, preserveAspectRatio: "none", role: "img", "aria-label": scale }, bars),
    html(
      "p",
      { class: "muted" },
      [label(first), scale, label(last)].map((text) => html("span", {}, text)),
    ),
  );
}

/**
 * @param {Split} split
 * @param {Group[]} groups one for each cause
 * @param {number} largest the count that fills a bar, the same on every card
 * @param {string} period a query
 * @returns {HTMLElement}
 */
function causes(split, groups, largest, period) {
  const name = groups[0][split] || "";
  /** @param {string} cause */
  function link(cause) {
    // The feed has no carriers or countries, so their cards lead to all outcomes of the cause.
    const query = `${period}&${new URLSearchParams(split === "flow" && name ? { cause, flow: name } : { cause })}`;
    return html("a", { href: `#/outcomes/${encodeURIComponent(query)}`, title: cause }, causeInWords(cause));
  }
  const failed = groups
    .map((group) => ({ cause: group.cause, number: group.count - group.verified }))
    .filter(({ number }) => number > 0)
    .sort((a, b) => b.number - a.number);
  const rows = failed.flatMap(({ cause, number }) => [
    cause ? link(cause) : html("span", {}, "not recorded"),
    svg("svg", { "aria-hidden": "true" }, svg("rect", { width: `${(100 * number) / largest}%`, height: 14 })),
    html("span", {}, number.toLocaleString("en")),
  ]);
  return html(
    "section",
    { class: "card shares" },
    html("h2", {}, name || `No ${split} recorded`),
    html("p", { class: "muted" }, share(groups)),
    html("div", { class: "causes" }, rows),
  );
}

/**
 * @param {number} since
 * @param {number} until
 * @param {Split} split
 * @param {AbortSignal} signal
 * @returns {Promise<HTMLElement[]>}
 */
async function summary(since, until, split, signal) {
  if (!(since >= 0 && since < until)) return [empty("Choose a first day, and a last day that is not before it.")];
  const unit = until - since > 7 * lengths.day ? "day" : "hour";
  const period = `since=${new Date(since).toISOString()}&until=${new Date(until).toISOString()}`;
  /** @type {(by: string) => Promise<Group[]>} */
  const read = async (by) => (await request(`summary?${period}&by=${by}`, { signal, seconds: 120 })).groups;
  const [times, groups] = await Promise.all([read(unit), read(`${split},cause`)]);
  if (!times.length) return [empty("No outcomes in this period.")];
  const largest = groups.reduce((most, group) => Math.max(most, group.count - group.verified), 1);
  const cards = [...new Set(groups.map((group) => group[split]))]
    .map((name) => groups.filter((group) => group[split] === name))
    .sort((a, b) => sum(b, "count") - sum(a, "count"))
    .map((own) => causes(split, own, largest, period));
  return [overTime(times, unit, since, until), html("div", { class: "splits" }, cards)];
}

/**
 * @param {HTMLElement} view
 * @param {AbortSignal} signal
 */
export function showSummary(view, signal) {
  let pending = new AbortController();
  signal.addEventListener("abort", () => pending.abort());
  const content = html("div");
  /** @param {string[]} choices */
  const select = (choices) => html("select", { change: load }, ...choices.map((text) => html("option", {}, text)));
  const period = select(["last 24 hours", "last 7 days", "last 30 days", "yesterday (UTC)", "other days (UTC)"]);
  const split = select(["flow", "carrier", "country"]);
  const value = new Date().toISOString().slice(0, 10);
  const [first, last] = [0, 1].map(() => html("input", { type: "date", value, max: "9998-12-31", change: load }));
  const days = [html("label", {}, "First day", first), html("label", {}, "Last day", last)];
  const periodLabel = html("label", {}, "Period", period);

  // A summary reads every outcome of its period, so it is not repeated by itself.
  async function load() {
    const now = Date.now();
    const midnight = now - (now % lengths.day);
    const [since, until] = [
      ...[1, 7, 30].map((number) => [now - number * lengths.day, now]),
      [midnight - lengths.day, midnight],
      [first.valueAsNumber, last.valueAsNumber + lengths.day],
    ][period.selectedIndex];
    if (!period.value.startsWith("other")) days.forEach((label) => label.remove());
    else if (!first.isConnected) periodLabel.after(...days);
    pending.abort();
    const own = (pending = new AbortController());
    show(content, empty("Counting…"));
    const result = await summary(since, until, /** @type {Split} */ (split.value), own.signal).catch(failure);
    if (own === pending) show(content, result);
  }

  const controls = [periodLabel, html("label", {}, "Causes by", split), html("button", { click: load }, "Refresh")];
  view.append(html("h1", {}, "Summary"), html("div", { class: "controls" }, controls), content);
  load();
}

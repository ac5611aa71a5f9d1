// A period's outcomes: the verified share over time, and the causes of the others.
import { address, keepInAddress } from "./address.js";
import { request } from "./api.js";
import { causeInWords } from "./causes.js";
import { html, show, svg } from "./dom.js";
import { count, percent } from "./format.js";
import { empty, failure } from "./widgets.js";

/** @typedef {"flow" | "region" | "carrier" | "country"} Split */
/** @typedef {Partial<Record<Split | "cause" | "hour" | "day", string>> & {count: number, verified: number}} Group */
/** @typedef {{since: string, until?: string}} Period */

export const lengths = { hour: 3600000, day: 86400000 };
/** The choices of the controls, by their names in the address. */
const periods = {
  hour: "last hour",
  day: "last 24 hours",
  week: "last 7 days",
  month: "last 30 days",
  yesterday: "yesterday (UTC)",
  other: "other days (UTC)",
};
const splits = { flow: "flow", region: "region", carrier: "carrier", country: "country" };

/**
 * @param {Group[]} groups
 * @param {"count" | "verified"} member
 * @returns {number}
 */
export function sum(groups, member) {
  return groups.reduce((total, group) => total + group[member], 0);
}

/**
 * @param {Group[]} groups
 * @returns {string}
 */
function share(groups) {
  const all = sum(groups, "count");
  return `${percent(sum(groups, "verified"), all)} of ${count(all, "outcome")} verified`;
}

/**
 * @param {Group[]} groups
 * @param {Split} split
 * @returns {Group[][]} those of each flow, region, carrier or country, the busiest first
 */
export function splitBy(groups, split) {
  return [...new Set(groups.map((group) => group[split]))]
    .map((name) => groups.filter((group) => group[split] === name))
    .sort((a, b) => sum(b, "count") - sum(a, "count"));
}

/**
 * @param {Group[]} groups one for each cause
 * @returns {{cause?: string, number: number}[]} the outcomes that were not verified, the commonest cause first
 */
export function failures(groups) {
  return groups
    .map((group) => ({ cause: group.cause, number: group.count - group.verified }))
    .filter(({ number }) => number > 0)
    .sort((a, b) => b.number - a.number);
}

/**
 * @param {string | undefined} cause older outcomes have none
 * @param {Split} split
 * @param {string} name of the flow, region, carrier or country; empty for the outcomes that have none
 * @param {Period} period
 * @returns {HTMLElement} a link to those outcomes
 */
export function causeLink(cause, split, name, period) {
  if (!cause) return html("span", {}, "not recorded");
  const href = address("outcomes", { ...period, cause, [split]: name });
  return html("a", { href, title: cause, "data-key": `cause ${name} ${cause}` }, causeInWords(cause));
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
 * @param {Period} period
 * @returns {HTMLElement}
 */
function causes(split, groups, largest, period) {
  const name = groups[0][split] || "";
  const rows = failures(groups).flatMap(({ cause, number }) => [
    causeLink(cause, split, name, period),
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
  const period = { since: new Date(since).toISOString(), until: new Date(until).toISOString() };
  /** @type {(by: string) => Promise<Group[]>} */
  const read = async (by) =>
    (await request(`summary?${new URLSearchParams({ ...period, by })}`, { signal, seconds: 120 })).groups;
  const [times, groups] = await Promise.all([read(unit), read(`${split},cause`)]);
  if (!times.length) return [empty("No outcomes in this period.")];
  const largest = groups.reduce((most, group) => Math.max(most, group.count - group.verified), 1);
  const cards = splitBy(groups, split).map((own) => causes(split, own, largest, period));
  // The API counts nothing finer than hours, so one hour makes no chart.
  const total =
    until - since > lengths.hour
      ? overTime(times, unit, since, until)
      : html("p", { class: "card" }, html("strong", {}, share(times)));
  return [total, html("div", { class: "splits" }, cards)];
}

/**
 * @param {HTMLElement} view
 * @param {AbortSignal} signal
 * @param {string} query the values of the controls
 */
export function showSummary(view, signal, query) {
  const asked = new URLSearchParams(query);
  let pending = new AbortController();
  signal.addEventListener("abort", () => pending.abort());
  const content = html("div");
  /**
   * @param {string} parameter
   * @param {Record<string, string>} choices
   * @param {string} usual
   */
  function select(parameter, choices, usual) {
    const options = Object.entries(choices).map(([value, text]) => html("option", { value }, text));
    const element = html("select", { change }, options);
    element.value = Object.keys(choices).find((value) => value === asked.get(parameter)) || usual;
    return element;
  }
  const period = select("period", periods, "day");
  const split = select("by", splits, "flow");
  const today = new Date().toISOString().slice(0, 10);
  const [first, last] = ["first", "last"].map((parameter) =>
    html("input", { type: "date", value: asked.get(parameter) || today, max: "9998-12-31", change }),
  );
  const days = [html("label", {}, "First day", first), html("label", {}, "Last day", last)];
  const periodLabel = html("label", {}, "Period", period);

  function change() {
    const chosenDays = period.value === "other" && { first: first.value, last: last.value };
    keepInAddress({ period: period.value, ...chosenDays, by: split.value });
    load();
  }

  // A summary reads every outcome of its period, so it is not repeated by itself.
  async function load() {
    const now = Date.now();
    const midnight = now - (now % lengths.day);
    const [since, until] = {
      hour: [now - lengths.hour, now],
      day: [now - lengths.day, now],
      week: [now - 7 * lengths.day, now],
      month: [now - 30 * lengths.day, now],
      yesterday: [midnight - lengths.day, midnight],
      other: [first.valueAsNumber, last.valueAsNumber + lengths.day],
    }[/** @type {keyof periods} */ (period.value)];
    if (period.value !== "other") days.forEach((label) => label.remove());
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

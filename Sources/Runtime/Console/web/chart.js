// A small stacked bar chart of outcomes over time.
import { html, svg } from "./dom.js";
import { clock, count, dayAndClock, duration } from "./format.js";
import { badge, outcomeName, outcomeSigns } from "./widgets.js";

const bars = 40;
const barSeconds = [1, 2, 5, 10, 30, 60, 300, 900, 3600, 21600, 86400];

/**
 * @param {import("./api.js").Outcome[]} items oldest first; at least one
 * @returns {HTMLElement}
 */
export function chart(items) {
  const times = items.map((item) => Date.parse(item.decided_at));
  const range = (times[times.length - 1] - times[0]) / (bars - 1) / 1000;
  const width = 1000 * (barSeconds.find((seconds) => seconds >= range) || Math.ceil(range));
  const start = (Math.floor(times[times.length - 1] / width) - bars + 1) * width;
  /** @type {string[][]} */
  const buckets = Array.from({ length: bars }, () => []);
  items.forEach((item, at) => buckets[Math.floor((times[at] - start) / width)].push(outcomeName(item)));
  const peak = Math.max(...buckets.map((bucket) => bucket.length));
  const states = [...outcomeSigns.keys()];
  const blocks = buckets.flatMap((bucket, at) => {
    let y = peak;
    return states.flatMap((state) => {
      const height = bucket.filter((each) => each === state).length;
      y -= height;
      const tip = svg("title", {}, `${clock(start + at * width)}: ${height} ${state}`);
      return height ? [svg("rect", { class: state, x: at + 0.1, width: 0.8, y, height }, tip)] : [];
    });
  });
  const totals = states.flatMap((state) => {
    const total = items.filter((item) => outcomeName(item) === state).length;
    return total ? [html("span", {}, badge(state), ` ${total}`)] : [];
  });
  const scale = `up to ${count(peak, "outcome")} per ${duration(width)}`;
  const time = width < 900000 ? clock : dayAndClock;
  return html(
    "figure",
    { class: "card chart brief" },
    html("figcaption", {}, totals),
    svg(
      "svg",
      { viewBox: `0 0 ${bars} ${peak}`, preserveAspectRatio: "none", role: "img", "aria-label": scale },
      blocks,
    ),
    html(
      "p",
      { class: "muted" },
      [time(start), scale, time(start + bars * width)].map((text) => html("span", {}, text)),
    ),
  );
}

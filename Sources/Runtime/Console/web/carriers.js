// The carriers that place calls, each with its recent results.
import { html } from "./dom.js";
import { count, dayAndClock } from "./format.js";
import { empty, facts, table } from "./widgets.js";

/** @typedef {import("./api.js").Carrier} Carrier */

const shownResults = 5;
/** @type {Record<string, string>} */
const tones = { placed: "good", refused: "bad", unknown: "warn" };

/**
 * @param {Carrier} carrier
 * @returns {HTMLElement}
 */
function card({ name, provider, calls_per_second: pace, results, waiting_dials: waiting, wait_seconds: wait }) {
  const totals = Object.keys(tones).map((status) => {
    return `${results.filter((result) => result.status === status).length} ${status}`;
  });
  const rows = results
    .slice(0, shownResults)
    .map(({ at, status, detail }) => [
      dayAndClock(at),
      html("span", { class: `badge ${tones[status]}` }, status),
      detail,
    ]);
  return html(
    "section",
    { class: "card carrier" },
    html("h3", {}, name),
    facts([
      ["Platform", provider],
      ["Pace", `up to ${count(pace, "call")} a second`],
      ["Waiting", waiting ? `${count(waiting, "dial")}, for up to ${wait} s` : "no dials"],
      ["Recent results", results.length > 0 && totals.join(", ")],
    ]),
    rows.length ? table(["Time", "Result", "Detail"], rows) : empty("No recent dials."),
  );
}

/**
 * @param {Carrier[]} carriers
 * @returns {HTMLElement | null}
 */
export function carrierSection(carriers) {
  return carriers.length ? html("div", {}, html("h2", {}, "Carriers"), carriers.map(card)) : null;
}

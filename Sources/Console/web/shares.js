// The verified share of each flow's outcomes.
import { html } from "./dom.js";
import { facts } from "./widgets.js";

/**
 * @param {import("./api.js").Outcome[]} items
 * @param {string} scope which outcomes they are, such as "newest 500 outcomes"
 * @returns {HTMLElement}
 */
export function shares(items, scope) {
  const flows = [...new Set(items.map((item) => item.flow))].sort();
  /** @param {string} flow */
  function share(flow) {
    const all = items.filter((item) => item.flow === flow);
    const verified = all.filter((item) => item.state === "verified").length;
    return `${Number(((100 * verified) / all.length).toFixed(1))}% (${verified} of ${all.length})`;
  }
  return html(
    "section",
    { class: "card shares" },
    html("h2", {}, "Verified share per flow"),
    html("p", { class: "muted" }, `Among the ${scope}, whatever the filters. Open attempts do not count.`),
    facts(flows.map((flow) => [flow, share(flow)])),
  );
}

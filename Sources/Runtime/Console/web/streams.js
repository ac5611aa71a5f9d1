// The API's streams, and how their items are shown.
import { causeInWords } from "./causes.js";
import { chart } from "./chart.js";
import { html } from "./dom.js";
import { outcomeSigns, stateBadges } from "./widgets.js";

/** @typedef {import("./api.js").Alert} Alert */
/** @typedef {import("./api.js").FeedItem} FeedItem */
/** @typedef {import("./api.js").Outcome} Outcome */

/**
 * @typedef {object} Filter a control that selects items by one of their fields
 * @property {string} field also its name in the address, and in a request
 * @property {string} heading
 * @property {string[]} choices offered even if no loaded item has them
 * @property {(value: string) => string} label
 * @property {boolean} [isLocal] the node has no such filter, so it covers only the loaded items
 */

/**
 * @template {FeedItem} Item
 * @typedef {object} Stream
 * @property {string} path below `/v1/`
 * @property {string} noun what one item is called
 * @property {string} hint shown while the stream is empty
 * @property {string} kindHeading
 * @property {string} timeHeading
 * @property {Filter[]} filters
 * @property {(item: Item) => string} time
 * @property {(item: Item) => HTMLElement} badges
 * @property {(items: Item[]) => HTMLElement} [summary] of the items in the list
 */

/** @type {Filter} */
const flow = { field: "flow", heading: "Flow", choices: [], label: String };
const states = [...outcomeSigns.keys()].filter((name) => name !== "fraud");

/** @type {Stream<Outcome>} */
export const outcomes = {
  path: "feed",
  noun: "outcome",
  hint: "Try verdict call or cluster/demo.",
  kindHeading: "State",
  timeHeading: "Decided",
  filters: [
    { field: "state", heading: "State", choices: states, label: String },
    { field: "cause", heading: "Cause", choices: ["fraud"], label: causeInWords },
    flow,
  ],
  time: (item) => item.decided_at,
  badges: (item) => stateBadges(item.state, item),
  summary: chart,
};

/**
 * @param {string} type
 * @returns {string}
 */
function alertName(type) {
  return type.replace(/_/g, " ");
}

/**
 * @param {Alert} alert
 * @returns {HTMLElement}
 */
function alertBadges(alert) {
  const isLock = alert.type === "subject_locked";
  return html(
    "span",
    { class: "badges" },
    html("span", { class: `badge ${isLock ? "warn" : "bad"}` }, alertName(alert.type)),
    isLock && html("small", {}, alert.reason === "fraud" ? "after fraud" : "after wrong codes"),
  );
}

/** @type {Stream<Alert>} */
export const alerts = {
  path: "alerts",
  noun: "alert",
  hint: "Fraud reports and locks of subjects appear here.",
  kindHeading: "Type",
  timeHeading: "Raised",
  filters: [
    { field: "type", heading: "Type", choices: ["fraud_reported", "subject_locked"], label: alertName, isLocal: true },
    flow,
  ],
  time: (item) => item.at,
  badges: alertBadges,
};

/** @type {Stream<import("./api.js").DisputeItem>} */
export const disputes = {
  path: "disputes",
  noun: "dispute",
  hint: "Late callbacks that contradict an outcome appear here.",
  kindHeading: "Claim",
  timeHeading: "Raised",
  filters: [flow],
  time: (item) => item.at,
  badges: (item) => html("span", { class: "badge warn" }, `${item.state}, but claimed ${item.claimed}`),
};

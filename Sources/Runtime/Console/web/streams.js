// The API's two streams, and how their items are shown.
import { chart } from "./chart.js";
import { html } from "./dom.js";
import { outcomeName, outcomeSigns, stateBadges } from "./widgets.js";

/** @typedef {import("./api.js").Alert} Alert */
/** @typedef {import("./api.js").FeedItem} FeedItem */
/** @typedef {import("./api.js").Outcome} Outcome */

/**
 * @template {FeedItem} Item
 * @typedef {object} Stream
 * @property {string} path below `/v1/`
 * @property {string} noun what one item is called
 * @property {string} hint shown while the stream is empty
 * @property {string} kindHeading
 * @property {string} timeHeading
 * @property {string[]} kinds the choices of the filter
 * @property {(item: Item) => string} kind
 * @property {(item: Item) => string} time
 * @property {(item: Item) => HTMLElement} badges
 * @property {(item: Item) => string} [cause] for a second filter
 * @property {(items: Item[]) => HTMLElement} [summary] of the items in the list
 */

/** @type {Stream<Outcome>} */
export const outcomes = {
  path: "feed",
  noun: "outcome",
  hint: "Try verdict call or cluster/demo.",
  kindHeading: "State",
  timeHeading: "Decided",
  kinds: [...outcomeSigns.keys()],
  kind: outcomeName,
  time: (item) => item.decided_at,
  badges: (item) => stateBadges(item.state, item),
  cause: (item) => item.cause || "",
  summary: chart,
};

/**
 * @param {Alert} alert
 * @returns {string}
 */
function alertName({ type }) {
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
    html("span", { class: `badge ${isLock ? "warn" : "bad"}` }, alertName(alert)),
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
  kinds: ["fraud reported", "subject locked"],
  kind: alertName,
  time: (item) => item.at,
  badges: alertBadges,
};

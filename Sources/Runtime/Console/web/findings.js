// What the node finds wrong. The console judges nothing itself, so it agrees with `verdict status`.
import { html } from "./dom.js";
import { capitalized } from "./format.js";
import { notice } from "./widgets.js";

/** @typedef {import("./api.js").Finding} Finding */

/** @type {Record<Finding["severity"], "bad" | "warn" | "note">} */
const tones = { critical: "bad", warning: "warn", note: "note" };

/**
 * @param {string} phrase
 * @returns {string}
 */
function asSentence(phrase) {
  return `${capitalized(phrase)}.`;
}

/**
 * @param {Finding} finding
 * @returns {HTMLElement}
 */
function findingNotice({ code, severity, text, remedy, command }) {
  const advice = [asSentence(remedy), command && " ", command && html("code", {}, command)];
  const element = notice(
    tones[severity],
    html("div", {}, html("strong", {}, asSentence(text)), html("div", {}, advice)),
    // The severity is also in words, so that colour is not the only difference.
    html("small", {}, `${severity} · `, html("span", { class: "id" }, code)),
  );
  element.classList.add("finding");
  Object.assign(element.dataset, { code, severity });
  return element;
}

/**
 * @param {import("./api.js").Cluster} cluster
 * @returns {import("./dom.js").Child[]}
 */
export function findingNotices({ findings, nodes, leader }) {
  if (!findings) return [notice("note", "This node runs an older release. Reload the page to get its console.")];
  const leading = nodes.find((member) => member.node === leader);
  const leads = leading && ` Node ${leading.node} (${leading.region}) leads.`;
  const manual = html("code", {}, "docs/reference/findings.md");
  return [
    findings.every(({ severity }) => severity === "note") &&
      notice("good", html("strong", {}, "No problems found."), leads),
    ...findings.map(findingNotice),
    findings.length > 0 && html("p", { class: "muted lookup" }, "The manual explains each code in ", manual, "."),
  ];
}

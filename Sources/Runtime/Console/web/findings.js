// What the node finds wrong. The console judges nothing itself, so it agrees with `verdict status`.
import { html } from "./dom.js";
import { capitalized, count, dayAndClock } from "./format.js";
import { attemptLink, notice } from "./widgets.js";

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
 * @param {HTMLElement[]} children
 * @returns {HTMLElement}
 */
function frame({ code, severity }, ...children) {
  const element = notice(tones[severity], ...children);
  element.classList.add("finding");
  Object.assign(element.dataset, { code, severity });
  return element;
}

/**
 * @param {Finding} finding
 * @returns {HTMLElement}
 */
function findingNotice(finding) {
  const { code, severity, text, remedy, command, since, attempt } = finding;
  const advice = [asSentence(remedy), command && " ", command && html("code", {}, command)];
  const link = attempt && html("div", {}, "Attempt ", attemptLink(attempt, `${code} ${attempt}`));
  return frame(
    finding,
    html("div", {}, html("strong", {}, asSentence(text)), html("div", {}, advice), link),
    // The severity is also in words, so that colour is not the only difference.
    html("small", {}, severity, since && ` since ${dayAndClock(since)}`, " · ", html("span", { class: "id" }, code)),
  );
}

/**
 * @param {Finding} finding
 * @returns {boolean}
 */
function isDispute({ code }) {
  return code === "outcomes_disputed";
}

/**
 * One line for all flows, since a notice for each would push everything else off a phone's screen.
 * @param {Finding[]} findings one for each flow
 * @returns {HTMLElement}
 */
function disputesNotice(findings) {
  const [{ attempt }] = findings;
  const list = html("a", { href: "#/disputes" }, html("strong", {}, `Disputes in ${count(findings.length, "flow")}`));
  const newest = findings.length === 1 && attempt && [", the newest in ", attemptLink(attempt)];
  return frame(findings[0], html("div", {}, list, " in the last hour", newest, "."));
}

/**
 * @param {import("./api.js").Cluster} cluster
 * @returns {import("./dom.js").Child[]}
 */
export function findingNotices({ findings, nodes, leader }) {
  const leading = nodes.find((member) => member.node === leader);
  const leads = leading && ` Node ${leading.node} (${leading.region}) leads.`;
  const disputed = findings.filter(isDispute);
  const manual = html("code", {}, "docs/reference/findings.md");
  return [
    findings.every(({ severity }) => severity === "note") &&
      notice("good", html("strong", {}, "No problems found."), leads),
    ...findings.map((each) =>
      each === disputed[0] ? disputesNotice(disputed) : !isDispute(each) && findingNotice(each),
    ),
    findings.length > disputed.length &&
      html("p", { class: "muted lookup" }, "The manual explains each code in ", manual, "."),
  ];
}

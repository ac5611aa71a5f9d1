// A subject's locks, wherever support meets the subject.
import { read } from "./api.js";
import { html } from "./dom.js";
import { count, dayAndClock } from "./format.js";
import { notice, operation } from "./widgets.js";

/**
 * @param {import("./api.js").Lock} lock
 * @returns {string}
 */
function describeLock({ reason, flow, until }) {
  const start = until ? `Locked until ${dayAndClock(until)}` : "Locked";
  if (reason === "fraud") return `${start} after a fraud report, in every flow.`;
  const where = flow ? `the flow ${flow}` : "every flow without a limit of its own";
  return `${start} after too many wrong codes, in ${where}.`;
}

/**
 * @param {import("./api.js").Subject} subject
 * @param {() => void} [unlocked] for a page that does not update by itself
 * @returns {HTMLElement}
 */
export function lockNotice({ subject, failures, failures_by_flow: byFlow = {}, locks = [] }, unlocked = () => {}) {
  const flows = Object.entries(byFlow).map(([flow, number]) => `${number} in ${flow}`);
  const wrong = `${count(failures, "wrong code")} in a row${flows.length ? ` (${flows.join(", ")})` : ""}`;
  if (!locks.length) return notice("good", failures ? `Not locked; ${wrong}.` : "Not locked.");
  const unlock = {
    label: "Unlock",
    question: "Unlock this subject?",
    effect: "Every lock ends and the count of wrong codes returns to zero, so whoever caused them can go on.",
    path: `subjects/${encodeURIComponent(subject)}/unlock`,
  };
  return notice(
    "bad",
    ...locks.map((lock) => html("p", {}, describeLock(lock))),
    html("p", {}, `${failures ? `${wrong}. ` : ""}The subject's new attempts are refused.`),
    operation(unlock, () => {
      unlocked();
      return "";
    }),
  );
}

/**
 * @param {string | undefined} subject
 * @param {AbortSignal} signal
 * @returns {Promise<import("./api.js").Subject | null>} the subject, if it is locked
 */
export async function readIfLocked(subject, signal) {
  if (!subject) return null;
  const state = await read(`subjects/${encodeURIComponent(subject)}`, {}, signal);
  return (state.locks || []).length ? state : null;
}

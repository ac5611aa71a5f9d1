// A subject's locks, wherever support meets the subject.
import { read } from "./api.js";
import { html } from "./dom.js";
import { count, dayAndClock } from "./format.js";
import { notice, operation } from "./widgets.js";

/** @typedef {import("./api.js").Subject} Subject */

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
 * @param {Subject} subject
 * @param {() => void} [unlocked]
 * @returns {HTMLElement}
 */
function lockNotice({ subject, failures, failures_by_flow: byFlow = {}, locks = [] }, unlocked) {
  const flows = Object.entries(byFlow).map(([flow, number]) => `${number} in ${flow}`);
  const wrong = `${count(failures, "wrong code")} in a row${flows.length ? ` (${flows.join(", ")})` : ""}`;
  if (!locks.length) return notice("good", failures ? `Not locked; ${wrong}.` : "Not locked.");
  const caution = locks.some(({ reason }) => reason === "fraud")
    ? "Somebody reported fraud on a call, so first make sure who is asking. "
    : "";
  const unlock = {
    label: "Unlock",
    question: "Unlock this subject?",
    effect: `${caution}Every lock ends and the count of wrong codes returns to zero, so whoever caused them can go on.`,
    path: `subjects/${encodeURIComponent(subject)}/unlock`,
    scope: "unlock",
    done: unlocked,
  };
  const end = locks.some(({ until }) => !until) ? " until somebody unlocks it" : "";
  return notice(
    "bad",
    ...locks.map((lock) => html("p", {}, html("strong", {}, describeLock(lock)))),
    html("p", {}, `${failures ? `${wrong}. ` : ""}The subject's new attempts are refused${end}.`),
    operation(unlock, ({ fraud_lock_lifted: wasFraud }) =>
      wasFraud ? "The subject is unlocked. This lifted a fraud lock, and the audit log records that." : "",
    ),
  );
}

/**
 * Whether the subject's new attempts are refused, and why.
 * @param {Subject} subject
 * @param {() => void} [unlocked] for a page that does not update by itself
 * @returns {HTMLElement[]}
 */
export function subjectNotices(subject, unlocked) {
  const limits = (subject.attempt_limits || []).map(({ flow, until }) =>
    notice(
      "warn",
      html("strong", {}, `Too many attempts in the flow ${flow}.`),
      ` It refuses new ones until ${dayAndClock(until)}. An unlock does not shorten this wait.`,
    ),
  );
  if (subject.dial_limit_until) {
    limits.push(
      notice(
        "warn",
        html("strong", {}, "Too many calls to this person's number."),
        ` Verdict does not call it until ${dayAndClock(subject.dial_limit_until)}.`,
        " An unlock does not shorten this wait.",
      ),
    );
  }
  return [lockNotice(subject, unlocked), ...limits];
}

/**
 * @param {string | undefined} subject
 * @param {AbortSignal} signal
 * @returns {Promise<Subject | null>} the subject, if it is locked or has reached a limit
 */
export async function readIfLocked(subject, signal) {
  if (!subject) return null;
  const state = await read(`subjects/${encodeURIComponent(subject)}`, {}, signal);
  return (state.locks || []).length || state.attempt_limits || state.dial_limit_until ? state : null;
}

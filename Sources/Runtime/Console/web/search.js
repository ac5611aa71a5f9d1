// Search results, and a subject's attempts and locks.
import { read, statusOf } from "./api.js";
import { html, show } from "./dom.js";
import { dayAndClock } from "./format.js";
import { readIfLocked, subjectNotices } from "./locks.js";
import { attemptBadges, attemptLink, empty, erasure, failure, keepUpdated, table } from "./widgets.js";

/** @typedef {import("./api.js").Attempt} Attempt */
/** @typedef {{attempts: Attempt[], next: ?string}} Page */

/**
 * @param {Attempt[]} attempts
 * @returns {HTMLElement}
 */
function list(attempts) {
  const rows = attempts.map((each) => [
    attemptLink(each.attempt),
    attemptBadges(each),
    each.flow,
    each.opened_at ? dayAndClock(each.opened_at) : "no longer kept",
  ]);
  return html("div", { class: "card" }, table(["Attempt", "State", "Flow", "Opened"], rows));
}

/**
 * Looks the text up as an attempt ID, a call ID and a subject at once.
 * @param {HTMLElement} view
 * @param {AbortSignal} signal
 * @param {string} text
 */
export async function showSearch(view, signal, text) {
  const content = html("div", {}, empty("Searching…"));
  view.append(html("h1", {}, "Search for “", html("bdi", {}, text), "”"), content);
  /** @type {unknown[]} */
  const errors = [];
  /**
   * @param {Promise<Attempt[]>} search
   * @returns {Promise<Attempt[]>}
   */
  const orNone = (search) =>
    search.catch((error) => {
      // Text that cannot be an ID of some kind is no match of that kind. Nor is another flow's attempt.
      if (![400, 403, 404].includes(statusOf(error))) errors.push(error);
      return [];
    });
  const isID = /^[\w.:-]+$/.test(text) && !/^\.\.?$/.test(text);
  const [byID, byCall, bySubject, locked] = await Promise.all([
    isID ? orNone(read(`attempts/${text}`, {}, signal).then((attempt) => [attempt])) : [],
    orNone(read("attempts", { call: text }, signal).then((page) => page.attempts)),
    orNone(read("attempts", { subject: text, limit: "20" }, signal).then((page) => page.attempts)),
    readIfLocked(text, signal).catch(() => null),
  ]);
  if (signal.aborted) return;
  const direct = new Set([...byID, ...byCall].map(({ attempt }) => attempt));
  if (direct.size === 1 && !bySubject.length) return location.replace(`#/attempts/${[...direct][0]}`);
  const all = html(
    "a",
    { href: `#/subjects/${encodeURIComponent(text)}` },
    "All attempts and the lock of this subject",
  );
  const advice = /^\+?[\d\s().*-]{7,}$/.test(text)
    ? "Phone numbers cannot be searched. Search for the subject, the attempt ID or the call ID."
    : "The whole ID or subject must match.";
  show(
    content,
    errors.length > 0 && failure(errors[0]),
    locked && subjectNotices(locked, () => dispatchEvent(new Event("hashchange"))),
    byID.length > 0 && [html("h2", {}, "Attempt with this ID"), list(byID)],
    byCall.length > 0 && [html("h2", {}, "Attempts of this call"), list(byCall)],
    bySubject.length > 0 && [html("h2", {}, "Latest attempts of this subject"), list(bySubject), html("p", {}, all)],
    !errors.length && !direct.size && !bySubject.length && empty(`Nothing found. ${advice}`),
  );
}

/**
 * @param {HTMLElement} view
 * @param {AbortSignal} signal
 * @param {string} subject
 */
export function showSubject(view, signal, subject) {
  /** @type {Record<string, string>} */
  let position = {};
  /** @param {HTMLElement} content */
  async function update(content) {
    const asked = position;
    /** @type {[import("./api.js").Subject | null, Page]} */
    const [state, { attempts, next }] = await Promise.all([
      // A token that is limited to flows may not see the locks, which all flows share.
      read(`subjects/${encodeURIComponent(subject)}`, {}, signal).catch((error) =>
        statusOf(error) === 403 ? null : Promise.reject(error),
      ),
      read("attempts", { subject, limit: "50", ...position }, signal),
    ]);
    if (asked !== position) return 2000;
    /**
     * @param {string} label
     * @param {Record<string, string>} target
     */
    function turn(label, target) {
      function click() {
        position = target;
        // The next regular update shows any error.
        update(content).catch(() => {});
      }
      return html("button", { click, "data-key": `${label} ${target.cursor}` }, label);
    }
    show(
      content,
      state && subjectNotices(state),
      attempts.length ? list(attempts) : empty("This subject has no attempts."),
      html("div", { class: "actions" }, position.cursor && turn("Newest", {}), next && turn("Older", { cursor: next })),
      html("div", { class: "actions" }, erasure("subject", subject)),
    );
    return 2000;
  }
  view.append(html("h1", {}, "Subject ", html("bdi", { class: "id" }, subject)));
  keepUpdated(view, signal, update);
}

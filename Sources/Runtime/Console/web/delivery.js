// Whether the webhooks have told the backend of an attempt's outcome.
import { read, request, statusOf } from "./api.js";
import { html } from "./dom.js";
import { dayAndClock } from "./format.js";
import { notice } from "./widgets.js";

/** @typedef {import("./api.js").Attempt} Attempt */
/** @typedef {import("./api.js").Outcome} Outcome */
/** @typedef {import("./api.js").Webhook} Webhook */
/** @typedef {{webhook: Webhook, reason: string}} Undelivered */

/** For so many milliseconds an outcome may be merely in flight; a try times out after 15 s by default. */
const longestFlight = 60000;

/**
 * @param {string} id
 * @param {NonNullable<Attempt["outcome"]>} outcome
 * @param {AbortSignal} signal
 * @returns {Promise<Outcome | null>} null if the feed no longer has it
 */
async function findInFeed(id, { decided_at: since, index }, signal) {
  /** @type {Record<string, string>} */
  let position = { since };
  // Many attempts can be decided in the same millisecond, and by the same log entry.
  for (;;) {
    /** @type {{items: Outcome[], cursor: number}} */
    const { items, cursor } = await read("feed", position, signal);
    const found = items.find((item) => item.attempt === id);
    if (found || !items.length || items[items.length - 1].index > index) return found || null;
    position = { after: String(cursor) };
  }
}

/**
 * @param {Webhook} webhook of outcomes
 * @param {Outcome} item
 * @returns {string} empty if it is delivered, in flight or not meant for this webhook
 */
function whyUndelivered(webhook, { sequence, state, flow, decided_at: decided }) {
  const { states = [], flows = [flow], retry_sequences: retries = [], paused_until: until } = webhook;
  if (webhook.dead_letter_sequences.includes(sequence)) return "This outcome is a dead letter, and waits for a replay.";
  const isRetried = retries.includes(sequence);
  const isQueued = sequence >= webhook.cursor && states.includes(state) && flows.includes(flow);
  if (!isRetried && !isQueued) return "";
  if (webhook.paused) return "The webhook is paused.";
  if (until) return `Its receiver has asked for a pause until ${dayAndClock(until)}.`;
  if (isRetried) return "The delivery has not succeeded, and will be retried.";
  return Date.now() - Date.parse(decided) > longestFlight ? "The webhook is behind, and this outcome still waits." : "";
}

/**
 * @param {AbortSignal} signal
 * @returns {(attempt: Attempt) => Promise<Undelivered[]>} looks an attempt up in the feed only once
 */
export function watchDelivery(signal) {
  /** @type {Map<string, Outcome | null>} */
  const items = new Map();
  let isForbidden = false;
  return async ({ attempt: id, outcome }) => {
    if (!outcome || isForbidden) return [];
    /** @type {{webhooks: Webhook[]}} */
    const { webhooks } = await request("webhooks", { signal, seconds: 5 }).catch((error) => {
      // A token that is limited to flows may not see the webhooks.
      isForbidden = statusOf(error) === 403;
      throw error;
    });
    const behind = webhooks.filter((each) => each.stream === "outcomes" && each.lag + each.retries + each.dead_letters);
    if (!behind.length) return [];
    if (!items.has(id)) items.set(id, await findInFeed(id, outcome, signal));
    const item = items.get(id);
    if (!item) return [];
    return behind.map((webhook) => ({ webhook, reason: whyUndelivered(webhook, item) })).filter(({ reason }) => reason);
  };
}

/**
 * @param {Undelivered} undelivered
 * @returns {HTMLElement}
 */
export function deliveryNotice({ webhook: { name }, reason }) {
  const link = html("a", { href: "#/webhooks" }, `webhook ${name}`);
  const element = notice("warn", html("strong", {}, "The backend has not been told through ", link, "."), ` ${reason}`);
  element.classList.add("undelivered");
  return element;
}

// The webhook endpoints, with their undelivered items, last error and dead letters.
import { read } from "./api.js";
import { html, show } from "./dom.js";
import { capitalized, count, dayAndClock } from "./format.js";
import { alerts, disputes, outcomes } from "./streams.js";
import { attemptLink, empty, facts, keepUpdated, notice, operation, table } from "./widgets.js";

/** @typedef {import("./api.js").FeedItem} FeedItem */
/** @typedef {import("./api.js").Webhook} Webhook */

const shownLetters = 10;
/** @type {Record<Webhook["stream"], import("./streams.js").Stream<any>>} */
const streams = { outcomes, alerts, disputes };

/**
 * @param {Webhook} webhook
 * @returns {[string, string]} its state, and the badge's class
 */
function health({ registered, paused, paused_until: until, dead_letters: dead, retries }) {
  if (!registered) return ["not registered", "abandoned"];
  if (paused) return ["paused", "abandoned"];
  if (until) return [`paused until ${dayAndClock(until)}`, "abandoned"];
  return dead ? ["dead letters", "rejected"] : retries ? ["retrying", "abandoned"] : ["delivering", "verified"];
}

/**
 * @param {Webhook} webhook
 * @param {Map<number, FeedItem | undefined>} items of the webhook's stream
 * @returns {HTMLElement}
 */
function card(webhook, items) {
  const { name, dead_letters: dead, last_error: error, last_error_at: errorAt } = webhook;
  const stream = streams[webhook.stream];
  const [state, tone] = health(webhook);
  const rows = webhook.dead_letter_sequences
    .slice(-shownLetters)
    .reverse()
    .map((sequence) => {
      const item = items.get(sequence);
      return item
        ? [attemptLink(item.attempt, `${name} ${sequence}`), stream.badges(item), dayAndClock(stream.time(item))]
        : [`${capitalized(stream.noun)} ${sequence}`, "", ""];
    });
  return html(
    "section",
    { class: "card" },
    html("h2", {}, name, " ", html("span", { class: `badge ${tone}` }, state)),
    facts([
      ["Destination", webhook.destination],
      ["Stream", webhook.stream],
      // The cursor passes an item at its first try, so `lag` alone is 0 while the receiver fails.
      ["Undelivered", count(webhook.lag + webhook.retries + dead, stream.noun)],
      ["Not tried yet", webhook.lag],
      ["Waiting for a retry", webhook.retries],
      ["Dead letters", dead],
      ["Last error", error ? `${error} (${dayAndClock(errorAt || 0)})` : "none"],
    ]),
    webhook.paused &&
      notice("warn", "Nothing is sent. Resume it with ", html("code", {}, `verdict webhook resume ${name}`)),
    dead > 0 && [
      html("h3", {}, dead > shownLetters ? `The newest ${shownLetters} dead letters` : "Dead letters"),
      table(["Attempt", stream.kindHeading, stream.timeHeading], rows),
      operation({
        label: "Replay dead letters",
        question: `Send the dead letters of ${name} again?`,
        effect: "Each keeps its webhook-id, so the receiver can tell whether it has seen it before.",
        path: `webhooks/${name}/replay`,
      }),
    ],
  );
}

/**
 * @param {HTMLElement} view
 * @param {AbortSignal} signal
 */
export function showWebhooks(view, signal) {
  /** @type {Record<Webhook["stream"], Map<number, FeedItem | undefined>>} each stream has its own sequence */
  const items = { outcomes: new Map(), alerts: new Map(), disputes: new Map() };
  /**
   * @param {Webhook["stream"]} stream
   * @param {number} sequence
   */
  async function lookUp(stream, sequence) {
    if (items[stream].has(sequence)) return;
    const query = { order: "desc", before: String(sequence + 1), limit: "1" };
    // An item that is forgotten is shown by its number.
    const page = await read(streams[stream].path, query, signal).catch(() => null);
    if (page) items[stream].set(sequence, page.items[0]);
  }
  view.append(html("h1", {}, "Webhooks"));
  keepUpdated(view, signal, async (content) => {
    /** @type {{webhooks: Webhook[]}} */
    const { webhooks } = await read("webhooks", {}, signal);
    // One webhook after the other, since they often have the same dead letters.
    for (const { stream, dead_letter_sequences: sequences } of webhooks) {
      await Promise.all(sequences.slice(-shownLetters).map((sequence) => lookUp(stream, sequence)));
    }
    const none = empty(
      "No webhooks are configured. Add one under ",
      html("code", {}, "webhooks"),
      " in every node's configuration.",
    );
    show(content, webhooks.length ? webhooks.map((webhook) => card(webhook, items[webhook.stream])) : none);
    return 1500;
  });
}

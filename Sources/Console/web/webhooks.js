// The webhook endpoints, with their lag, last error and dead letters.
import { read } from "./api.js";
import { html, show } from "./dom.js";
import { count, dayAndClock } from "./format.js";
import { attemptLink, badge, empty, facts, keepUpdated, notice, operation, table } from "./widgets.js";

/** @typedef {import("./api.js").FeedItem} FeedItem */
/** @typedef {import("./api.js").Webhook} Webhook */

const shownLetters = 10;

/**
 * @param {Webhook} webhook
 * @returns {[string, string]} its state, and the badge's class
 */
function health({ registered, paused, dead_letters: dead, retries }) {
  if (!registered) return ["not registered", "abandoned"];
  if (paused) return ["paused", "abandoned"];
  return dead ? ["dead letters", "rejected"] : retries ? ["retrying", "abandoned"] : ["delivering", "verified"];
}

/**
 * @param {Webhook} webhook
 * @param {Map<number, FeedItem | undefined>} items
 * @returns {HTMLElement}
 */
function card(webhook, items) {
  const { name, dead_letters: dead, last_error: error, last_error_at: errorAt } = webhook;
  const [state, tone] = health(webhook);
  const rows = webhook.dead_letter_sequences
    .slice(-shownLetters)
    .reverse()
    .map((sequence) => {
      const item = items.get(sequence);
      return item
        ? [attemptLink(item.attempt), badge(item.state), dayAndClock(item.decided_at)]
        : [`Feed item ${sequence}`, "", ""];
    });
  return html(
    "section",
    { class: "card" },
    html("h2", {}, name, " ", html("span", { class: `badge ${tone}` }, state)),
    facts([
      ["Destination", webhook.destination],
      ["Lag", count(webhook.lag, "outcome")],
      ["Waiting for a retry", webhook.retries],
      ["Dead letters", dead],
      ["Last error", error ? `${error} (${dayAndClock(errorAt || 0)})` : "none"],
    ]),
    webhook.paused &&
      notice("warn", "Nothing is sent. Resume it with ", html("code", {}, `verdict webhook resume ${name}`)),
    dead > 0 && [
      html("h3", {}, dead > shownLetters ? `The newest ${shownLetters} dead letters` : "Dead letters"),
      table(["Attempt", "State", "Decided"], rows),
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
  /** @type {Map<number, FeedItem | undefined>} */
  const items = new Map();
  /** @param {number} sequence */
  async function lookUp(sequence) {
    const query = { order: "desc", before: String(sequence + 1), limit: "1" };
    // An item that is forgotten is shown by its number.
    const page = await read("feed", query, signal).catch(() => null);
    if (page) items.set(sequence, page.items[0]);
  }
  view.append(html("h1", {}, "Webhooks"));
  keepUpdated(view, signal, async (content) => {
    /** @type {{webhooks: Webhook[]}} */
    const { webhooks } = await read("webhooks", {}, signal);
    const shown = new Set(webhooks.flatMap((webhook) => webhook.dead_letter_sequences.slice(-shownLetters)));
    await Promise.all([...shown].filter((sequence) => !items.has(sequence)).map(lookUp));
    const none = empty(
      "No webhooks are configured. Add one under ",
      html("code", {}, "webhooks"),
      " in every node's configuration.",
    );
    show(content, webhooks.length ? webhooks.map((webhook) => card(webhook, items)) : none);
    return 1500;
  });
}

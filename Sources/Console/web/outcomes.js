// The feed of outcomes, live or from a chosen time.
import { read, request, statusOf } from "./api.js";
import { chart } from "./chart.js";
import { html, show } from "./dom.js";
import { clock, count, day } from "./format.js";
import { attemptLink, badge, empty, keepUpdated, outcomeSigns, table } from "./widgets.js";

/** @typedef {import("./api.js").FeedItem} FeedItem */

/** Filters and the chart cover this many outcomes. */
const pageSize = 500;

/** A window onto the feed. Without a start time it slides with the newest outcomes; with one it fills up and stops. */
class FeedWindow {
  /** @param {string} since */
  constructor(since) {
    this.since = since;
    /** @type {FeedItem[]} oldest first */
    this.items = [];
    this.isLoaded = false;
    this.origin = "";
  }

  /** @returns {boolean} */
  get isFull() {
    return this.since !== "" && this.items.length >= pageSize;
  }

  /**
   * Waits for more outcomes.
   * @param {AbortSignal} signal
   */
  async advance(signal) {
    const last = this.items[this.items.length - 1];
    const limit = String(this.since ? pageSize - this.items.length : pageSize);
    if (!this.isLoaded && !this.since) {
      const page = await read("feed", { order: "desc", limit }, signal);
      Object.assign(this, { items: page.items.reverse(), origin: page.origin, isLoaded: true });
      return;
    }
    const query = new URLSearchParams({ limit, wait: this.isLoaded ? "5" : "0" });
    if (last) query.set("after", String(last.sequence));
    else if (this.since) query.set("since", this.since);
    const page = await request(`feed?${query}`, { signal });
    // A restored cluster has another feed, and a full page means that a live window has fallen behind.
    if ((last && page.origin !== this.origin) || (!this.since && page.items.length === pageSize)) return this.reset();
    Object.assign(this, {
      items: [...this.items, ...page.items].slice(-pageSize),
      origin: page.origin,
      isLoaded: true,
    });
  }

  reset() {
    Object.assign(this, { items: [], isLoaded: false });
  }
}

/**
 * @param {HTMLElement} view
 * @param {AbortSignal} signal
 */
export function showOutcomes(view, signal) {
  let feed = new FeedWindow("");
  /** @type {FeedItem[] | null} what is shown while paused */
  let frozen = null;
  let pending = new AbortController();
  signal.addEventListener("abort", () => pending.abort());

  const content = html("div");
  const all = () => html("option", { value: "" }, "all");
  const state = html(
    "select",
    { change: draw },
    all(),
    [...outcomeSigns.keys()].map((name) => html("option", {}, name)),
  );
  const flow = html("select", { change: draw }, all());
  const since = html("input", {
    type: "datetime-local",
    step: 1,
    max: "9999-12-31T23:59:59",
    change: () => restart(""),
  });
  const pause = html("button", { click: () => setPaused(!frozen) }, "Pause");

  /** @param {boolean} isPaused */
  function setPaused(isPaused) {
    frozen = isPaused ? feed.items : null;
    pause.textContent = isPaused ? "Resume" : "Pause";
    draw();
  }

  /** @param {"later" | ""} where after the window's last outcome, or at the chosen time */
  function restart(where) {
    const last = feed.items[feed.items.length - 1];
    const start = since.value && new Date(Math.max(0, new Date(since.value).getTime())).toISOString();
    const { origin } = feed;
    feed = new FeedWindow(start);
    if (where === "later") Object.assign(feed, { items: [last], origin });
    pending.abort();
    setPaused(false);
  }

  function draw() {
    if (!feed.isLoaded && !frozen) return show(content, empty("Loading…"));
    const items = frozen || feed.items;
    const known = [...flow.options].map((option) => option.value);
    for (const name of new Set(items.map((item) => item.flow))) {
      if (!known.includes(name)) flow.append(html("option", {}, name));
    }
    const matching = items.filter(
      (item) => [item.state, ""].includes(state.value) && [item.flow, ""].includes(flow.value),
    );
    const today = day(Date.now());
    const rows = (feed.since ? matching : [...matching].reverse()).map(({ attempt, decided_at: time, ...item }) => [
      attemptLink(attempt),
      badge(item.state),
      item.flow,
      day(time) === today ? clock(time) : `${day(time)}, ${clock(time)}`,
    ]);
    const mode = frozen ? "Paused" : feed.isFull ? "History" : "Live";
    const number = count(items.length, "outcome");
    const scope = feed.since ? `first ${number} from that time` : `newest ${number}`;
    const share = matching.length < items.length ? `${matching.length} of ` : "";
    const nothing = feed.since ? "No outcomes since that time." : "No outcomes yet. Try verdict call or cluster/demo.";
    show(
      content,
      html("p", { class: "muted" }, items.length ? `${mode}: ${share}the ${scope}.` : `${mode}.`),
      rows.length
        ? [chart(matching), html("div", { class: "card" }, table(["Attempt", "State", "Flow", "Decided"], rows))]
        : empty(items.length ? "None of these outcomes matches the filters." : nothing),
      feed.isFull &&
        html("div", { class: "actions" }, html("button", { click: () => restart("later") }, "Later outcomes")),
    );
  }

  view.append(
    html("h1", {}, "Outcomes"),
    html(
      "div",
      { class: "controls" },
      html("label", {}, "State", state),
      html("label", {}, "Flow", flow),
      html("label", {}, "Start at", since),
      pause,
    ),
  );
  keepUpdated(view, signal, async (holder) => {
    if (frozen || feed.isFull) return 200;
    const advancing = feed;
    pending = new AbortController();
    try {
      await advancing.advance(pending.signal);
    } catch (error) {
      if (advancing !== feed) return 0;
      // The cursor is beyond the end of a restored feed, or was forgotten.
      if ([400, 410].includes(statusOf(error))) feed.reset();
      throw error;
    }
    if (!content.isConnected) holder.replaceChildren(content);
    if (feed.isLoaded) draw();
    return 300;
  });
}

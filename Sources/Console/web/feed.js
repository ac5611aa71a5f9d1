// A stream of outcomes or alerts, live or from a chosen time.
import { read, request, statusOf } from "./api.js";
import { html, show } from "./dom.js";
import { capitalized, clock, count, day } from "./format.js";
import { attemptLink, empty, keepUpdated, notice, table } from "./widgets.js";

/** @typedef {import("./api.js").FeedItem} FeedItem */

/** Filters and the chart cover this many items. */
const pageSize = 500;

/**
 * A window onto a stream. Without a start time it slides with the newest items; with one it fills up and stops.
 * @template {FeedItem} Item
 */
class FeedWindow {
  /**
   * @param {import("./streams.js").Stream<Item>} stream
   * @param {string} since
   */
  constructor({ path }, since) {
    this.path = path;
    this.since = since;
    /** @type {Item[]} oldest first */
    this.items = [];
    this.isLoaded = false;
    this.origin = "";
  }

  /** @returns {boolean} */
  get isFull() {
    return this.since !== "" && this.items.length >= pageSize;
  }

  /**
   * Waits for more items.
   * @param {AbortSignal} signal
   */
  async advance(signal) {
    const last = this.items[this.items.length - 1];
    const limit = String(this.since ? pageSize - this.items.length : pageSize);
    if (!this.isLoaded && !this.since) {
      const page = await read(this.path, { order: "desc", limit }, signal);
      Object.assign(this, { items: page.items.reverse(), origin: page.origin, isLoaded: true });
      return;
    }
    const query = new URLSearchParams({ limit, wait: this.isLoaded ? "5" : "0" });
    if (last) query.set("after", String(last.sequence));
    else if (this.since) query.set("since", this.since);
    const page = await request(`${this.path}?${query}`, { signal });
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
 * @template {FeedItem} Item
 * @param {HTMLElement} view
 * @param {AbortSignal} signal
 * @param {import("./streams.js").Stream<Item>} stream
 */
export function showFeed(view, signal, stream) {
  const plural = `${stream.noun}s`;
  let feed = new FeedWindow(stream, "");
  /** @type {Item[] | null} what is shown while paused */
  let frozen = null;
  let pending = new AbortController();
  signal.addEventListener("abort", () => pending.abort());

  const content = html("div");
  const all = () => html("option", { value: "" }, "all");
  const kind = html(
    "select",
    { change: draw },
    all(),
    stream.kinds.map((name) => html("option", {}, name)),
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

  /** @param {"later" | ""} where after the window's last item, or at the chosen time */
  function restart(where) {
    const last = feed.items[feed.items.length - 1];
    const start = since.value && new Date(Math.max(0, new Date(since.value).getTime())).toISOString();
    const { origin } = feed;
    feed = new FeedWindow(stream, start);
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
      (item) => [stream.kind(item), ""].includes(kind.value) && [item.flow, ""].includes(flow.value),
    );
    const today = day(Date.now());
    const rows = (feed.since ? matching : [...matching].reverse()).map((item) => {
      const time = stream.time(item);
      const when = day(time) === today ? clock(time) : `${day(time)}, ${clock(time)}`;
      return [attemptLink(item.attempt, item.sequence), stream.badges(item), item.flow, when];
    });
    const headings = ["Attempt", stream.kindHeading, "Flow", stream.timeHeading];
    const mode = frozen ? "Paused" : feed.isFull ? "History" : "Live";
    const number = count(items.length, stream.noun);
    const scope = feed.since ? `first ${number} from that time` : `newest ${number}`;
    const share = matching.length < items.length ? `${matching.length} of ` : "";
    const nothing = feed.since ? `No ${plural} since that time.` : `No ${plural} yet. ${stream.hint}`;
    show(
      content,
      html("p", { class: "muted" }, items.length ? `${mode}: ${share}the ${scope}.` : `${mode}.`),
      items.length > 0 && stream.overview && stream.overview(items, scope),
      rows.length
        ? [stream.summary && stream.summary(matching), html("div", { class: "card" }, table(headings, rows))]
        : empty(items.length ? `None of these ${plural} matches the filters.` : nothing),
      feed.isFull &&
        html("div", { class: "actions" }, html("button", { click: () => restart("later") }, `Later ${plural}`)),
    );
  }

  view.append(
    html("h1", {}, capitalized(plural)),
    html(
      "div",
      { class: "controls" },
      html("label", {}, stream.kindHeading, kind),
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
      if (statusOf(error) === 409) {
        const command = html("code", {}, "verdict upgrade finish");
        holder.replaceChildren(notice("warn", `There are no ${plural} until the upgrade is finished with `, command));
        return 2000;
      }
      // The cursor is beyond the end of a restored feed, or was forgotten.
      if ([400, 410].includes(statusOf(error))) feed.reset();
      throw error;
    }
    if (!content.isConnected) holder.replaceChildren(content);
    if (feed.isLoaded) draw();
    return 300;
  });
}

// Reads a stream, and keeps the items that are shown.
import { read, request } from "./api.js";

/** @typedef {import("./api.js").FeedItem} FeedItem */

/** Filters and the chart cover this many items. */
const pageSize = 500;

/**
 * A window onto a stream. Without a start time it slides with the newest items; with one it fills up and stops.
 * @template {FeedItem} Item
 */
export class FeedWindow {
  /**
   * @param {import("./streams.js").Stream<Item>} stream
   * @param {string} since
   * @param {Record<string, string>} only the `cause`, `flow` and `until` of the items to keep
   */
  constructor({ path, time, cause: causeOf = () => "" }, since, { until = "", cause, flow }) {
    this.path = path;
    this.since = since;
    /** @type {(item: Item) => boolean} */
    this.isPast = (item) => until !== "" && time(item) >= until;
    /** @type {(item: Item) => boolean} */
    this.keeps = (item) => !this.isPast(item) && (!cause || causeOf(item) === cause) && (!flow || item.flow === flow);
    /** @type {Item | undefined} the cursor */
    this.last = undefined;
    this.isBehind = false;
    /** @type {Item[]} oldest first */
    this.items = [];
    this.isLoaded = false;
    this.origin = "";
  }

  /** @returns {boolean} */
  get isFull() {
    return this.since !== "" && this.items.length >= pageSize;
  }

  /** @returns {boolean} */
  get isOver() {
    return this.since !== "" && this.last !== undefined && this.isPast(this.last);
  }

  /**
   * Waits for more items.
   * @param {AbortSignal} signal
   */
  async advance(signal) {
    const { last } = this;
    const limit = String(pageSize);
    if (!this.isLoaded && !this.since) {
      const page = await read(this.path, { order: "desc", limit }, signal);
      this.last = page.items[0];
      Object.assign(this, { items: page.items.reverse().filter(this.keeps), origin: page.origin, isLoaded: true });
      return;
    }
    const query = new URLSearchParams({ limit, wait: this.isLoaded ? "5" : "0" });
    if (last) query.set("after", String(last.sequence));
    else if (this.since) query.set("since", this.since);
    const page = await request(`${this.path}?${query}`, { signal });
    // A restored cluster has another feed, and a full page means that a live window has fallen behind.
    if ((last && page.origin !== this.origin) || (!this.since && page.items.length === pageSize)) return this.reset();
    const items = [...this.items, ...page.items.filter(this.keeps)];
    this.items = this.since ? items.slice(0, pageSize) : items.slice(-pageSize);
    this.last = (this.isFull ? this.items : page.items).slice(-1)[0] || last;
    Object.assign(this, { origin: page.origin, isLoaded: true, isBehind: page.items.length === pageSize });
  }

  reset() {
    Object.assign(this, { items: [], last: undefined, isLoaded: false });
  }
}

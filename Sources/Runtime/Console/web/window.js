// Reads a stream, and keeps the items that are shown.
import { read, request } from "./api.js";

/** @typedef {import("./api.js").FeedItem} FeedItem */

/** Filters and the chart cover this many items. */
const pageSize = 500;
/** For a token that is limited to flows, one request examines at most this many items. */
const scanLimit = 10000;
/** The search for the newest items ends after so many requests. */
const maxScans = 10;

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
    /** @type {Item | undefined} */
    this.last = undefined;
    /** @type {number | undefined} the last sequence that was examined */
    this.cursor = undefined;
    /** Older items of the token's flows may exist. */
    this.isCutShort = false;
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
    if (!this.isLoaded && !this.since) return this.loadNewest(signal);
    const query = new URLSearchParams({ limit, wait: this.isLoaded ? "5" : "0" });
    const after = this.cursor === undefined ? last && last.sequence : this.cursor;
    if (after !== undefined) query.set("after", String(after));
    else if (this.since) query.set("since", this.since);
    const page = await request(`${this.path}?${query}`, { signal });
    // A restored cluster has another feed, and a full page means that a live window has fallen behind.
    const isOther = after !== undefined && page.origin !== this.origin;
    if (isOther || (!this.since && page.items.length === pageSize)) return this.reset();
    const items = [...this.items, ...page.items.filter(this.keeps)];
    this.items = this.since ? items.slice(0, pageSize) : items.slice(-pageSize);
    this.last = (this.isFull ? this.items : page.items).slice(-1)[0] || last;
    const cursor = page.flows ? page.cursor : undefined;
    const isBehind = page.items.length === pageSize || cursor - (after === undefined ? -1 : after) >= scanLimit;
    Object.assign(this, { origin: page.origin, isLoaded: true, cursor, isBehind });
  }

  /** @param {AbortSignal} signal */
  async loadNewest(signal) {
    const first = await read(this.path, { order: "desc", limit: String(pageSize) }, signal);
    const { items, origin } = first;
    const cursors = [first.flows ? first.cursor : 0];
    const hasOlder = () => cursors[0] > 0 && items.length < pageSize;
    while (cursors.length < maxScans && hasOlder()) {
      const position = { before: String(cursors[0]), limit: String(pageSize - items.length) };
      const page = await read(this.path, { order: "desc", ...position }, signal);
      items.push(...page.items);
      cursors.unshift(page.cursor);
    }
    // A cursor of 0 may lie among forgotten items.
    const cursor = first.flows && !items.length && first.cursor > 0 ? first.cursor : undefined;
    Object.assign(this, { last: items[0], cursor, isCutShort: hasOlder() });
    Object.assign(this, { items: items.reverse().filter(this.keeps), origin, isLoaded: true });
  }

  reset() {
    Object.assign(this, { items: [], last: undefined, cursor: undefined, isLoaded: false });
  }
}

// A stream of outcomes or alerts, live or from a chosen time.
import { keepInAddress } from "./address.js";
import { statusOf } from "./api.js";
import { html, show } from "./dom.js";
import { capitalized, clock, count, day, dayAndClock } from "./format.js";
import { attemptLink, empty, keepUpdated, notice, table } from "./widgets.js";
import { FeedWindow } from "./window.js";

/** @typedef {import("./api.js").FeedItem} FeedItem */

/**
 * Adds the choices that a filter lacks.
 * @param {HTMLSelectElement} select
 * @param {Set<string>} values
 * @param {(value: string) => string} label
 */
function offer(select, values, label) {
  for (const option of select.options) values.delete(option.value);
  for (const value of values) select.append(html("option", { value }, label(value)));
}

/**
 * @param {FeedItem} item
 * @param {string} field
 * @returns {string}
 */
function valueOf(item, field) {
  return String(/** @type {Record<string, unknown>} */ (item)[field] || "");
}

/**
 * @param {Record<string, string>} linked an empty value selects the items that have none
 * @returns {HTMLElement}
 */
function selection(linked) {
  const parts = Object.entries(linked).map(([name, value]) => {
    if (name === "until") return `before ${dayAndClock(value)}`;
    return value ? `${name} ${value}` : `without a ${name}`;
  });
  return html("p", {}, `Only ${parts.join(", ")}. `, html("a", { href: "#/outcomes" }, "Show all"));
}

/**
 * @template {FeedItem} Item
 * @param {HTMLElement} view
 * @param {AbortSignal} signal
 * @param {import("./streams.js").Stream<Item>} stream
 * @param {string} query the values of the controls; a summary's link adds `region`, `carrier`, `country` and `until`
 */
export function showFeed(view, signal, stream, query = "") {
  const plural = `${stream.noun}s`;
  const asked = new URLSearchParams(query);
  /** @type {Record<string, string>} */
  const linked = {};
  for (const name of ["region", "carrier", "country", "until"]) {
    if (asked.has(name)) linked[name] = asked.get(name) || "";
  }
  const filters = stream.filters.map((filter) => {
    const change = () => (filter.isLocal ? refresh() : restart(feed.since));
    const select = html("select", { change }, html("option", { value: "" }, "all"));
    const value = asked.get(filter.field) || "";
    // No loaded item may have the value yet.
    offer(select, new Set([...filter.choices, value]), filter.label);
    select.value = value;
    return { ...filter, select };
  });
  const chosen = () => filters.filter(({ select }) => select.value);
  let feed = openWindow(asked.get("since") || "");
  /** @type {Item[] | null} what is shown while paused */
  let frozen = null;
  let pending = new AbortController();
  signal.addEventListener("abort", () => pending.abort());

  const content = html("div");
  const first = new Date(feed.since);
  /** @type {HTMLInputElement} */
  const since = html("input", {
    type: "datetime-local",
    value: (new Date(first.getTime() - first.getTimezoneOffset() * 60000).toJSON() || "").slice(0, 19),
    step: 1,
    max: "9999-12-31T23:59:59",
    change: () => restart(since.value && new Date(Math.max(0, new Date(since.value).getTime())).toISOString()),
  });
  const pause = html("button", { click: () => setPaused(!frozen) }, "Pause");

  /**
   * @param {string} start
   * @returns {FeedWindow<Item>}
   */
  function openWindow(start) {
    const only = { ...linked };
    for (const { field, select, isLocal } of chosen()) if (!isLocal) only[field] = select.value;
    return new FeedWindow(stream, start, only);
  }

  function refresh() {
    const values = Object.fromEntries(chosen().map(({ field, select }) => [field, select.value]));
    keepInAddress({ since: feed.since || undefined, ...linked, ...values });
    draw();
  }

  /** @param {boolean} isPaused */
  function setPaused(isPaused) {
    frozen = isPaused ? feed.items : null;
    pause.textContent = isPaused ? "Resume" : "Pause";
    draw();
  }

  /** @param {string} start */
  function restart(start) {
    feed = openWindow(start);
    pending.abort();
    setPaused(false);
    refresh();
  }

  function showLater() {
    const { items, cursor, origin } = feed;
    restart(feed.since);
    Object.assign(feed, { items: items.slice(-1), cursor, origin });
  }

  function draw() {
    if (!feed.isLoaded && !frozen) return show(content, empty("Loading…"));
    const items = frozen || feed.items;
    for (const { field, select, label } of filters) {
      offer(select, new Set(items.map((item) => valueOf(item, field))), label);
    }
    const local = chosen().filter(({ isLocal }) => isLocal);
    const matching = items.filter((item) => local.every(({ field, select }) => valueOf(item, field) === select.value));
    const today = day(Date.now());
    const rows = (feed.since ? matching : [...matching].reverse()).map((item) => {
      const time = stream.time(item);
      const when = day(time) === today ? clock(time) : `${day(time)}, ${clock(time)}`;
      return [attemptLink(item.attempt, item.sequence), stream.badges(item), item.flow, when];
    });
    const headings = ["Attempt", stream.kindHeading, "Flow", stream.timeHeading];
    const mode = frozen ? "Paused" : feed.isFull || feed.isOver ? "History" : feed.isBehind ? "Searching" : "Live";
    const number = count(items.length, stream.noun);
    const scope = feed.since ? `the first ${number} from that time` : `the newest ${number}`;
    const share = matching.length < items.length ? `${matching.length} of ` : "";
    const extent = feed.isOver && feed.since ? `${number}, up to the end of the period` : scope;
    const isFiltered = Object.keys(feed.only).length > 0;
    const none = feed.isCutShort ? "lately. Choose an earlier start." : isFiltered ? "yet." : `yet. ${stream.hint}`;
    const nothing = `No ${isFiltered ? "matching " : ""}${plural} ${feed.since ? "since that time." : none}`;
    show(
      content,
      html("p", { class: "muted" }, items.length ? `${mode}: ${share}${extent}.` : `${mode}.`),
      Object.keys(linked).length > 0 && selection(linked),
      rows.length
        ? [stream.summary && stream.summary(matching), html("div", { class: "card" }, table(headings, rows))]
        : mode !== "Searching" && empty(items.length ? `None of these ${plural} matches the filters.` : nothing),
      feed.isFull && html("div", { class: "actions" }, html("button", { click: showLater }, `Later ${plural}`)),
    );
  }

  view.append(
    html("h1", {}, capitalized(plural)),
    html(
      "div",
      { class: "controls" },
      filters.map(({ heading, select }) => html("label", {}, heading, select)),
      html("label", {}, "Start at", since),
      pause,
    ),
  );
  keepUpdated(view, signal, async (holder) => {
    if (frozen || feed.isFull || feed.isOver) return 200;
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
    return feed.isBehind ? 0 : 300;
  });
}

// A stream of outcomes or alerts, live or from a chosen time.
import { keepInAddress } from "./address.js";
import { statusOf } from "./api.js";
import { causeInWords } from "./causes.js";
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
 * @param {Record<string, string>} only
 * @returns {HTMLElement}
 */
function selection({ until, cause, flow }) {
  const parts = [
    cause && `the cause “${causeInWords(cause)}”`,
    flow && `flow ${flow}`,
    until && `before ${dayAndClock(until)}`,
  ];
  return html("p", {}, `Only ${parts.filter(Boolean).join(", ")}. `, html("a", { href: "#/outcomes" }, "Show all"));
}

/**
 * @template {FeedItem} Item
 * @param {HTMLElement} view
 * @param {AbortSignal} signal
 * @param {import("./streams.js").Stream<Item>} stream
 * @param {string} query `cause`, `flow` and `until` come from a link to a cause, and select what is loaded.
 *   The other parameters are the controls.
 */
export function showFeed(view, signal, stream, query = "") {
  const plural = `${stream.noun}s`;
  const asked = new URLSearchParams(query);
  /** @type {Record<string, string>} */
  const only = Object.fromEntries(["until", "cause", "flow"].map((name) => [name, asked.get(name) || ""]));
  const isSelection = Object.values(only).some(Boolean);
  let feed = new FeedWindow(stream, asked.get("since") || "", only);
  /** @type {Item[] | null} what is shown while paused */
  let frozen = null;
  let pending = new AbortController();
  signal.addEventListener("abort", () => pending.abort());

  const content = html("div");
  /**
   * @param {string} parameter
   * @param {string[]} choices
   * @param {(value: string) => string} label
   */
  function filter(parameter, choices, label) {
    const select = html("select", { change: applyFilters }, html("option", { value: "" }, "all"));
    const value = asked.get(parameter) || "";
    // No loaded item may have the value yet.
    offer(select, new Set([...choices, value]), label);
    select.value = value;
    return select;
  }
  const kind = filter("show", stream.kinds, String);
  const flow = filter("show_flow", [], String);
  const cause = filter("show_cause", [], causeInWords);
  const causeOf = stream.cause || (() => "");
  const first = new Date(feed.since);
  const since = html("input", {
    type: "datetime-local",
    value: (new Date(first.getTime() - first.getTimezoneOffset() * 60000).toJSON() || "").slice(0, 19),
    step: 1,
    max: "9999-12-31T23:59:59",
    change: () => restart(""),
  });
  const pause = html("button", { click: () => setPaused(!frozen) }, "Pause");

  function remember() {
    keepInAddress({ since: feed.since, ...only, show: kind.value, show_flow: flow.value, show_cause: cause.value });
  }

  function applyFilters() {
    remember();
    draw();
  }

  /** @param {boolean} isPaused */
  function setPaused(isPaused) {
    frozen = isPaused ? feed.items : null;
    pause.textContent = isPaused ? "Resume" : "Pause";
    draw();
  }

  /** @param {"later" | ""} where after the window's last item, or at the chosen time */
  function restart(where) {
    const start = since.value && new Date(Math.max(0, new Date(since.value).getTime())).toISOString();
    const { last, origin } = feed;
    feed = new FeedWindow(stream, start, only);
    if (where === "later") Object.assign(feed, { items: [last], last, origin });
    pending.abort();
    remember();
    setPaused(false);
  }

  function draw() {
    if (!feed.isLoaded && !frozen) return show(content, empty("Loading…"));
    const items = frozen || feed.items;
    offer(flow, new Set(items.map((item) => item.flow)), String);
    offer(cause, new Set(items.map(causeOf)), causeInWords);
    const matching = items.filter(
      (item) =>
        [stream.kind(item), ""].includes(kind.value) &&
        [item.flow, ""].includes(flow.value) &&
        [causeOf(item), ""].includes(cause.value),
    );
    const today = day(Date.now());
    const rows = (feed.since ? matching : [...matching].reverse()).map((item) => {
      const time = stream.time(item);
      const when = day(time) === today ? clock(time) : `${day(time)}, ${clock(time)}`;
      return [attemptLink(item.attempt, item.sequence), stream.badges(item), item.flow, when];
    });
    const headings = ["Attempt", stream.kindHeading, "Flow", stream.timeHeading];
    const mode = frozen ? "Paused" : feed.isFull || feed.isOver ? "History" : feed.isBehind ? "Searching" : "Live";
    const number = count(items.length, stream.noun);
    const scope = feed.since ? `first ${number} from that time` : `newest ${number}`;
    const share = matching.length < items.length ? `${matching.length} of ` : "";
    const none = feed.isCutShort ? "of your flows lately. Choose an earlier start." : `yet. ${stream.hint}`;
    const nothing = `No ${plural} ${feed.since ? "since that time." : none}`;
    show(
      content,
      html("p", { class: "muted" }, items.length ? `${mode}: ${share}the ${scope}.` : `${mode}.`),
      isSelection && selection(only),
      rows.length
        ? [stream.summary && stream.summary(matching), html("div", { class: "card" }, table(headings, rows))]
        : mode !== "Searching" && empty(items.length ? `None of these ${plural} matches the filters.` : nothing),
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
      stream.cause && !isSelection && html("label", {}, "Cause", cause),
      html("label", {}, "Flow", flow),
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

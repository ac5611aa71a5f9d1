// The parts that several views share.
import { request, session, statusOf } from "./api.js";
import { causeInWords } from "./causes.js";
import { html, show } from "./dom.js";

/** @typedef {import("./dom.js").Child} Child */

/** Milliseconds between looks at whether a hidden tab is shown again. */
const hiddenPause = 500;

/** The outcomes, each with a sign, so that colour is never the only difference. */
export const outcomeSigns = new Map([
  ["verified", "✓"],
  ["rejected", "✕"],
  ["fraud", "!"],
  ["abandoned", "↩"],
  ["unreachable", "∅"],
  ["expired", "◷"],
  ["cancelled", "–"],
]);

/**
 * Lists and charts keep fraud apart from other rejections.
 * @param {import("./api.js").Outcome} outcome
 * @returns {string}
 */
export function outcomeName({ state, reason }) {
  return reason === "fraud" ? reason : state;
}

/**
 * @param {string} state
 * @returns {HTMLElement}
 */
export function badge(state) {
  const sign = html("span", { "aria-hidden": "true" }, `${outcomeSigns.get(state) || "…"} `);
  return html("span", { class: `badge ${state}` }, sign, state);
}

/**
 * @param {string} state
 * @param {import("./api.js").Grounds} grounds
 * @returns {HTMLElement}
 */
export function stateBadges(state, { reason, cause = reason, after_restore: isAfterRestore }) {
  return html(
    "span",
    { class: "badges" },
    badge(state),
    reason === "fraud" && html("span", { class: "badge fraud" }, "fraud"),
    isAfterRestore && html("span", { class: "badge warn" }, "after restore"),
    cause && cause !== "fraud" && cause !== state && html("small", {}, causeInWords(cause)),
  );
}

/**
 * @param {import("./api.js").Attempt} attempt
 * @returns {HTMLElement}
 */
export function attemptBadges({ state, outcome, fraud_reported_at: reported, disputes }) {
  const badges = stateBadges(state, reported ? { ...outcome, reason: "fraud" } : outcome || {});
  if (disputes) badges.append(html("span", { class: "badge warn" }, "disputed"));
  return badges;
}

/**
 * @param {string} subject
 * @returns {HTMLElement}
 */
export function subjectLink(subject) {
  return html("a", { href: `#/subjects/${encodeURIComponent(subject)}` }, html("bdi", {}, subject));
}

/**
 * @param {string} attempt
 * @param {string | number} [row] tells the links apart where a list has an attempt twice
 * @returns {HTMLElement}
 */
export function attemptLink(attempt, row = attempt) {
  return html("a", { class: "id", href: `#/attempts/${attempt}`, "data-key": `attempt ${row}` }, attempt);
}

/**
 * @param {"good" | "note" | "warn" | "bad"} tone
 * @param {Child[]} children
 * @returns {HTMLElement}
 */
export function notice(tone, ...children) {
  return html("div", { class: `notice ${tone}`, role: tone === "bad" ? "alert" : "status" }, children);
}

/**
 * @param {unknown} error
 * @returns {string}
 */
export function messageOf(error) {
  return error instanceof Error ? error.message : String(error);
}

/**
 * @param {unknown} error
 * @returns {HTMLElement}
 */
export function failure(error) {
  return notice("bad", messageOf(error));
}

/**
 * @param {Child[]} children
 * @returns {HTMLElement}
 */
export function empty(...children) {
  return html("p", { class: "empty" }, children);
}

/**
 * A list of labelled values; absent ones are left out.
 * @param {[string, Child][]} pairs
 * @returns {HTMLElement}
 */
export function facts(pairs) {
  const given = pairs.filter(([, value]) => value || value === 0);
  return html(
    "dl",
    { class: "facts" },
    given.map(([label, value]) => html("div", {}, html("dt", {}, label), html("dd", {}, value))),
  );
}

/**
 * @param {string[]} headings
 * @param {Child[][]} rows
 * @returns {HTMLElement}
 */
export function table(headings, rows) {
  return html(
    "table",
    {},
    html(
      "thead",
      {},
      html(
        "tr",
        {},
        headings.map((heading) => html("th", { scope: "col" }, heading)),
      ),
    ),
    html(
      "tbody",
      {},
      rows.map((row) =>
        html(
          "tr",
          {},
          row.map((cell) => html("td", {}, cell)),
        ),
      ),
    ),
  );
}

/**
 * @param {number} milliseconds
 * @returns {Promise<void>}
 */
export function sleep(milliseconds) {
  return new Promise((resolve) => setTimeout(resolve, milliseconds));
}

/**
 * Runs a step again and again until the view is left, but not while the tab is hidden.
 * @param {AbortSignal} signal
 * @param {() => Promise<number>} step returns the milliseconds until the next one
 */
export async function repeat(signal, step) {
  while (!signal.aborted) {
    await sleep(await step());
    while (document.hidden && !signal.aborted) await sleep(hiddenPause);
  }
}

/**
 * Fills a view again and again until it is left. After an error the last content stays, below the error.
 * @param {HTMLElement} view
 * @param {AbortSignal} signal
 * @param {(content: HTMLElement) => Promise<number>} update returns the milliseconds until the next update
 */
export function keepUpdated(view, signal, update) {
  const loading = empty("Loading…");
  const [status, content] = [html("div"), html("div", {}, loading)];
  view.append(status, content);
  repeat(signal, async () => {
    let pause = 2000;
    try {
      pause = await update(content);
      show(status);
      content.classList.remove("outdated");
    } catch (error) {
      loading.remove();
      show(status, failure(error));
      content.classList.add("outdated");
    }
    return pause;
  });
}

/**
 * @typedef {object} Action
 * @property {string} label
 * @property {string} question
 * @property {string} effect
 * @property {string} path
 * @property {object} [body]
 * @property {string} [scope] a narrower scope than `operate` that allows it too
 * @property {boolean} [isRepeatable] it is offered again after a warning
 * @property {() => void} [done] runs when the dialog closes after a success
 */

/**
 * A button that asks for confirmation, and then posts.
 * Unless the session has the action's own scope, it also asks for an operate token, which is not kept.
 * @param {Action} action
 * @param {(response: any) => string} warn gives a warning that keeps the dialog open, if any
 * @returns {HTMLElement | null} null for support staff, if it is an operator's action
 */
export function operation({ label, question, effect, path, body = {}, scope, isRepeatable, done }, warn = () => "") {
  const isAllowed = scope !== undefined && session.has(scope);
  // An operator may sign in with `read` alone, so only `unlock` tells that there is no operate token at hand.
  if (!isAllowed && session.has("unlock") && !session.has("operate")) return null;
  function ask() {
    const token = html("input", { type: "password", autocomplete: "off" });
    const heading = html("h2", {}, question);
    const explanation = html(
      "div",
      {},
      html("p", {}, effect),
      !isAllowed && html("label", {}, "Token with the scope “operate” (empty: your own)", token),
    );
    const status = html("div");
    const confirm = html("button", { class: "primary" }, label);
    // One key for each dialog: if the first click is delayed and a second one works, the first changes nothing.
    const key = `console-${crypto.getRandomValues(new Uint32Array(3)).join("-")}`;
    /** @param {Event} event */
    async function submit(event) {
      event.preventDefault();
      confirm.disabled = true;
      try {
        const warning = warn(await request(path, { token: token.value.trim(), body, key }));
        if (done) dialog.addEventListener("close", done);
        if (!warning) return dialog.close();
        show(status, notice("warn", warning));
        cancel.textContent = "Close";
        confirm.disabled = false;
        cancel.focus();
        if (isRepeatable) return;
        heading.textContent = "Done";
        explanation.remove();
        confirm.remove();
      } catch (error) {
        const refusal = `This needs a valid token with the scope “${isAllowed ? scope : "operate"}”.`;
        show(status, [401, 403].includes(statusOf(error)) ? notice("bad", refusal) : failure(error));
        confirm.disabled = false;
        (isAllowed ? confirm : token).focus();
      }
    }
    const cancel = html("button", { type: "button", click: () => dialog.close() }, "Cancel");
    /** @type {HTMLDialogElement} */
    const dialog = html(
      "dialog",
      { "aria-label": question, close: () => dialog.remove() },
      html("form", { submit }, heading, explanation, status, html("div", { class: "actions" }, cancel, confirm)),
    );
    document.body.append(dialog);
    dialog.showModal();
  }
  return html("button", { type: "button", click: ask, "data-key": `${path} ${JSON.stringify(body)} ${effect}` }, label);
}

/**
 * @param {"attempt" | "subject"} kind
 * @param {string} name
 * @returns {HTMLElement | null}
 */
export function erasure(kind, name) {
  const kept = kind === "subject" ? "Its locks end, and each of its attempts keeps" : "It keeps";
  const action = {
    label: `Erase ${kind}`,
    question: `Erase this ${kind}?`,
    effect:
      `${kept} only the ID, flow, outcome and time. This cannot be undone. ` +
      "The bytes leave the nodes’ disks later. Backups and exported evidence are not reached.",
    path: `${kind}s/${encodeURIComponent(name)}/erase`,
    isRepeatable: true,
  };
  return operation(action, ({ behind }) =>
    behind ? `Erased, but node ${behind.join(" and node ")} may still show the data. Repeat to check again.` : "",
  );
}

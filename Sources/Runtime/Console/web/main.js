// Signs in, and shows the view that the address names.
import { request, session, statusOf } from "./api.js";
import { showAttempt } from "./attempt.js";
import { showCluster } from "./cluster.js";
import { showDisputes } from "./disputes.js";
import { html, show } from "./dom.js";
import { showFeed } from "./feed.js";
import { showSearch, showSubject } from "./search.js";
import { alerts, outcomes } from "./streams.js";
import { showSummary } from "./summary.js";
import { showWebhooks } from "./webhooks.js";
import { empty, failure, notice } from "./widgets.js";

/** @typedef {(view: HTMLElement, signal: AbortSignal, name: string) => void} View */

/** @type {[string, View][]} */
const areas = [
  ["", showCluster],
  ["summary", showSummary],
  ["outcomes", (view, signal, query) => showFeed(view, signal, outcomes, query)],
  ["disputes", showDisputes],
  ["alerts", (view, signal, query) => showFeed(view, signal, alerts, query)],
  ["webhooks", showWebhooks],
  ["attempts", showAttempt],
  ["search", showSearch],
  ["subjects", showSubject],
];
const views = new Map(areas);
const header = /** @type {HTMLElement} */ (document.getElementById("top"));
const main = /** @type {HTMLElement} */ (document.getElementById("view"));
const query = html("input", {
  type: "search",
  placeholder: "Attempt ID, call ID or subject",
  "aria-label": "Search by attempt ID, call ID or subject",
  maxlength: 256,
  required: true,
});
const tabs = [
  ["#/", "Cluster"],
  ["#/summary", "Summary"],
  ["#/outcomes", "Outcomes"],
  ["#/disputes", "Disputes"],
  ["#/alerts", "Alerts"],
  ["#/webhooks", "Webhooks"],
].map(([href, label]) => html("a", { href }, label));
const tools = [
  html("nav", { "aria-label": "Views" }, tabs),
  html("form", { role: "search", submit: search }, query, html("button", {}, "Search")),
  html("button", { class: "quiet", click: () => session.end() }, "Sign out"),
];
let current = new AbortController();

/** @param {Event} event */
function search(event) {
  event.preventDefault();
  const text = query.value.trim();
  const address = `#/search/${encodeURIComponent(text)}`;
  if (location.hash === address) route();
  else if (text) location.hash = address;
}

/** @param {string} reason */
function showSignIn(reason) {
  const token = html("input", { type: "password", autocomplete: "off", required: true });
  const status = html("div", {}, reason && notice("warn", reason));
  /** @param {Event} event */
  async function submit(event) {
    event.preventDefault();
    const given = token.value.trim();
    try {
      session.noteScopes(await request("cluster", { token: given || " " }));
      session.begin(given);
      route();
      // Whoever may unlock customers, but not operate the cluster, has come to look somebody up.
      if (session.has("unlock") && !session.has("operate")) query.focus();
    } catch (error) {
      const isRefused = [401, 403].includes(statusOf(error));
      show(status, isRefused ? notice("bad", "That is not a valid token with the scope “read”.") : failure(error));
    }
  }
  const command = html("code", {}, "verdict local token read");
  main.replaceChildren(
    html(
      "form",
      { class: "card sign-in", submit },
      html("h1", {}, "Sign in"),
      html("label", {}, "Token with the scope “read”", token),
      status,
      html("button", { class: "primary" }, "Sign in"),
      html("p", { class: "muted" }, "The token stays in this tab. For a local cluster, ", command, " prints one."),
    ),
  );
  token.focus();
}

/**
 * @param {string} text
 * @returns {string}
 */
function decoded(text) {
  try {
    return decodeURIComponent(text);
  } catch (error) {
    return text;
  }
}

/** @param {string} [reason] why the user must sign in again */
function route(reason = "") {
  current.abort();
  current = new AbortController();
  for (const dialog of document.querySelectorAll("dialog")) dialog.close();
  if (!session.token()) {
    for (const tool of tools) tool.remove();
    document.title = "Sign in · Verdict";
    return showSignIn(reason);
  }
  if (!query.isConnected) header.append(...tools);
  const [, area = "", ...rest] = location.hash.split("/");
  const name = decoded(rest.join("/"));
  query.value = area === "search" ? name : "";
  for (const tab of tabs) tab.setAttribute("aria-current", tab.hash === `#/${area}` ? "page" : "false");
  // Each view has its own element, so a response that arrives after leaving it shows nowhere.
  const view = html("div");
  main.replaceChildren(view);
  const open = views.get(area);
  if (open) open(view, current.signal, name);
  else view.append(html("h1", {}, "Not found"), empty("The console has no such page."));
  // After a tab's address come filters, which make no title.
  const isTab = tabs.some((tab) => tab.hash === `#/${area}`);
  document.title = `${(!isTab && name) || (view.querySelector("h1") || view).textContent} · Verdict`;
  main.focus({ preventScroll: true });
}

addEventListener("hashchange", () => route());
addEventListener("signedout", (event) => route(/** @type {CustomEvent<string>} */ (event).detail));
route();

// The cluster as this node sees it, which needs no majority.
import { request } from "./api.js";
import { carrierSection } from "./carriers.js";
import { diagram } from "./diagram.js";
import { html, show } from "./dom.js";
import { count, day, dayAndClock, duration } from "./format.js";
import { findings, isLearner, lag, serviceFindings } from "./problems.js";
import { facts, keepUpdated, notice, operation } from "./widgets.js";

/** @typedef {import("./api.js").Cluster} Cluster */

/**
 * @param {import("./api.js").Member} member
 * @param {Cluster} cluster
 * @returns {HTMLElement}
 */
function card(member, cluster) {
  const { node, region, role, reachable, condition, intake, certificates } = member;
  const behind = lag(member, cluster);
  const expiry = (certificates || []).map((certificate) => certificate.expires_at).sort()[0];
  const canLead = cluster.leader !== null && role === "follower" && condition === "healthy";
  const state = reachable ? (condition === "healthy" ? role.replace("_", "-") : condition) : "unreachable";
  const badge = isLearner(member) && state !== "learner" ? `learner, ${state}` : state;
  const tone = condition !== "healthy" ? "rejected" : role === "leader" ? "open" : "";
  return html(
    "section",
    { class: "card node" },
    html("h3", {}, `Node ${node} · ${region} `, html("span", { class: `badge ${tone}` }, badge)),
    facts([
      ["Version", member.version || "unknown"],
      ["Lag", behind === null ? "unknown" : count(behind, "entry", "entries")],
      ["Disk", member.disk === "good" && member.slow_sync_ms ? "slow" : member.disk || "unknown"],
      ["Intake", intake ? (intake.records ? count(intake.records, "callback") : "empty") : "unknown"],
      ["Certificate until", expiry ? day(expiry) : certificates ? "no TLS" : "unknown"],
    ]),
    canLead &&
      operation({
        label: "Make leader",
        question: `Transfer leadership to node ${node} (${region})?`,
        effect: "Commits pause for a moment. Leadership may move again if another region is better placed.",
        path: "cluster/leader",
        body: { node, forward: true },
      }),
  );
}

/**
 * Facts that need no action.
 * @param {Cluster} cluster
 * @returns {HTMLElement[]}
 */
function notes({ restored, retention_delay_seconds: delay = 0 }) {
  const found = [];
  if (restored) {
    const { as_of: time, sequence, open_attempts: open, last_expires_at: expiry } = restored;
    found.push([
      `This cluster was restored or recovered from data as of ${dayAndClock(time)}.`,
      ` From feed sequence ${sequence} on, the outcomes are its own.`,
      expiry && ` ${count(open, "attempt was", "attempts were")} open then, until ${dayAndClock(expiry)} at most.`,
    ]);
  }
  // A night without running is not worth a note.
  if (delay >= 86400)
    found.push([`The date has leapt by about ${duration(delay * 1000)}, so retention waits for up to 3 h.`]);
  return found.map((sentences) => notice("note", ...sentences));
}

/**
 * @param {HTMLElement} view
 * @param {AbortSignal} signal
 */
export function showCluster(view, signal) {
  view.append(html("h1", {}, "Cluster"));
  keepUpdated(view, signal, async (content) => {
    /** @type {[Cluster, import("./api.js").Membership, {carriers: import("./api.js").Carrier[]}]} */
    const [cluster, { changing }, { carriers }] = await Promise.all([
      request("cluster", { signal, seconds: 5 }),
      request("cluster/members", { signal, seconds: 5 }),
      // A node that does not serve refuses this, and its problems matter more.
      request("carriers", { signal, seconds: 5 }).catch(() => ({ carriers: [] })),
    ]);
    // This route may wait for a majority, so the view does not wait long for it.
    /** @type {{webhooks: import("./api.js").Webhook[]}} */
    const { webhooks } = await request("webhooks", { signal, seconds: 1 }).catch(() => ({ webhooks: [] }));
    const ofNodes = findings(cluster, changing);
    const found = [...ofNodes, ...serviceFindings(carriers, webhooks)];
    const problems = found.map(({ tone, text, remedy, command }) =>
      notice(tone, html("strong", {}, text), " ", remedy, command && " ", command && html("code", {}, command)),
    );
    const leader = cluster.nodes.find((member) => member.node === cluster.leader);
    const fine =
      leader &&
      notice("good", html("strong", {}, "All nodes are healthy."), ` Node ${leader.node} (${leader.region}) leads.`);
    show(
      content,
      html("p", { class: "muted" }, `${cluster.cluster} as node ${cluster.node} sees it, in term ${cluster.term}.`),
      html("div", {}, problems, ofNodes.length ? null : fine, notes(cluster)),
      html(
        "div",
        { class: "overview" },
        html("div", { class: "card" }, diagram(cluster)),
        html(
          "div",
          {},
          cluster.nodes.map((member) => card(member, cluster)),
        ),
      ),
      carrierSection(carriers),
    );
    return 1000;
  });
}

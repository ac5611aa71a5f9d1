// What is wrong with a cluster, in words, and what to do about it.
import { count, day, duration } from "./format.js";

/** @typedef {import("./api.js").Cluster} Cluster */
/** @typedef {import("./api.js").Member} Member */
/** @typedef {{tone: "warn" | "bad", text: string, remedy: string, command?: string}} Finding */

const restart = "sudo systemctl restart verdict";
const readLog = "journalctl -u verdict -n 100";
const certificateWarningDays = 30;
const laggingEntries = 10000;
const egressReasons = { carrier_unreachable: "a carrier", receiver_unreachable: "a webhook receiver" };

/**
 * A learner replicates the log, but does not count towards a majority.
 * @param {Member} member
 * @returns {boolean}
 */
export function isLearner({ role }) {
  return role === "learner";
}

/**
 * How many committed entries a node has not applied; `null` if that is not known.
 * @param {Member} member
 * @param {Cluster} cluster
 * @returns {?number}
 */
export function lag({ reachable, applied_index: applied }, { nodes }) {
  if (!reachable || applied === null) return null;
  return Math.max(0, ...nodes.map((other) => (other.commit_index || 0) - applied));
}

/**
 * The link between two nodes is broken if either end says so.
 * @param {Cluster} cluster
 * @returns {{one: Member, other: Member, up: ?boolean, roundTrip: ?number}[]}
 */
export function pairs({ nodes, links }) {
  return nodes.flatMap((one, at) =>
    nodes.slice(at + 1).map((other) => {
      const ends = [one.node, other.node];
      const known = links.filter((link) => ends.includes(link.from) && ends.includes(link.to) && link.up !== null);
      const measured = known.find((link) => link.round_trip_ms !== null);
      const up = known.length ? known.every((link) => link.up) : null;
      return { one, other, up, roundTrip: measured ? measured.round_trip_ms : null };
    }),
  );
}

/**
 * Whether any node is known to hear from it.
 * @param {Member} member
 * @param {Cluster} cluster
 * @returns {boolean}
 */
function isHeard(member, cluster) {
  return member.reachable || pairs(cluster).some(({ one, other, up }) => up && [one, other].includes(member));
}

/**
 * @param {Member} member
 * @returns {string}
 */
function name({ node, region }) {
  return `${node} (${region})`;
}

/**
 * @param {Member} member
 * @param {Finding[]} found
 * @returns {Finding[]} each beginning with the node's name
 */
function named(member, found) {
  return found.map((each) => ({ ...each, text: `Node ${name(member)} ${each.text}` }));
}

/**
 * @param {Member} member
 * @param {Cluster} cluster
 * @returns {Finding[]}
 */
function conditionOf(member, cluster) {
  const { node, condition, refused, reachable } = member;
  // An excluded node says of each peer what its own line says.
  const isEcho = cluster.nodes.some(
    (own) => own.node === cluster.node && own.node !== node && own.condition === "excluded",
  );
  // The server's text has the remedy for its cause.
  if (refused && !isEcho) return [{ tone: "bad", text: "is not admitted:", remedy: refused }];
  /** @type {Record<string, Finding>} */
  const conditions = {
    forming: {
      tone: "warn",
      text: "waits for the other nodes of its new cluster.",
      remedy: "Start each with",
      command: restart,
    },
    excluded: { tone: "bad", text: "is not admitted.", remedy: "For the reason, run", command: "verdict status" },
    repairing: {
      tone: "warn",
      text: "is repairing its log, and does not vote.",
      remedy: "Wait, and stop no other node.",
    },
    rebuilding: { tone: "warn", text: "is rebuilding its state.", remedy: "Wait, and start any stopped nodes." },
    damaged: {
      tone: "bad",
      text: "cannot read part of its state.",
      remedy: "Start any stopped nodes, so that it can repair itself.",
    },
    quarantined: {
      tone: "bad",
      text: "has diverged, and serves no requests.",
      remedy: "Run",
      command: `verdict rebuild ${node}`,
    },
  };
  if (isLearner(member)) {
    conditions.forming = { tone: "warn", text: "waits to be added.", remedy: "Run", command: "verdict member add" };
    conditions.repairing = { tone: "warn", text: "is a learner, and is catching up.", remedy: "Wait." };
  }
  return reachable && condition in conditions ? [conditions[condition]] : [];
}

/**
 * @param {Member} member
 * @param {Cluster} cluster
 * @returns {Finding[]} each without the node's name
 */
function findingsOf(member, cluster) {
  const { node, disk, intake, clock_correction_ms: skew, log_missing_entries: missing } = member;
  const found = conditionOf(member, cluster);
  /** @type {(tone: "warn" | "bad", text: string, remedy: string, command?: string) => number} */
  const add = (tone, text, remedy, command) => found.push({ tone, text, remedy, command });
  if (!found.length && !isHeard(member, cluster)) {
    const [remedy, start] = member.http.includes("//127.0.0.1:")
      ? ["If it is stopped, run this with the cluster's directory as DIR:", `cluster/start ${node} --data DIR`]
      : ["Check its host and the network. If it is stopped, start it there with", restart];
    add(isLearner(member) ? "warn" : "bad", "cannot be reached.", remedy, start);
  }
  if (disk === "stalled")
    add("bad", "has a stalled disk.", "It resumes by itself. Look for the cause with", "sudo dmesg | tail");
  if (disk === "reserve" || disk === "full")
    add("bad", "is out of disk space.", "Free some; see", "df -h /var/lib/verdict");
  if (member.slow_sync_ms) {
    const text = `has a slow disk: a sync takes ${duration(member.slow_sync_ms)}.`;
    add("warn", text, "Check whether its volume is throttled, with", "iostat -x 1");
  }
  // A service that the leader cannot reach either is probably down, which is no fault of a node.
  const leader = cluster.nodes.find((other) => other.node === cluster.leader) || member;
  for (const [reason, service] of Object.entries(egressReasons)) {
    if (!(member.avoids_leading || []).includes(reason) || (leader.avoids_leading || []).includes(reason)) continue;
    add("warn", `cannot reach ${service}, so it avoids leading.`, "Check its egress, and on its host read", readLog);
  }
  const behind = lag(member, cluster) || 0;
  if (behind > laggingEntries)
    add("warn", `is ${count(behind, "entry", "entries")} behind.`, "If that grows, read", readLog);
  else if (member.caught_up === false && cluster.leader !== null && member.condition === "healthy")
    add("warn", "is behind, and is not ready until it has caught up.", "Wait, and stop no other node.");
  if (intake && intake.oldest_seconds >= 5) {
    const text = `has queued ${count(intake.records, "callback")} for up to ${duration(intake.oldest_seconds * 1000)}.`;
    add("warn", text, "They are committed once it reaches a majority. Until then, keep its disk.");
  }
  if (skew) add("warn", `has a clock that is ${duration(Math.abs(skew))} off.`, "Check it with", "timedatectl");
  if (node === cluster.node && cluster.refused_reload) {
    const remedy = "Correct the files, and reload again. For the details, read";
    add("warn", `refused its last reload: ${cluster.refused_reload}.`, remedy, readLog);
  }
  if (missing) add("warn", `lacks ${count(missing, "log entry", "log entries")}.`, "Start any stopped nodes.");
  for (const { use, expires_at: end } of member.certificates || []) {
    const days = (Date.parse(end) - Date.now()) / 86400000;
    if (days > certificateWarningDays) continue;
    const kind = use === "http" ? "an HTTPS" : use === "ca" ? "a CA" : "a peer";
    const text = `has ${kind} certificate that ${days < 0 ? "expired" : "expires"} on ${day(end)}.`;
    const command = use === "ca" ? `ca --dir NEW --cluster ${cluster.cluster}` : `issue --dir DIR --node ${node}`;
    add(
      days < 7 ? "bad" : "warn",
      text,
      "Install a new one and send SIGHUP. Create it with",
      `verdict certificate ${command}`,
    );
  }
  return found;
}

/**
 * @param {Cluster} cluster
 * @param {?number} changing the node of a membership change in progress
 * @returns {Finding[]} the worst first
 */
export function findings(cluster, changing) {
  const { nodes, leader, level } = cluster;
  const own = nodes.find((member) => member.node === cluster.node);
  // Until it is added, a node knows nothing of the others.
  if (own && isLearner(own) && own.condition === "forming") return named(own, conditionOf(own, cluster));
  /** @type {Finding[]} */
  const found = [];
  const voters = nodes.filter((member) => !isLearner(member));
  const reached = voters.filter((member) => member.reachable).length;
  if (reached <= voters.length / 2) {
    const counted = voters.length === nodes.length ? "nodes" : "voters";
    const itself = own && !isLearner(own) ? ", itself included" : "";
    found.push({
      tone: "bad",
      text: `This node has no majority: it reaches ${reached} of ${voters.length} ${counted}${itself}.`,
      remedy: "It decides nothing, but serves known outcomes. To see whether the others still decide, run",
      command: "verdict status",
    });
  } else if (leader === null) {
    found.push({
      tone: "bad",
      text: "There is no leader.",
      remedy: "An election takes seconds. If this stays, run",
      command: "verdict status",
    });
  }
  if (leader !== null && reached < voters.length && reached === Math.floor(voters.length / 2) + 1) {
    found.push({
      tone: "warn",
      text: "Calls are still decided, but one more failure can stop that.",
      remedy: "Stop no other node.",
    });
  }
  if (changing !== null) {
    found.push({
      tone: "warn",
      text: `A membership change of node ${changing} is in progress.`,
      remedy: "Stop no other node. To follow it, run",
      command: "verdict member list",
    });
  }
  for (const member of nodes) found.push(...named(member, findingsOf(member, cluster)));
  for (const { one, other, up } of pairs(cluster)) {
    if (up !== false || !isHeard(one, cluster) || !isHeard(other, cluster)) continue;
    const text = `The link between nodes ${name(one)} and ${name(other)} is broken.`;
    found.push({
      tone: "warn",
      text,
      remedy: "Check the firewall of the peer port, and on both hosts read",
      command: readLog,
    });
  }
  if (leader !== null && nodes.every((member) => (member.supported_level || 0) > level)) {
    found.push({
      tone: "warn",
      text: "An upgrade waits to be finished.",
      remedy: "Run",
      command: "verdict upgrade finish",
    });
  }
  return found.sort((a, b) => Number(b.tone === "bad") - Number(a.tone === "bad"));
}

/**
 * Faults of the services that the cluster calls.
 * @param {import("./api.js").Carrier[]} carriers
 * @param {import("./api.js").Webhook[]} webhooks
 * @returns {Finding[]}
 */
export function serviceFindings(carriers, webhooks) {
  /** @type {Finding[]} */
  const found = [];
  for (const carrier of carriers) {
    const { failed_dials: failed, recent_dials: recent, unreported_calls: unreported } = carrier;
    if (!failed && !unreported && !carrier.failing) continue;
    const fault = failed
      ? `${failed} of its last ${recent} dials were refused or unknown`
      : `${unreported} of its recent calls never reported`;
    found.push({
      tone: "warn",
      text: `Carrier ${carrier.name}: ${failed || unreported ? fault : "it is failing, so dials prefer any other"}.`,
      remedy: "Run",
      command: `verdict carrier test NUMBER --carrier ${carrier.name}`,
    });
  }
  for (const { name, waiting_dials: waiting = 0, wait_seconds: wait = 0 } of carriers) {
    if (wait <= 3) continue;
    found.push({
      tone: "warn",
      text: `Carrier ${name}: ${count(waiting, "dial")} waiting for up to ${wait} s.`,
      remedy: "Ask for fewer calls, or raise its calls_per_second if the account allows.",
    });
  }
  for (const webhook of webhooks.filter((each) => each.dead_letters > 0)) {
    found.push({
      tone: "warn",
      text: `Webhook ${webhook.name} has ${count(webhook.dead_letters, "dead letter")}.`,
      remedy: "Fix its receiver, then run",
      command: `verdict webhook replay ${webhook.name}`,
    });
  }
  return found;
}

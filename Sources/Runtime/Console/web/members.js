// What the cards and the diagram derive from a cluster's nodes and links.

/** @typedef {import("./api.js").Cluster} Cluster */
/** @typedef {import("./api.js").Member} Member */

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

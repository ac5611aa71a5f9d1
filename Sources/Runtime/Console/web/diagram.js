// The regions on a circle, with their links.
import { svg } from "./dom.js";
import { duration } from "./format.js";
import { isLearner, pairs } from "./members.js";

/**
 * @param {import("./api.js").Cluster} cluster
 * @returns {SVGElement}
 */
export function diagram(cluster) {
  const { nodes, leader } = cluster;
  const radius = Math.max(128, 26 * nodes.length);
  const places = nodes.map((_, at) => {
    const angle = (2 * Math.PI * at) / nodes.length;
    return { x: Math.round(radius * Math.sin(angle)), y: -Math.round(radius * Math.cos(angle)) };
  });
  const lines = pairs(cluster).map(({ one, other, up, roundTrip }) => {
    const [from, to] = [places[nodes.indexOf(one)], places[nodes.indexOf(other)]];
    // Beyond five nodes the labels would cover each other.
    const isLabelled = nodes.length <= 5 || !up || [one.node, other.node].includes(leader || 0);
    const label = up ? (roundTrip === null ? "up" : duration(roundTrip)) : up === null ? "unknown" : "✕ broken";
    return svg(
      "g",
      { class: `link ${up ? "up" : up === null ? "unknown" : "down"}` },
      svg("line", { x1: from.x, y1: from.y, x2: to.x, y2: to.y }),
      isLabelled && svg("text", { x: (from.x + to.x) / 2, y: (from.y + to.y) / 2 + 4 }, label),
    );
  });
  const boxes = nodes.map((member, at) => {
    const { node, region, reachable } = member;
    const role = !reachable ? "unreachable" : node === leader ? "leader" : isLearner(member) ? "learner" : "";
    return svg(
      "g",
      { class: `member ${role}`, transform: `translate(${places[at].x} ${places[at].y})` },
      svg("rect", { x: -60, y: -26, width: 120, height: 52, rx: 10 }),
      svg("text", { class: "region", y: -3 }, region.length > 14 ? `${region.slice(0, 13)}…` : region),
      svg("text", { y: 14 }, role === "leader" ? `★ ${node}, leader` : role ? `${node}, ${role}` : `node ${node}`),
    );
  });
  const height = Math.max(...places.map(({ y }) => y)) + radius + 60;
  const viewBox = `${-radius - 62} ${-radius - 30} ${2 * radius + 124} ${height}`;
  return svg(
    "svg",
    { class: "diagram", viewBox, role: "img", "aria-label": "The regions and their links" },
    lines,
    boxes,
  );
}

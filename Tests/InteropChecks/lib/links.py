"""Checks that peer links recover from faults of single packets. Usage: links.py [CHECK…], by default all."""

import contextlib
import re
import signal
import socket
import sys
import uuid
from functools import partial
from typing import Any

from routed_cluster import REGIONS, RoutedCluster, routed_cluster

from cluster import NODES, wait_until

SILENCE = "the peer has sent nothing for"


def decide_everywhere(cluster: RoutedCluster) -> None:
    attempts = [f"va_{uuid.uuid4().hex}" for _ in NODES]
    # The padding fills a packet.
    cluster.open(attempts, padding=2000)
    for node, attempt in zip(NODES, attempts, strict=True):
        wait_until(f"node {node} decides", partial(cluster.decide, node, attempt))


def own_report(cluster: RoutedCluster, node: int) -> Any:
    return next(report for report in cluster.view(node)["nodes"] if report["node"] == node)


def lost_links(cluster: RoutedCluster) -> set[str]:
    logs = "".join((cluster.directory / f"node-{node}.log").read_text() for node in NODES)
    return {line for line in logs.splitlines() if "link down" in line}


def large_packets(cluster: RoutedCluster) -> None:
    cluster.network.drop_large_packets()
    decide_everywhere(cluster)
    # A restart needs new TLS handshakes in both directions.
    cluster.stop(3, signal.SIGKILL)
    cluster.start(3)
    decide_everywhere(cluster)


def dropped_connections(cluster: RoutedCluster) -> None:
    cluster.network.drop_existing_connections()
    decide_everywhere(cluster)
    # The kernel's own timeout also ends the connections, but later.
    wait_until("a node has logged the silence", lambda: any(SILENCE in line for line in lost_links(cluster)))


def failing_resolver(cluster: RoutedCluster) -> None:
    def links_up() -> int:
        events = re.findall(r'"link (up|down)" peer=(\d)', (cluster.directory / "node-3.log").read_text())
        return sum({peer: state == "up" for state, peer in events}.values())

    wait_until("node 3 has both links", lambda: links_up() == 2)
    (cluster.etc / "hosts").write_text("")
    cluster.network.drops = lambda packet: 3 in packet.nodes
    wait_until("node 3 has lost both links", lambda: links_up() == 0)
    cluster.network.drops = lambda _: False
    decide_everywhere(cluster)


def silent_resolver(cluster: RoutedCluster) -> None:
    with contextlib.ExitStack() as resolvers:
        for node in NODES:
            with cluster.network.inside(node):
                resolvers.enter_context(socket.socket(type=socket.SOCK_DGRAM)).bind(("127.0.0.1", 53))
        failing_resolver(cluster)


def thin_link(cluster: RoutedCluster) -> None:
    cluster.stop(3, signal.SIGTERM)
    # About 3 MB, which takes 12 s at this rate.
    cluster.open([f"va_{number}" for number in range(1400)], padding=2000)
    cluster.network.bits_per_second[3] = 2e6
    cluster.lead(1)
    committed = own_report(cluster, 1)["commit_index"]
    leaders = {cluster.view(1)["term"]: 1}
    lost_before = lost_links(cluster)
    cluster.launch(3)
    seen: set[str] = set()

    def ready() -> bool:
        # The report comes last: a node that is behind then was also behind for the probes.
        readiness, routing, own = cluster.get(3, "/readyz")[0], cluster.get(3, "/routez")[0], own_report(cluster, 3)
        behind = committed - own["applied_index"]
        assert readiness != 200 or behind < 500, f"node 3 is ready, but {behind} entries behind"
        # A starting node refuses for other reasons.
        if 0 < behind < 1300 and routing == 503:
            seen.add("/routez is 503")
        if 0 < behind < 1300 and own.get("caught_up") is False:
            seen.add("caught_up is false")
        leaders.update({other["term"]: other["leader"] for other in map(cluster.view, (1, 2)) if other["leader"]})
        return readiness == routing == 200 and behind <= 0 and own.get("caught_up") is not False

    wait_until("node 3 has caught up", ready)
    assert seen == {"/routez is 503", "caught_up is false"}, f"node 3 was behind, but showed only {seen}"
    assert len(leaders) <= 2, f"the leaders by term were {leaders}"
    lost = lost_links(cluster) - lost_before
    assert not lost, f"a moving link was cut: {lost}"
    decide_everywhere(cluster)


def main() -> None:
    checks = {
        check.__name__: check
        for check in (large_packets, dropped_connections, failing_resolver, silent_resolver, thin_link)
    }
    for name in sys.argv[1:] or checks:
        print("==", name, flush=True)
        with routed_cluster(REGIONS if checks[name] is thin_link else {}) as cluster:
            cluster.start(*NODES)
            cluster.lead(1)
            checks[name](cluster)


if __name__ == "__main__":
    main()

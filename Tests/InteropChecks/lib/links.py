"""Checks that peer links recover from faults of the network. Usage: links.py [CHECK…], by default all."""

import contextlib
import re
import signal
import sys
import uuid
from functools import partial
from pathlib import Path
from typing import Any

from middleboxes import SIDECAR_PORT, name_server, silent_name_server, start_sidecars
from network import address
from routed_cluster import REGIONS, RoutedCluster, routed_cluster

from cluster import NODES, wait_until

SILENCE = "the peer has sent nothing for"


def open_for(cluster: RoutedCluster, *nodes: int) -> dict[int, str]:
    attempts = {node: f"va_{uuid.uuid4().hex}" for node in nodes}
    # The padding fills a packet.
    cluster.open(list(attempts.values()), padding=2000)
    return attempts


def decide_at(cluster: RoutedCluster, attempts: dict[int, str]) -> None:
    for node, attempt in attempts.items():
        wait_until(f"node {node} decides", partial(cluster.decide, node, attempt))


def decide_everywhere(cluster: RoutedCluster) -> None:
    decide_at(cluster, open_for(cluster, *NODES))


def decide_without_leader(cluster: RoutedCluster, ending: signal.Signals) -> None:
    attempts = open_for(cluster, 2, 3)
    cluster.lead(1)
    cluster.stop(1, ending)
    decide_at(cluster, attempts)


def links_up(cluster: RoutedCluster, node: int) -> int:
    events = re.findall(r'"link (up|down)" peer=(\d)', cluster.log(f"node-{node}"))
    return sum({peer: state == "up" for state, peer in events}.values())


def own_report(cluster: RoutedCluster, node: int) -> Any:
    return next(report for report in cluster.view(node)["nodes"] if report["node"] == node)


def lost_links(cluster: RoutedCluster) -> set[str]:
    logs = "".join(cluster.log(f"node-{node}") for node in NODES)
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
    wait_until("node 3 has both links", lambda: links_up(cluster, 3) == 2)
    cluster.set_hosts({})
    cluster.network.drops = lambda packet: 3 in packet.nodes
    wait_until("node 3 has lost both links", lambda: links_up(cluster, 3) == 0)
    cluster.network.drops = lambda _: False
    decide_everywhere(cluster)


def silent_resolver(cluster: RoutedCluster) -> None:
    with contextlib.ExitStack() as resolvers:
        for node in NODES:
            resolvers.enter_context(silent_name_server(cluster.network, node, "127.0.0.1"))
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


def sidecars(cluster: RoutedCluster) -> None:
    """A sidecar acknowledges every byte, so the node's kernel never notices the loss."""
    start_sidecars(cluster)
    cluster.start(*NODES)
    cluster.lead(1)
    wait_until("all links are up", lambda: all(links_up(cluster, node) == 2 for node in NODES))
    dialled = partial(cluster.network.dialled, port=SIDECAR_PORT)
    dropped, healthy = dialled(2, 3), dialled(3, 2)
    assert dropped, "node 2 has bypassed the sidecars"
    cluster.network.drops = lambda packet: packet.connection in dropped
    wait_until("node 2 or 3 dials again", lambda: dialled(2, 3) - dropped or dialled(3, 2) - healthy)
    decide_without_leader(cluster, signal.SIGKILL)


def earlier_cluster(cluster: RoutedCluster) -> None:
    decide_everywhere(cluster)
    for node in NODES:
        cluster.stop(node, signal.SIGKILL)
        cluster.data(node).rename(cluster.directory / f"earlier-{node}")
        cluster.data(node).mkdir(0o700)
    cluster.start(*NODES)
    cluster.lead(1)
    decide_everywhere(cluster)

    cluster.stop(3, signal.SIGKILL)
    cluster.data(3).rename(cluster.directory / "present-3")
    (cluster.directory / "earlier-3").rename(cluster.data(3))
    cluster.launch(3)
    wait_until("node 3 listens", lambda: cluster.get(3, "/readyz"))

    def dials(node: int) -> int:
        return len(cluster.network.dialled(node, 3, cluster.peer_port(3)))

    def expect_only_node_3_out() -> None:
        for node in (1, 2):
            probes = [cluster.get(node, path)[0] for path in ("/readyz", "/routez")]
            condition = own_report(cluster, node)["condition"]
            assert (condition, probes) == ("healthy", [200, 200]), f"node {node} is {condition}, and answers {probes}"
        assert cluster.get(3, "/readyz")[0] == 503, "node 3 is ready"

    before = {node: dials(node) for node in (1, 2)}

    def refused() -> bool:
        expect_only_node_3_out()
        # A second dial shows that the node has dealt with the answer to the first.
        return all(dials(node) >= count + 2 for node, count in before.items())

    wait_until("nodes 1 and 2 have each dialled node 3 twice", refused)
    decide_at(cluster, open_for(cluster, 1, 2))
    expect_only_node_3_out()


def stale_address(cluster: RoutedCluster) -> None:
    cluster.stop(3, signal.SIGTERM)
    cluster.set_hosts({1: address(1), 2: address(2), 3: cluster.network.move(3)}, at=(1, 3))
    cluster.start(3)
    decide_without_leader(cluster, signal.SIGTERM)


def dead_first_resolver(cluster: RoutedCluster) -> None:
    def expect_status(case: str, *servers: str) -> None:
        # A dead server costs twice the command's default timeout.
        lines = [*(f"nameserver {server}" for server in servers), "options timeout:2"]
        (cluster.etc[1] / "resolv.conf").write_text("\n".join(lines) + "\n")
        status = cluster.run_at(1, "status", cluster.binary, "status", "--cluster", cluster.named_cluster_file(1))
        assert status.wait(60) == 0, f"verdict status exits with {status.returncode} with {case}"

    working, dead = "127.0.0.1", "127.0.0.2"
    with name_server(cluster.network, 1, working), silent_name_server(cluster.network, 1, dead):
        expect_status("a working resolver", working)
        expect_status("a dead first resolver", dead, working)


def ipv6_names(cluster: RoutedCluster) -> None:
    """The nodes listen on 0.0.0.0. They share a namespace, because the router carries only IPv4."""
    if not Path("/proc/net/if_inet6").exists():
        print("Skipped: ipv6_names needs a kernel with IPv6.")
        return
    addresses = {node: f"2001:db8::{node}" for node in NODES}
    cluster.network.ip(1, *(f"address add {host}/128 dev peers nodad" for host in addresses.values()))
    cluster.set_hosts(addresses)
    for node in NODES:
        cluster.launch(node, at=1)
    wait_until("node 1 advises listening on [::]", lambda: "[::]" in cluster.log("node-1"))


# These get a running cluster that node 1 leads.
WITH_LEADER = (
    large_packets,
    dropped_connections,
    failing_resolver,
    silent_resolver,
    thin_link,
    earlier_cluster,
    stale_address,
    dead_first_resolver,
)
SELF_STARTING = (sidecars, ipv6_names)


def main() -> None:
    checks = {check.__name__: check for check in (*WITH_LEADER, *SELF_STARTING)}
    for name in sys.argv[1:] or checks:
        print("==", name, flush=True)
        with routed_cluster(REGIONS if checks[name] is thin_link else {}) as cluster:
            if checks[name] in WITH_LEADER:
                cluster.start(*NODES)
                cluster.lead(1)
            checks[name](cluster)


if __name__ == "__main__":
    main()

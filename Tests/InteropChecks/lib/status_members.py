"""Plays faults, and compares the members of `verdict status --json` with those in status_members.json.

With `--record`, it adds the members that VERDICT_BINARY prints to that file instead. Do so once for each release.
"""

import json
import signal
import subprocess
import sys
from collections.abc import Iterator
from pathlib import Path

from kit.carrier import BLOCKED, DECLINED, carriers

from cluster import NODES, Cluster, local_cluster, new_webhook_secret, wait_until

RELEASED = Path(__file__).with_suffix(".json")
# Every failing carrier has both counts.
COUNTS = {f".faults.failing_carriers[].{name}_dials number" for name in ("failed", "recent")}


def members(value: object, path: str = "") -> set[str]:
    """Paths with their types. Null says nothing about a type, so it counts as absent."""
    match value:
        case dict():
            return {found for name, child in value.items() for found in members(child, f"{path}.{name}")}
        case list():
            return {f"{path} array"}.union(*(members(child, f"{path}[]") for child in value))
        case None:
            return set()
    return {f"{path} " + {bool: "boolean", str: "string"}.get(type(value), "number")}


def summary(cluster: Cluster) -> dict:
    command = [cluster.binary, "status", "--json", "--cluster", cluster.directory / "cluster.json"]
    return json.loads(subprocess.run(command, capture_output=True, check=False).stdout)


def status(cluster: Cluster) -> set[str]:
    return members(summary(cluster))


def situations(cluster: Cluster) -> Iterator[tuple[str, str]]:
    """Brings each about, and yields its name and a part of a member that shows it."""

    def dial(number: str, count: int) -> None:
        for place in range(count):
            to = f"{number[:-2]}{place}{number[-1]}"
            body = {"flow": "otp", "dial": {"to": to, "carrier": "trial"}}
            assert cluster.request(1, "PUT", f"/v1/attempts/a{to[1:]}", body, "ingest")[0] == 201

    def restart() -> None:
        for node in NODES:
            cluster.stop(node, signal.SIGKILL)
        cluster.start(*NODES)

    cluster.start(*NODES)
    yield "healthy", ".leader"
    dial(DECLINED, 3)
    yield "carrier with an open breaker", "_carriers[]"
    yield "dead letters", "failing_webhooks[]"
    restart()
    dial(BLOCKED, 3)
    yield "carrier that refuses many dials", "failed_dials"
    # A follower probes the receiver only while a peer reports its failure, and the last node is soon alone.
    wait_until(
        "no node reaches the receiver",
        lambda: all(node.get("avoids_leading") for node in summary(cluster)["nodes"]),
    )
    assert cluster.request(1, "POST", "/v1/webhooks/crm/pause", role="operate")[0] == 200
    yield "paused webhook", "paused_webhooks[]"
    cluster.stop(3, signal.SIGKILL)
    yield "node down", ".leader"
    cluster.stop(2, signal.SIGKILL)
    wait_until("node 1 has no majority", lambda: cluster.get(1, "/readyz")[0] == 503)
    yield "no majority", ".nodes"


def compare(cluster: Cluster, name: str, expected: set[str]) -> None:
    try:
        wait_until(name, lambda: expected <= status(cluster))
    except TimeoutError:
        sys.exit(f"{name}: status lacks {sorted(expected - status(cluster))}")
    print(f"{name}: all {len(expected)} released members")


def main() -> None:
    released: dict[str, list[str]] = json.loads(RELEASED.read_text())
    with local_cluster() as cluster:
        # Nothing listens at the receiver's port.
        webhook = f"crm: {{url: 'http://127.0.0.1:{cluster.port}/', retry_schedule: []}}"
        cluster.configure({"flows: {": f"webhooks: {{{webhook}}}, flows: {{"})
        cluster.set_webhook_secrets({"crm": [new_webhook_secret()]})
        with carriers(cluster):
            for name, sign in situations(cluster):
                wait_until(name, lambda sign=sign: any(sign in member for member in status(cluster)))
                expected = set(released.get(name, []))
                if "--record" in sys.argv:
                    lasting = set.intersection(*(status(cluster) for _ in range(20)))
                    released[name] = sorted(expected | lasting)
                    RELEASED.write_text(json.dumps(released, indent=1) + "\n")
                else:
                    compare(cluster, name, expected | (COUNTS if name.startswith("carrier") else set()))


if __name__ == "__main__":
    main()

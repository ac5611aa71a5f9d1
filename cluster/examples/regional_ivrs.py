#!/usr/bin/env python3
"""Plays regional IVRs and a backend against a local cluster, and checks that each verification is booked once.

It goes on while a command runs, such as: cluster/examples/regional_ivrs.py cluster/chaos --local --seconds 30
"""

import argparse
import json
import random
import subprocess
import sys
import time
import uuid
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from typing import Any

from verdict_client import Verdict

parser = argparse.ArgumentParser(description=__doc__)
parser.add_argument("--cluster", type=Path, default=".verdict/cluster.json", help="the cluster file")
parser.add_argument("--book-reported", action="store_true", help="make the mistake that the check must find")
parser.add_argument("command", nargs=argparse.REMAINDER, help="verifications go on until it ends")
options = parser.parse_args()
if not options.command or not options.cluster.is_file():
    parser.error(f"this needs a command, and a cluster file at {options.cluster}; cluster/up writes one")

cluster = json.loads(options.cluster.read_text())
nodes = [node["http"] for node in cluster["nodes"]]
# Each request is repeated for so many seconds, which outlasts a lost majority.
PATIENCE = 120
# The backend's database. Booking the same outcome again changes nothing.
ledger: set[tuple[str, str]] = set()


def send(region: int, method: str, path: str, body: object, key: str = "") -> Any:
    """Asks the region's own node first, and then the others in turn."""
    client = Verdict(nodes[region:] + nodes[:region], cluster["tokens"]["ingest"])
    return client.send(method, path, body, key=key, within=PATIENCE)


def report(attempt: str, region: int, outcome: str) -> None:
    """A region's IVR reports what it has seen, and the backend books the result."""
    body = {"event": "outcome", "outcome": outcome}
    response = send(region, "POST", f"/v1/attempts/{attempt}/callbacks", body, key=f"ivr-{region}")
    # Another region may have reported first, so only the response tells the outcome.
    ledger.add((attempt, outcome if options.book_reported else response["state"]))


def verify(attempt: str) -> None:
    """The session reaches up to two regions at once. They may disagree, and each report is delivered twice."""
    regions = random.sample(range(len(nodes)), min(2, len(nodes)))
    send(regions[0], "PUT", f"/v1/attempts/{attempt}", {"flow": "app"})
    reports = [(region, random.choice(["verified", "rejected"])) for region in regions]
    with ThreadPoolExecutor() as ivrs:
        for delivery in [ivrs.submit(report, attempt, *each) for each in reports * 2]:
            delivery.result()


def read_feed() -> dict[str, str]:
    """Returns each attempt's outcome."""
    client = Verdict(nodes, cluster["tokens"]["read"])
    outcomes: dict[str, str] = {}
    after = ""
    while (page := client.send("GET", f"/v1/feed?limit=1000{after}", within=PATIENCE))["items"]:
        outcomes |= {item["attempt"]: item["state"] for item in page["items"]}
        after = f"&after={page['cursor']}"
    return outcomes


def main() -> int:
    verifications = {}
    with subprocess.Popen(options.command) as command, ThreadPoolExecutor(200) as callers:
        while command.poll() is None:
            attempt = f"ivr-{uuid.uuid4().hex}"
            verifications[attempt] = callers.submit(verify, attempt)
            time.sleep(0.1)
    for verification in verifications.values():
        verification.result()

    outcomes = read_feed()
    booked: dict[str, list[str]] = {attempt: [] for attempt in verifications}
    for attempt, state in sorted(ledger):
        booked[attempt].append(state)
    wrong = [attempt for attempt, states in booked.items() if states != [outcomes.get(attempt)]]
    if wrong:
        print(f"{wrong[0]} is {outcomes.get(wrong[0])}, but was booked as {' and '.join(booked[wrong[0]])}.")
    print(f"{len(booked) - len(wrong)} of {len(booked)} verifications were booked once, with their outcome.")
    return 1 if wrong else command.returncode


if __name__ == "__main__":
    sys.exit(main())

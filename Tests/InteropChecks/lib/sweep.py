"""Gives a real node costly text in every place that it reads, and fails if one input causes too much work.

Swift normalizes a string to compare or hash it, so text can cost far more than its length suggests.
"""

import itertools
import os
import tempfile
from collections.abc import Callable, Iterator
from functools import partial
from pathlib import Path

import sweep_platforms
import sweep_routes
from sweep_meters import BlockMeter, TimeMeter
from sweep_node import Node, Request
from sweep_services import Services, responses
from sweep_texts import MORE_TEXTS, TEXTS, Text

SHOWN = 10


def send(node: Node, request: Request) -> None:
    status, body = node.send(request)
    assert status != 500, body[:300]


def inputs(node: Node, services: Services, texts: dict[str, Text]) -> Iterator[tuple[str, Callable[[], None]]]:
    # The routes come last, since one of them pauses the webhook.
    yield from responses(node, services, texts)
    for name, request in itertools.chain(sweep_platforms.requests(node, texts), sweep_routes.requests(node, texts)):
        yield name, partial(send, node, request)


def main() -> None:
    is_timed = os.environ.get("TIMED") == "1"
    texts = TEXTS | MORE_TEXTS if is_timed else TEXTS
    costs: list[tuple[float, str]] = []
    with tempfile.TemporaryDirectory(prefix="verdict-sweep-") as directory, Services() as services:
        node = Node(Path(directory), services.origin)
        meter = TimeMeter() if is_timed else BlockMeter(node.directory)
        with node.running(meter.wrapper) as pid:
            for name, action in inputs(node, services, texts):
                before = meter.read(pid)
                try:
                    action()
                except Exception as error:
                    raise AssertionError(f"the sweep failed at {name}") from error
                cost = meter.read(pid) - before
                assert cost <= meter.limit, f"{name} cost {cost} {meter.unit}; the limit is {meter.limit}"
                costs.append((cost, name))
                if len(costs) % 500 == 0:
                    print(f"{len(costs)} inputs, now {name}", flush=True)
    print(f"The costliest of {len(costs)} inputs, in {meter.unit}:")
    for cost, name in sorted(costs, reverse=True)[:SHOWN]:
        print(f"{cost:8.1f}  {name}")


if __name__ == "__main__":
    main()

"""Checks a real cluster's evidence files, checkpoints and consistency proofs with tlog.py."""

import base64
import functools
import http.client
import itertools
import json
import subprocess
import threading
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import tlog

from cluster import NODES, Cluster, local_cluster, wait_until

# Around the ends of the feed's pages, which have 256 items.
SIZES = (1, 2, 255, 256, 257, 512, 700, 800)
DIGITS_EVENT = 4
FIXTURES = Path("Tests/EndToEnd/ClusterTests/Fixtures")


def is_refused(check: Callable[..., object], *arguments: object) -> bool:
    try:
        check(*arguments)
    except ValueError:
        return True
    return False


def check_signatures(file: bytes, keys: tlog.Keys) -> None:
    lines = file.splitlines(keepends=True)
    first = next(at for at, line in enumerate(lines) if b"/node-" in line)
    # A third cosignature could be changed into that of an unknown key, so this file has none to spare.
    minority, majority = (b"".join(lines[: first + count]) for count in (1, 2))
    outcome = tlog.verify(majority, keys)
    for at in range(len(majority)):
        assert is_refused(tlog.verify, majority[:at] + bytes([majority[at] ^ 1]) + majority[at + 1 :], keys), at

    def line(name: str, signature: bytes) -> bytes:
        return f"— {name} {base64.b64encode(signature).decode()}\n".encode()

    _, name, encoded = lines[first].decode().split()
    signature = tlog.decode(encoded)
    assert is_refused(tlog.verify, minority, keys)
    # A witness, another key under a known name, and a repeat: none counts, and none does harm.
    for extra in (line("witness.example/zoë", signature), line(name, bytes(len(signature))), lines[first]):
        assert tlog.verify(majority + extra, keys) == outcome
        assert is_refused(tlog.verify, minority + extra, keys)
    assert is_refused(tlog.verify, majority + line(name, signature[:-1] + bytes([signature[-1] ^ 1])), keys)


def check_recorded(level: int) -> None:
    keys = tlog.parse_keys((FIXTURES / f"level-{level}-keys.txt").read_text())
    timeline = tlog.verify((FIXTURES / f"level-{level}-evidence.txt").read_bytes(), keys).timeline
    assert timeline and list(timeline.variables) == ["amount", "payee"], timeline
    assert (timeline.wording is None) == (level == 2), timeline


def check(cluster: Cluster) -> None:
    # A handshake for each request would take most of the time.
    @functools.cache
    def connect(node: int, _thread: int) -> http.client.HTTPSConnection:
        return http.client.HTTPSConnection("127.0.0.1", cluster.port + node, context=cluster.tls)

    def api(number: int, path: str, body: object = None) -> bytes:
        method, role = ("POST", "ingest") if body else ("GET", "read")
        headers = {"Authorization": f"Bearer {cluster.file['tokens'][role]}"}

        def send() -> bytes:
            connection = connect(NODES[number % 3], threading.get_ident())
            connection.request(method, f"/v1/{path}", json.dumps(body) if body else None, headers)
            response = connection.getresponse()
            text = response.read()
            assert response.status in (200, 201, 503), (path, response.status, text)
            return text if response.status != 503 else b""

        return bytes(wait_until(f"{path} is answered", send))

    def decide(number: int) -> None:
        path, call = f"attempts/va_{number}", f"CA{number}"
        opening = {"subject": f"Zoë {number}", "variables": {"to": "Ann", "basket": "5 €"}}
        api(number, path, {"flow": "login", "challenge": {"digits": "482913", "max_tries": 1}, **opening})
        digits = "482913" if number % 2 else "000000"
        api(number + 1, f"{path}/callbacks", {"event": "digits", "call": call, "sequence": 300, "digits": digits})

    checkpoints: list[tlog.Checkpoint] = []
    keys = tlog.parse_keys(api(0, "checkpoint/keys").decode())
    with ThreadPoolExecutor(8) as pool:
        for start, size in itertools.pairwise((0, *SIZES)):
            list(pool.map(decide, range(start, size)))
            checkpoints.append(tlog.verify_checkpoint(api(size, "checkpoint").decode(), keys))
            assert checkpoints[-1].size == size

    for old, new in itertools.combinations_with_replacement(checkpoints, 2):
        response = json.loads(api(old.size, f"checkpoint/consistency?from={old.size}&to={new.size}"))
        proof = [tlog.decode(item) for item in response["proof"]]
        tlog.verify_consistency(old, new, proof)
        assert is_refused(tlog.verify_consistency, old._replace(root=bytes(32)), new, proof)

    items = json.loads(api(0, "feed?limit=1000"))["items"]
    for item in items[::37] + [items[size - 1] for size in SIZES]:
        number = int(item["attempt"].removeprefix("va_"))
        # A callback after the decision is no part of the evidence.
        api(number, f"attempts/va_{number}/callbacks", {"event": "ended", "call": f"CA{number}"})
        file = api(number, f"attempts/va_{number}/evidence")
        state, call = ("verified", f"CA{number}") if number % 2 else ("rejected", None)
        deciding = tlog.Callback(item["index"], DIGITS_EVENT, f"CA{number}")
        wording = tlog.Wording("login", "en-US", "Please enter your code.", [], [])
        timeline = tlog.Timeline(f"Zoë {number}", {"basket": "5 €", "to": "Ann"}, call, [deciding], wording)
        assert tlog.verify(file, keys) == (item["sequence"], item["index"], state, item["attempt"], timeline)

    check_signatures(file, keys)

    variables = {"amount": "5 €", "payee": "Zoë"}
    api(0, "attempts/va_paid", {"flow": "payment", "language": "de-DE", "variables": variables})
    command = [cluster.binary, "call", "--cluster", cluster.directory / "cluster.json"]
    subprocess.run([*command, "--attempt", "va_paid", "--keys", "1"], check=True)
    paid = tlog.verify(api(0, "attempts/va_paid/evidence"), keys).timeline
    prompt = "Guten Tag, bitte prüfen Sie eine Zahlung. Sie zahlen 5 Euro an Zoë. "
    prompt += "Drücken Sie 1, um zuzustimmen, oder 9, um Betrug zu melden."
    assert paid and paid.variables == variables, paid
    assert paid.wording == ("payment", "de-DE", prompt, ["amount", "payee"], [paid.verified_call]), paid
    print(f"Checked {len(items)} outcomes' tree, every changed byte of a file, and a payment's wording.")


if __name__ == "__main__":
    for level in (2, 3, 4):
        check_recorded(level)
    with local_cluster() as local:
        local.start(*NODES)
        check(local)

"""Three nodes whose clocks are far ahead keep every timeline, and then pass a call to the example backend.

Usage: wrong_clocks.py SECONDS…, the length of each incident
"""

import json
import re
import struct
import subprocess
import sys
import time

from example_backend import PAYMENT, VERDICT, new_trial, send, start

from cluster import NODES, new_webhook_secret, substitute, wait_until

DAY = 86_400


def set_clocks(trial, seconds):
    with (trial.directory / "faults").open("r+b") as page:
        page.write(struct.pack("q", seconds * 1000))


def start_nodes(trial):
    """Only the nodes get the library that moves clocks."""
    library, page = trial.directory / "faults.so", trial.directory / "faults"
    subprocess.run(["clang", "-shared", "-fPIC", "-o", library, "cluster/faults.c"], check=True)
    page.write_bytes(bytes(4096))
    trial.script("down")
    secrets = trial.directory / "secrets.json5"
    hook = f'webhooks: {{bank: {{secrets: ["{new_webhook_secret()}"]}}}}, digest_key:'
    secrets.write_text(substitute(secrets.read_text(), {"digest_key:": hook}))
    for node in NODES:
        path = trial.directory / f"node-{node}.json5"
        hook = f'webhooks: {{bank: {{url: "http://127.0.0.1:{trial.backend}/none"}}}}, allowed_targets:'
        state = "log_days: 7, retention_days: 30, forget_after_days: 90"
        path.write_text(substitute(path.read_text(), {"log_days: 7": state, "allowed_targets:": hook}))
        command = ["env", f"LD_PRELOAD={library}", f"VERDICT_FAULTS={page}", VERDICT, "serve", "--config", str(path)]
        trial.start(f"node-{node}", trial.base + node, *command)
    wait_until("all are ready", lambda: all(send(trial.base + n, "GET", "/readyz", "", {})[0] == 200 for n in NODES))


def verdict(trial, *words, status=0):
    return trial.run(VERDICT, *words, "--cluster", trial.file, status=status)


def await_status(trial, text):
    command = [VERDICT, "status", "--cluster", trial.file]
    wait_until(f"status says {text}", lambda: text.encode() in subprocess.run(command, capture_output=True).stdout)


def clocks_agree(trial):
    """After a leap, a node keeps the old time until it has read its peers' clocks again."""
    nodes = json.loads(verdict(trial, "status", "--json"))["nodes"]
    return all(node.get("clock_correction_ms") == 0 for node in nodes)


def pay(trial, name):
    """The backend checks the proof by the true time before it says this."""
    trial.phone("-")
    code = wait_until("the payment is opened", lambda: trial.payment("PUT", name, PAYMENT)[1].get("code"))
    trial.enter(code)
    assert "We will pay 120 euros." in trial.heard("the call has ended")
    wait_until("the hang-up is recorded", lambda: '"ended"' in timeline(trial, name))
    return timeline(trial, name)


def timeline(trial, name):
    return verdict(trial, "attempt", "timeline", trial.attempt_of(name), "--json")


def await_corrections(trial, count):
    log = trial.directory / "node-1.log"
    wait_until("dates are set back", lambda: log.read_text().count("follow the clocks again") >= count)


def check(trial, incidents):
    start(trial)
    start_nodes(trial)
    timelines = {"p0": pay(trial, "p0")}
    for number, seconds in enumerate(incidents, 1):
        set_clocks(trial, 1000 * DAY)
        await_status(trial, "retention waits")
        assert "clock confirm" not in verdict(trial, "status")
        wait_until("every node uses the wrong time", lambda: clocks_agree(trial))
        assert "correct the wrong clocks first" in verdict(trial, "clock", "confirm", status=1)
        time.sleep(seconds)
        set_clocks(trial, 0)
        begun = time.monotonic()
        await_corrections(trial, number)
        print(f"ahead for {seconds} s: dates were right after {time.monotonic() - begun:.1f} s", flush=True)
        assert all(timeline(trial, name) == text for name, text in timelines.items())
        timelines[f"p{number}"] = pay(trial, f"p{number}")
    assert "log time" not in verdict(trial, "status")

    # A step back that follows no leap needs an operator.
    set_clocks(trial, -2 * DAY)
    await_status(trial, "ahead of the clocks")
    assert "run verdict clock confirm" in verdict(trial, "status")
    set_clocks(trial, 0)
    wait_until("the lead is gone", lambda: "clock" not in verdict(trial, "status"))
    assert json.loads(verdict(trial, "clock", "confirm", "--json"))["confirmed"]

    verdict(trial, "webhook", "pause", "bank")
    await_status(trial, "run verdict webhook resume bank")
    # The local cluster's certificates last for ten years.
    set_clocks(trial, 3649 * DAY)
    await_status(trial, "node 3: certificate")
    confirm_on_wrong_host(trial, timelines)


def confirm_on_wrong_host(trial, timelines):
    """The command shares the nodes' wrong clock, so only the operator's date can stop it."""
    wait_until("every node uses the wrong time", lambda: clocks_agree(trial))
    clock = [f"LD_PRELOAD={trial.directory / 'faults.so'}", f"VERDICT_FAULTS={trial.directory / 'faults'}"]
    confirm = ["env", *clock, VERDICT, "clock", "confirm", "--cluster", trial.file]
    shown = re.search(r"the clocks show ([-\d]+), which would delete", trial.run(*confirm, status=1))[1]
    assert "nothing was confirmed" in trial.run(*confirm, "--date", time.strftime("%F"), status=1)
    assert "must be a date" in trial.run(*confirm, "--date", "today", status=2)
    assert all(timeline(trial, name) == text for name, text in timelines.items())
    assert "confirmed that" in trial.run(*confirm, "--date", shown)


if __name__ == "__main__":
    with new_trial() as running:
        check(running, [int(word) for word in sys.argv[1:]])

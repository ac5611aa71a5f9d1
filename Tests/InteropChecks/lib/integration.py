"""Follows "Test your integration", and checks what the local cluster's commands promise beyond that page."""

import contextlib
import json
import os
import re
import signal
import subprocess
import tempfile
import urllib.request
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from existing_ivr import Reader

from cluster import wait_until

PAGE = Path("docs/connect/test-your-integration.md").read_text()
VERDICT = os.environ["VERDICT_BINARY"]


def processes(directory):
    """The command lines of the processes that name the directory."""
    found = []
    for path in Path("/proc").glob("[0-9]*/cmdline"):
        with contextlib.suppress(OSError):
            found.append(path.read_text().replace("\0", " "))
    return [line for line in found if str(directory) in line]


def fails(reader, command, *texts):
    output = reader.run(f"! {command} 2>&1")
    assert all(text in output for text in texts), (command, output)


def follow_page(reader):
    settings, secrets = re.findall(r"(?s)```json5\n(.*?)```", PAGE)
    (test,) = re.findall(r"(?s)```python\n(.*?)```", PAGE)
    for name, text in (("settings.json5", settings), ("secrets.json5", secrets), ("test_verdict.py", test)):
        (reader.directory / name).write_text(text)
    os.environ["PATH"] = f"{reader.directory}/.build/release:{os.environ['PATH']}"
    reader.follow(PAGE, {"8102 8101": f"{reader.base + 2} {reader.base + 1}"})
    assert processes(reader.directory) == []


def killed_relay(reader):
    reader.run("cluster/up && cluster/cut leader && kill -KILL $(verdict local helper relay)")
    wait_until("the relay is gone", lambda: not any("local relay" in line for line in processes(reader.directory)))
    for command in ("cluster/cut 1", "cluster/heal", "cluster/chaos --local", "verdict local wait"):
        fails(reader, command, "the relay between the regions is not running", "cluster/start")
    assert "relay between the regions is not running" in reader.run("verdict status || true")
    assert "The relay is running" in reader.run("cluster/start && verdict local wait")


def wrong_uses(reader):
    fails(reader, "cluster/cut 4", "there is no node 4")
    fails(reader, "cluster/add", "create one without --regions")
    fails(reader, "cluster/remove 3", "create one without --regions")
    fails(reader, "cluster/up --settings settings.json5", "applies only to a new one", "--fresh")
    fails(reader, "cluster/up --fresh --settings secrets.json5", "secrets.json5:2: clients")
    fails(reader, "cluster/chaos --local --rate 5", "--rate 5 does not apply")
    fails(reader, "cluster/chaos --local --faults corrupt", "cannot inject corrupt")
    reader.run("cluster/cut 3")
    fails(reader, "cluster/chaos --local", "node 3 is cut off", "cluster/heal")
    reader.run("cluster/heal && verdict local init --dir plain --base-port auto")
    for command in ("cluster/cut 1", "cluster/up --regions", "cluster/chaos --local --faults isolate"):
        fails(reader, f"{command} --data plain", "without regions", "--regions")
    fails(reader, "cluster/chaos --local --data plain", "node 1 is not running")
    reader.run("verdict init --cluster local-real --dir real --node a=127.0.0.1")
    fails(reader, "cluster/chaos --local --data real", "--local breaks no other")


def commands_outlast_cuts(reader):
    """Nodes without a majority refuse at once, which must not end a command that waits for them."""
    reader.run("verdict local wait && cluster/cut 1 && cluster/cut 2")
    fails(reader, "timeout 20 cluster/up", "nodes 1 and 2 are cut off", "cluster/heal")

    def refusals(route):
        pages = "".join(reader.get(node, "/metrics") for node in (1, 2, 3))
        return sum(map(int, re.findall(rf'^verdict_http_requests_total{{route="{route}".*"503"}} (\d+)', pages, re.M)))

    options = {"cwd": reader.directory, "stdout": subprocess.DEVNULL}
    follower = subprocess.Popen([VERDICT, "alerts", "--follow"], **options)
    try:
        wait_until("the follower is refused again and again", lambda: refusals("alerts") > 6)
        with subprocess.Popen([VERDICT, "attempt", "open", "va_patient", "--flow", "app"], **options) as opener:
            wait_until("each node has refused the open", lambda: refusals("open_attempt") > 3)
            reader.run("cluster/heal")
        assert opener.returncode == 0 and follower.poll() is None
    finally:
        follower.kill()
        follower.wait()
    # The first node lacks this outcome.
    reader.run("verdict local wait && cluster/cut 1 && verdict attempt cancel va_patient --node 2")
    wait_until("the feed is read elsewhere", lambda: "va_patient" in reader.run("verdict feed"))
    reader.run("cluster/heal && verdict local wait")


def interrupted_chaos(reader):
    """However a run ends, no fault outlasts it."""
    file = reader.directory / ".verdict/cluster.json"

    def is_paused():
        pids = [node["pid"] for node in json.loads(file.read_text())["nodes"]]
        return any("State:\tT" in Path(f"/proc/{pid}/status").read_text() for pid in pids)

    def count_nodes():
        return sum(" serve " in line for line in processes(reader.directory))

    def start(fault):
        words = [VERDICT, "chaos", "--local", "--seconds", "600", "--faults", fault]
        return subprocess.Popen(words, cwd=reader.directory, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)

    for fault, has_begun, number, status in (
        ("isolate", lambda: json.loads(file.read_text())["relays"]["cut"], signal.SIGINT, 0),
        ("pause", is_paused, signal.SIGHUP, 1),
        ("kill-all", lambda: count_nodes() == 0, signal.SIGTERM, 1),
    ):
        with start(fault) as run:
            wait_until(f"{fault} has begun", has_begun)
            fails(reader, "cluster/chaos --local", "another chaos process")
            run.send_signal(number)
            assert run.wait(120) == status, fault
        reader.run("verdict local wait")
    with start("kill"):
        wait_until("a node is killed", lambda: count_nodes() < 3)
        assert "The chaos run has stopped" in reader.run("cluster/down")
    assert processes(reader.directory) == []


def supervised(reader):
    """`verdict local up` owns its relay, and outlasts a chaos run that kills all its nodes."""
    words = [VERDICT, "local", "up", "--dir", "own", "--regions", "--tls", "--base-port", "auto"]
    log = reader.directory / "up.log"
    with log.open("w") as output, subprocess.Popen(words, cwd=reader.directory, stdout=output) as up:
        try:
            reader.run("verdict local wait --dir own")
            reader.run("verdict chaos --local --data own --seconds 6 --faults kill-all")
            reader.run("verdict local cut leader --dir own && verdict local heal --dir own")
            reader.run("kill -KILL $(verdict local helper relay --dir own)")
            wait_until("the relay's end is reported", lambda: "The relay was killed" in log.read_text())
            reader.run("cluster/start --data own")
        finally:
            up.terminate()
    wait_until("nothing is left", lambda: processes(reader.directory) == [])


def twenty_servers(directory):
    words = [VERDICT, "local", "up", "--nodes", "1", "--base-port", "auto", "--dir"]
    places = [directory / f"server-{number}" for number in range(20)]
    with contextlib.ExitStack() as stack:
        for place in places:
            server = stack.enter_context(subprocess.Popen([*words, place], stdout=subprocess.DEVNULL))
            stack.callback(server.terminate)

        def name(place):
            subprocess.run([VERDICT, "local", "wait", "--dir", place, "--timeout", "120"], check=True)
            file = json.loads((place / "cluster.json").read_text())
            headers = {"Authorization": f"Bearer {file['tokens']['read']}"}
            request = urllib.request.Request(f"{file['nodes'][0]['http']}/v1/cluster", None, headers)
            return json.load(urllib.request.urlopen(request, timeout=60))["cluster"]

        with ThreadPoolExecutor(len(places)) as pool:
            assert len(set(pool.map(name, places))) == len(places)


os.environ["no_proxy"] = "*"
with tempfile.TemporaryDirectory(prefix="verdict-interop-") as temporary:
    clone = Reader(Path(temporary).resolve())
    try:
        for check in (follow_page, killed_relay, wrong_uses, commands_outlast_cuts, interrupted_chaos, supervised):
            check(clone)
            print(f"{check.__name__}: ok", flush=True)
        twenty_servers(clone.directory)
    finally:
        clone.run("cluster/down || true; cluster/down --data own || true")

"""A cluster with a backend, a platform, carriers, a checker and a receiver, each of which can be broken."""

import contextlib
import itertools
import json
import shutil
import signal
import subprocess
import urllib.parse
from collections.abc import Callable, Iterator
from pathlib import Path
from xml.etree import ElementTree

from kit.carrier import Carrier, Dial, Response
from kit.signer import twilio_headers
from stretch import FINDINGS, Phase, Scrape, critical_codes, parse

from cluster import NODES, Cluster, new_webhook_secret, substitute, temporary, wait_until

# Just more than the ten failures that make a symptom, and the same number for each node.
CALLS = 12
CODE = "482913"


class Services(Carrier):
    def __init__(self) -> None:
        super().__init__(self.dial, routes={"/receiver": self.receive, "/checker": self.check})
        self.refused_attempt = ""
        self.repair()

    def repair(self) -> None:
        # None drops the connection.
        self.statuses: dict[str, int | None] = {"trial": 201, "spare": 201, "checker": 200, "receiver": 200}
        self.checker_agrees = True

    def dial(self, dial: Dial) -> Response:
        return self.statuses["spare" if dial.is_spare else "trial"], {"sid": f"CA{dial.to[1:]}"}

    def receive(self, body: bytes) -> Response:
        is_refused = json.loads(body)["data"]["attempt"] == self.refused_attempt
        return 400 if is_refused else self.statuses["receiver"], {}

    def check(self, _: bytes) -> Response:
        return self.statuses["checker"], {"right": self.checker_agrees}


class Scene(Cluster):
    def __init__(self, directory: Path, services: Services) -> None:
        super().__init__(directory)
        self.services = services
        self.numbers = itertools.count(100)
        self.tokens = dict(self.file["tokens"])
        self.connections = {node: self.connection(node) for node in NODES}
        self.running = list(NODES)
        # The nodes that Prometheus knows, and those that it reaches.
        self.targets, self.reached = set(NODES), set(NODES)
        self.phases: list[Phase] = []
        self.small_disk = False
        settings = {
            "webhooks": {"crm": {"url": f"{services.origin}/receiver"}},
            "checkers": {"bank": {"url": f"{services.origin}/checker", "timeout_ms": 10000}},
            # A busy machine must not cause elections or stalls.
            "placement": {"move_leader": False},
            "timers": {"election_timeout_min_ms": 2000, "disk_stall_seconds": 30},
        }
        self.configure(
            {
                "allowed_targets:": f"{json.dumps(settings)[1:-1]}, allowed_targets:",
                "flows: {": 'flows: {pin: {kind: "code", checker: "bank", max_failures: 100},',
                f'api: "http://127.0.0.1:{self.port}"': f'api: "{services.origin}"',
            }
        )
        secrets = {
            "webhooks": {"crm": {"secrets": [new_webhook_secret()]}},
            "checkers": {"bank": {"secrets": [new_webhook_secret()]}},
        }
        self.edit_secrets({"digest_key:": f"{json.dumps(secrets)[1:-1]}, digest_key:"})

    # The operator

    def edit_secrets(self, replacements: dict[str, str]) -> None:
        path = self.directory / "secrets.json5"
        path.write_text(substitute(path.read_text(), replacements))

    def command(self, *words: str) -> str:
        command = [self.binary, *words, "--cluster", self.directory / "cluster.json"]
        return subprocess.run(command, stdout=subprocess.PIPE, text=True, env=self.environment, check=True).stdout

    def reload(self) -> None:
        for node in NODES:
            command = [self.binary, "reload", str(self.processes[f"node-{node}"].pid)]
            run = subprocess.run(command, capture_output=True)
            assert run.returncode == 0, run.stderr

    def read(self, path: str, node: int = 0) -> dict:
        def attempt() -> dict | None:
            status, text = self.get(node or self.running[0], f"/v1/{path}")
            assert status in (200, 503), (path, status, text)
            return json.loads(text) if status == 200 else None

        return wait_until(f"{path} is served", attempt)

    def launch(self, node: int) -> None:
        if node == 3 and self.small_disk:
            data = self.directory / "node-3"
            data.mkdir(exist_ok=True)
            script = 'mount -t tmpfs -o size=2g,mode=700 tmpfs "$0" && exec "$@"'
            serve = (self.binary, "serve", "--config", f"{data}.json5")
            self.run("node-3", "unshare", "--mount", "--map-root-user", "sh", "-c", script, data, *serve)
        else:
            super().launch(node)

    def halt(self, *nodes: int) -> None:
        for node in nodes:
            self.running.remove(node)
            self.connections[node].close()
            self.stop(node, signal.SIGTERM if len(nodes) == 1 else signal.SIGKILL)

    def resume(self, *nodes: int) -> None:
        self.start(*nodes)
        self.running = list(NODES)

    def restart(self) -> None:
        self.halt(*NODES)
        self.resume(*NODES)

    def return_to_copies(self) -> None:
        self.halt(*NODES)
        for node in NODES:
            data = self.directory / f"node-{node}"
            shutil.copytree(data.rename(data.with_suffix(".old")), data)
        self.resume(*NODES)

    def leave_free(self, mib: int) -> None:
        """Resizes the file system of node 3, which only that node sees."""
        pid, data = str(self.processes["node-3"].pid), self.directory / "node-3"
        used = shutil.disk_usage(f"/proc/{pid}/root{data}").used
        enter = ("nsenter", "--target", pid, "--mount", "--user", "--preserve-credentials")
        remount = ("mount", "--options-mode", "ignore", "-o", f"remount,size={used + (mib << 20)}", data)
        subprocess.run([*enter, *remount], check=True)
        wait_until("node 3 sees its space", lambda: abs(self.scrape(3)["verdict_disk_free_bytes"] / 2**20 - mib) < 5)

    # The backend and the platform

    def send(self, node: int, method: str, path: str, body: str, headers: dict[str, str]) -> tuple[int, bytes]:
        """Keeps its connections, because handshakes would take most of the nodes' time."""
        connection = self.connections[node]
        try:
            connection.request(method, path, body, headers)
            response = connection.getresponse()
            return response.status, response.read()
        except Exception:
            connection.close()
            raise

    def get(self, node: int, path: str) -> tuple[int, bytes]:
        return self.send(node, "GET", path, "", {"Authorization": f"Bearer {self.tokens['read']}"})

    def open(self, node: int, flow: str = "login", dial: bool = False, token: str = "", **members: object) -> "Call":
        call = Call(self, node, f"+1202555{next(self.numbers):04}")
        body = {"flow": flow, "subject": call.attempt} | members
        body |= {} if flow == "pin" else {"challenge": {"digits": CODE}}
        body |= {"dial": {"to": call.number}} if dial else {}
        headers = {"Authorization": f"Bearer {token or self.tokens['ingest']}"}

        def put() -> int | None:
            status = self.send(node, "PUT", f"/v1/attempts/{call.attempt}", json.dumps(body), headers)[0]
            return None if status == 503 else status

        call.status = wait_until("the open is answered", put)
        return call

    # Prometheus

    def scrape(self, node: int) -> Scrape:
        if node not in self.targets:
            return None
        return parse(self.get(node, "/metrics")[1].decode()) if node in self.reached & set(self.running) else {}

    def scrape_ready(self) -> dict[int, Scrape] | None:
        """No row keeps a running node from being ready, so a passing election must not stand for hours."""
        scrapes = {node: self.scrape(node) for node in NODES}
        return scrapes if all(scrape["verdict_ready"] for scrape in scrapes.values() if scrape) else None

    def webhook_views(self) -> list[dict]:
        return [self.read("webhooks", node)["webhooks"][0] for node in self.running]

    def has_tried_all(self) -> bool:
        """Whether the nodes agree that every outcome has been tried, unless the webhook is paused."""
        views = self.webhook_views()
        agree = len({(view["cursor"], view["lag"]) for view in views}) == 1
        return agree and all(view["paused"] or not view["lag"] for view in views)

    def record(self, minutes: int, play: Callable[["Scene", int], "Call | None"] | None, delay: int = 0) -> None:
        """Plays calls to their outcomes, and lets their metrics stand for some minutes."""
        before = {node: self.scrape(node) for node in NODES}
        nodes = itertools.islice(itertools.cycle(self.running), CALLS if play else 0)
        for call in [play(self, node) for node in nodes]:
            if call and call.status < 300:
                wait_until(f"{call.attempt} has ended", lambda call=call: call.state().get("outcome"))
        wait_until("the webhook has tried each outcome", self.has_tried_all)
        self.phases.append(Phase(minutes, CALLS, before, wait_until("the nodes are ready", self.scrape_ready), delay))

    def record_findings(self, critical: set[str]) -> None:
        """Findings follow their calls by a second or two, so the last phase takes their gauge from a later scrape."""

        def gauge(node: int) -> Scrape:
            values = {series: value for series, value in self.scrape(node).items() if series.startswith(FINDINGS)}
            return values if critical_codes(values) == critical else None

        for node, scrape in self.phases[-1].after.items():
            if scrape:
                what = f"{FINDINGS} of node {node} has the critical codes {sorted(critical)}"
                scrape.update(wait_until(what, lambda node=node: gauge(node)))


class Call:
    """An attempt, and its call as Twilio reports it."""

    def __init__(self, scene: Scene, node: int, number: str) -> None:
        self.scene, self.node, self.number = scene, node, number
        self.attempt = f"va_{number[1:]}"
        self.url = f"https://127.0.0.1:{scene.port + node}/v1/callbacks/twilio/{self.attempt}"
        self.status = 0

    def state(self) -> dict:
        return self.scene.read(f"attempts/{self.attempt}", self.node)

    def post(self, url: str, **fields: str) -> tuple[int, bytes]:
        form = {"CallSid": f"CA{self.number[1:]}", "CallStatus": "in-progress"} | fields
        headers = twilio_headers(self.scene.file["providers"]["twilio"]["secret"], url, form)
        return self.scene.send(self.node, "POST", "/" + url.split("/", 3)[3], urllib.parse.urlencode(form), headers)

    def placed(self) -> "Call":
        wait_until("the call is placed", lambda: any(dial["status"] == "placed" for dial in self.state()["dials"]))
        return self

    def enter_code(self, tries: int = 3) -> "Call":
        """Enters the right code at each prompt, and hangs up."""
        url = self.url
        status, document = self.post(url)
        for _ in range(tries):
            if status != 200 or (gather := ElementTree.fromstring(document).find("Gather")) is None:
                break
            url = urllib.parse.urljoin(url, gather.get("action"))
            status, document = self.post(url, Digits=CODE)
        return self.end("completed")

    def end(self, status: str) -> "Call":
        self.post(self.url, CallStatus=status)
        return self


@contextlib.contextmanager
def new_scene() -> Iterator[Scene]:
    with Services() as services, temporary(lambda directory: Scene(directory, services)) as scene:
        yield scene

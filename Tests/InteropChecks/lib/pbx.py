"""The cluster of cluster/up with the Asterisk of cluster/pbx, and phones at its extensions."""

import contextlib
import json
import re
import signal
import subprocess
import sys
import tempfile
from pathlib import Path

from softphone import Softphone

from cluster import Cluster, wait_until

GREETING = "Hello, this is a call to confirm a payment."
PROMPT = GREETING + " You are paying {amount} to {payee}."
INSTRUCTIONS = "Press 1 to approve, or 9 if you did not ask for this."
APPROVED = "Thank you. The request is approved."


def contact(name, port, options=""):
    """An endpoint at a fixed address, for pjsip-local.conf."""
    return f"[{name}](softphone)\naors={name}\n[{name}]\ntype=aor\ncontact=sip:{name}@127.0.0.1:{port}\n{options}\n"


class PBX:
    def __init__(self, directory, *options):
        self.cluster = Cluster(directory, *options)
        self.home = directory / "pbx"
        self.home.mkdir()
        self.speech_files = directory / "tmp"
        self.speech_files.mkdir()
        self.phones = []
        self.sip_port = self.cluster.port + 60

    def script(self, name, *arguments):
        command = [f"cluster/{name}", *arguments, "--data", self.cluster.directory]
        environment = self.cluster.environment | {"TMPDIR": str(self.speech_files)}
        return subprocess.run(command, check=True, stdout=subprocess.PIPE, text=True, env=environment).stdout

    def command(self, text):
        """Runs a command of Asterisk's console."""
        command = ["asterisk", "-C", self.home / "asterisk.conf", "-rx", text]
        return subprocess.run(command, check=True, stdout=subprocess.PIPE, text=True).stdout

    def append(self, file, text):
        with (self.home / file).open("a") as output:
            output.write(text)

    def phone(self, number, account=None):
        """Without an account it does not register, and must be made before Asterisk starts."""
        port = 31000 + 10 * len(self.phones)
        if not account:
            self.append("pjsip-local.conf", contact(number, port))
            account = f"<sip:{number}@127.0.0.1:{self.sip_port}>;regint=0"
        phone = Softphone(self.cluster.directory / f"phone-{port}", account, port)
        phone.number = number
        self.phones.append(phone)
        return phone

    def request(self, method, path, body=None, role="ingest", node=3):
        def answer():
            status, text = self.cluster.request(node, method, f"/v1/attempts/{path}", body, role)
            return status != 503 and (status, text)

        status, text = wait_until(f"node {node} answers", answer)
        assert status in (200, 201), (status, text)
        return json.loads(text)

    def open(self, attempt, flow, phone=None, node=3, **members):
        dial = {"dial": {"to": phone.number}} if phone else {}
        return self.request("PUT", attempt, {"flow": flow} | dial | members, node=node)

    def pay(self, attempt, phone, amount="250 euros", payee="Example Shop", **members):
        """Opens a payment, and returns its prompt."""
        variables = {"amount": amount, "payee": payee}
        self.open(attempt, "payment", phone, variables=variables, **members)
        return PROMPT.format(**variables)

    def state(self, attempt):
        return self.request("GET", attempt, role="read")["state"]

    def events(self, attempt, kind):
        entries = self.request("GET", f"{attempt}/timeline", role="read")["entries"]
        return [entry for entry in entries if entry.get("event") == kind]

    def end_of(self, attempt):
        """The status with which Asterisk reports the end of the call."""
        return wait_until(f"the end of {attempt} is reported", lambda: self.events(attempt, "ended"))[0]["status"]

    def log(self):
        return (self.home / "messages.log").read_text()

    def errors(self):
        return re.findall(r"\] ERROR\[.*?(verdict agi: .*)", self.log())


@contextlib.contextmanager
def local_pbx(*options):
    """Yields a PBX and a cluster that are not started yet."""
    # The scripts detach their processes, so a time limit must not skip the clean-up.
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(1))
    with tempfile.TemporaryDirectory(prefix="verdict-pbx-") as directory:
        pbx = PBX(Path(directory), *options)
        try:
            yield pbx
        except BaseException:
            for log in [*sorted(Path(directory).glob("node-*/log")), *pbx.home.glob("messages.log")]:
                lines = log.read_text().splitlines()[-3 if log.name == "log" else -30 :]
                print(f"== {log}", *lines, sep="\n", flush=True)
            raise
        finally:
            for phone in pbx.phones:
                phone.close()
            pbx.script("pbx", "down")
            pbx.script("down")

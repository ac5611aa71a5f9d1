"""Sends an untidy day to a real cluster, and expects every report to agree with what it has sent."""

import contextlib
import csv
import io
import itertools
import json
import os
import pty
import re
import signal
import subprocess
import tempfile
from collections import Counter
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from datetime import UTC, datetime, timedelta
from pathlib import Path
from typing import Any

from kit.carrier import BLOCKED, DECLINED, PLACED, UNKNOWN, Carrier, Dial, Response, by_last_digit, place

from cluster import NODES, Cluster, local_cluster, substitute, wait_until

Row = dict[str, Any]
CODE, WRONG, CUSTOMER = "482913", "771204", "user-8472"
TEAM = "reads-one-flow-0123456789abcdef0123456789"
COUNTS = ("wrong_codes", "repeated", "stale", "late", "contradicted")
# More than two pages of the export, whose first page must overfill a pipe.
CROWD = 1100
# Each subject, and its cell.
SUBJECTS = {
    text: "'" + text
    for text in ("=1+1", "+33612345678", "-2+3", "@SUM(A1)", " =1+1", "007", "1e5", "2027-01-31", "'quoted", '=A1&",;"')
} | {text: text for text in ('say "hi"', "Doe, Jane; Jr.", "a;", "a=1+1", "Zoë 山田")}
SUBJECTS |= {"x;=1+1;y": "x;'=1+1;y", "a,=1+1": "a,'=1+1", 'a; "@x";-1': "a;' \"@x\";'-1", "=1;+2": "'=1;'+2"}
SUBJECTS |= {text: "'" + text for text in ("Sep-2", "5 pm", "$5", "(5)", "TRUE")} | {"May": "May", "4b-77": "4b-77"}
SUBJECTS |= {"a\n=1+1": r"a\n=1+1", "a\r\nb": r"a\r\nb", "\t=1+1": r"'\t=1+1"}
IDS = ("-1-1", "0012", "12345678901234567890", "1:30")
CALLS = ("=1+1", "@x", "+1", "0034", '=A1&",;"')


class Day:
    def __init__(self, cluster: Cluster, carrier: Carrier) -> None:
        self.cluster, self.carrier = cluster, carrier
        self.nodes = itertools.cycle(NODES)
        # What each decided attempt's row must have.
        self.sent: dict[str, Row] = {}
        self.rows: list[Row] = []

    def api(self, method: str, path: str, body: object = None, role: str = "ingest") -> Any:
        """Each request goes to the next node."""
        status, text = self.cluster.request(next(self.nodes), method, f"/v1/{path}", body, role)
        assert status in (200, 201), (path, status, text)
        return json.loads(text)

    def read(self, path: str) -> Any:
        return self.api("GET", path, role="read")

    def command(self, *words: str, file: str = "cluster.json") -> list[str]:
        return [self.cluster.binary, *words, "--cluster", str(self.cluster.directory / file)]

    def verdict(self, *words: str, file: str = "cluster.json") -> str:
        result = subprocess.run(
            self.command(*words, file=file), capture_output=True, env=self.cluster.environment, timeout=60, check=False
        )
        assert result.returncode == 0, result
        if words[:2] == ("attempt", "export"):
            is_empty_flow = "--flow" in words and not result.stdout
            assert (b"has no outcome in this period" in result.stderr) == is_empty_flow, result
            assert is_empty_flow or not result.stderr, "progress belongs only on a terminal"
        return result.stdout.decode()

    def export(self, *options: str, file: str = "cluster.json") -> list[Row]:
        return json_lines(self.verdict("attempt", "export", "--json", *options, file=file))

    def open(self, attempt: str, subject: str = "", flow: str = "login", **more: object) -> None:
        fields = {"challenge": {"digits": CODE}} if flow == "login" else {}
        self.api("PUT", f"attempts/{attempt}", {"flow": flow, "subject": subject, **fields, **more})
        self.sent[attempt] = {"flow": flow, "subject": subject, "country": None, "carrier": None}
        self.sent[attempt] |= dict.fromkeys(COUNTS, 0)

    def report(self, attempt: str, event: str, counts: str = "", **fields: object) -> None:
        """`counts` names the column that this callback adds to."""
        response = self.api("POST", f"attempts/{attempt}/callbacks", {"event": event, **fields})
        self.sent[attempt]["state"] = response["state"]
        if counts:
            self.sent[attempt][counts] += 1

    def settle(self, attempt: str) -> None:
        """A node answers a repeated or late callback before it is committed."""

        def is_counted() -> bool:
            counts = self.read(f"attempts/{attempt}")["counts"]
            return all(counts[name] >= self.sent[attempt][name] for name in COUNTS[1:])

        wait_until(f"{attempt} has counted {self.sent[attempt]}", is_counted)

    def leader(self) -> int:
        return wait_until("there is a leader", lambda: self.read("cluster").get("leader"))

    def callers(self) -> None:
        """Each caller has other counts, so swapped rows or columns show. The leader dies in the middle of all calls."""
        attempts = {f"va_{number}": number for number in range(6)}
        for attempt, number in attempts.items():
            self.open(attempt, CUSTOMER if number % 2 else f"caller-{number}")
            self.report(attempt, "answered", call=f"CA-{attempt}")
            for step in range(1, number % 3 + 1):
                self.report(attempt, "digits", "wrong_codes", call=f"CA-{attempt}", sequence=step, digits=WRONG)
        self.cluster.stop(leader := self.leader(), signal.SIGKILL)
        self.cluster.start(leader)
        for attempt, number in attempts.items():
            call, step = f"CA-{attempt}", number % 3 + 1
            for _ in range(number):
                self.report(attempt, "answered", "repeated", call=call)
            if step > 1:
                self.report(attempt, "digits", "repeated", call=call, sequence=1, digits=WRONG)
            if number % 2:
                self.report(attempt, "ringing", "stale", call=call)
            self.report(attempt, "digits", call=call, sequence=step, digits=CODE)
            self.report(attempt, "digits", "repeated", call=call, sequence=step, digits=CODE)
            self.report(attempt, "ended", call=call)
            for later in range(number // 2):
                self.report(attempt, "digits", "late", call=call, sequence=10 + later, digits=WRONG)
            for later in range(number // 4):
                self.report(attempt, "outcome", "contradicted", outcome="rejected", channel=f"app{later}")
        for attempt in attempts:
            self.settle(attempt)

    def dial(self, attempt: str, number: str, status: str) -> None:
        self.open(attempt, attempt, dial={"to": number})
        self.await_dials(attempt, status)
        self.sent[attempt] |= {"country": "+1", "carrier": "trial"}

    def await_dials(self, attempt: str, *statuses: str) -> None:
        def are_settled() -> bool:
            return tuple(dial["status"] for dial in self.read(f"attempts/{attempt}")["dials"]) == statuses

        wait_until(f"the dials of {attempt} are {statuses}", are_settled)

    def dials(self) -> None:
        for attempt, number, status in (
            ("unheard", PLACED, "placed"),
            ("unknown", UNKNOWN, "unknown"),
            ("erased", PLACED, "placed"),
        ):
            self.dial(attempt, number, status)
            self.report(attempt, "cancel")
        self.dial("refused", DECLINED, "refused")
        wait_until("the refusal decides", lambda: self.read("attempts/refused")["terminal"])
        self.sent["refused"] |= {"state": "unreachable", "cause": "not_placed"}
        self.open("refused-erased", dial={"to": BLOCKED})
        wait_until("the refusal decides", lambda: self.read("attempts/refused-erased")["terminal"])
        self.sent["refused-erased"] |= {"state": "unreachable", "country": "+1", "carrier": "trial"}
        self.dial("twice", PLACED, "placed")
        self.report("twice", "ended", call=self.carrier.dials[-1].call, status="busy")
        self.verdict("attempt", "dial", "twice")
        self.await_dials("twice", "placed", "placed")
        self.report("twice", "digits", call=self.carrier.dials[-1].call, sequence=1, digits=CODE)
        for attempt in ("erased", "refused-erased"):
            self.verdict("attempt", "erase", attempt, "--yes")
            self.sent[attempt] |= dict.fromkeys(("subject", "opened_at", "language", *COUNTS))

    def others(self) -> None:
        for number, subject in enumerate(SUBJECTS):
            self.open(f"text_{number}", subject, "app")
            self.report(f"text_{number}", "cancel")
        for attempt in IDS:
            self.open(attempt, flow="app")
            self.report(attempt, "cancel")
        self.open("many-calls", flow="app")
        for call in CALLS:
            self.report("many-calls", "answered", call=call)
        self.report("many-calls", "cancel")
        self.open("payment_7342", CUSTOMER, "payment", variables={"amount": "120 EUR", "payee": "Acme"}, language="de")
        self.report("payment_7342", "answered", call="CA-payment")
        self.report("payment_7342", "digits", call="CA-payment", sequence=1, digits="1")
        self.sent["payment_7342"]["language"] = "de-DE"
        self.open("fraud", "victim", "payment", variables={"amount": "120 EUR", "payee": "Acme"})
        self.report("fraud", "answered", call="CA-fraud")
        self.report("fraud", "digits", call="CA-fraud", sequence=1, digits="9")
        self.sent["fraud"]["cause"] = "fraud"
        self.api("PUT", "attempts/still-open", {"flow": "app", "subject": CUSTOMER})

    def counts(self) -> None:
        self.rows = self.export()
        assert sorted(row["attempt"] for row in self.rows) == sorted(self.sent)
        for row in self.rows:
            assert row | self.sent[row["attempt"]] == row, (row, self.sent[row["attempt"]])
        items = json_lines(self.verdict("feed", "--json"))
        assert items == self.read("feed?limit=1000")["items"]
        for row, item in zip(self.rows, items, strict=True):
            assert all(row[name] == item.get(name) for name in ("attempt", "cause", "decided_at", "country", "carrier"))

    def calls(self) -> None:
        placed = [dial.call for dial in self.carrier.dials if dial.to == PLACED]
        expected = [(f"va_{number}", f"CA-va_{number}", "inbound", None) for number in range(6)]
        expected += [
            ("unheard", placed[0], "outbound", "placed"),
            ("unknown", None, "outbound", "unknown"),
            ("erased", None, "outbound", None),
            *(("twice", call, "outbound", "placed") for call in placed[2:]),
            *(("many-calls", call, "inbound", None) for call in CALLS),
            ("payment_7342", "CA-payment", "inbound", None),
            ("fraud", "CA-fraud", "inbound", None),
        ]
        rows = self.export("--calls")
        found = [(row["attempt"], row["call"], row["direction"], row["dial_status"]) for row in rows]
        assert found == expected, (Counter(found) - Counter(expected), Counter(expected) - Counter(found))
        for row in rows:
            assert all(row[name] == self.sent[row["attempt"]][name] for name in ("flow", "state", "country", "carrier"))

    def filters(self) -> None:
        since, until = self.rows[2]["decided_at"], self.rows[5]["decided_at"]
        period = ("--since", since, "--until", until)
        assert self.export(*period) == self.rows[2:5]
        assert self.export("--since", since) == self.rows[2:]
        assert self.export("--until", until) == self.rows[:5]
        assert self.export("--subject", CUSTOMER, *period) == [self.rows[3]]
        assert self.export("--subject", CUSTOMER) == self.having(subject=CUSTOMER)
        assert self.export("--subject", CUSTOMER, "--flow", "payment") == self.having(attempt="payment_7342")
        assert self.export("--subject", "a\n=1+1") == self.having(subject="a\n=1+1")
        assert self.export("--flow", "app") == self.having(flow="app")
        assert self.verdict("attempt", "export", "--subject", "nobody") == ",".join(self.rows[0]) + "\n"
        for options in ((), ("--follow",)):
            items = json_lines(self.verdict("feed", "--json", *period, *options))
            assert [item["attempt"] for item in items] == ["va_2", "va_3", "va_4"], items
        assert not self.verdict("alerts", "--json", "--until", until)
        assert self.summed("--flow", "payment") == {"payment": 2}

    def having(self, **values: str) -> list[Row]:
        return [row for row in self.rows if row | values == row]

    def summed(self, *options: str, file: str = "cluster.json") -> dict[str, int]:
        groups = json.loads(self.verdict("summary", "--json", *options, file=file))["groups"]
        return {group["flow"]: group["count"] for group in groups}

    def limited_token(self) -> None:
        (self.cluster.directory / "team.json").write_text(json.dumps(self.cluster.file | {"tokens": {"read": TEAM}}))
        assert self.export(file="team.json") == self.having(flow="payment")
        assert self.export("--subject", CUSTOMER, file="team.json") == self.having(attempt="payment_7342")
        assert not self.export("--flow", "login", file="team.json")
        assert not self.summed("--flow", "login", file="team.json")

    def cells(self) -> None:
        marked = SUBJECTS | {text: "'" + text for text in IDS + CALLS}
        for options in ((), ("--calls",)):
            text, rows = self.verdict("attempt", "export", *options), self.export(*options)
            cells = [{name: marked.get(value, cell(value)) for name, value in row.items()} for row in rows]
            for row, exact in zip(cells, rows, strict=True):
                row["country"] = cell(exact["country"])
            assert list(csv.DictReader(io.StringIO(text), strict=True)) == cells, text
            assert text.count("\n") == len(rows) + 1
            assert ";" not in re.sub(r'"[^"]*"', "", text), "some spreadsheets split at a semicolon"
            # A spreadsheet that splits at another separator ignores the quotes. A country begins with its own plus.
            parts = re.split(r"[,;\t\n]", text)
            formulas = [part for part in parts if re.match(r'[ "]*[=+@-]', part) and not re.fullmatch(r"\+\d+", part)]
            assert not formulas, formulas
            # A random call ID could contain any digits.
            assert not re.search(rf"\b({CODE}|{WRONG})\b|1500555", text + json.dumps(rows))

    def manual(self) -> None:
        """Runs the page as printed, and again with a period that has today's outcomes."""
        script = "".join(re.findall(r"```sh\n(.*?)```", Path("docs/operate/reports.md").read_text(), re.DOTALL))
        start, end = (f"{datetime.now(UTC) + timedelta(days):%F}" for days in (-1, 2))
        today = substitute(script, {"2027-02-01": "END", "--until today": "--until END", "2027-01-01": start})
        with tempfile.TemporaryDirectory() as name:
            directory = Path(name)
            (directory / ".verdict").symlink_to(self.cluster.directory)
            (directory / "verdict").symlink_to(self.cluster.binary)
            environment = self.cluster.environment | {"PATH": f"{directory}:{os.environ['PATH']}"}
            for text in (script, today.replace("END", end)):
                output = subprocess.check_output(["bash", "-euc", text], cwd=directory, env=environment, text=True)
            assert re.search(r"entry:? +right", output) and "prompt sent to" in output, output
            files = {path.name: path.read_text() for path in directory.glob("*.*") if path.is_file()}
        assert files["attempts.csv"] == self.verdict("attempt", "export")
        assert files["calls.csv"] == self.verdict("attempt", "export", "--calls")
        assert json_lines(files["user-8472.jsonl"]) == self.having(subject=CUSTOMER)
        assert "Acme" in files["user-8472-details.json"] and "CA-va_5" in files["user-8472-details.json"]
        assert len(json_lines(files["outcomes.jsonl"])) == len(self.rows)
        assert [alert["attempt"] for alert in json_lines(files["alerts.jsonl"])] == ["fraud"]

    def progress(self) -> None:
        terminal, device = pty.openpty()
        command = self.command("attempt", "export", "--json")
        output = subprocess.check_output(command, stderr=device, env=self.cluster.environment, timeout=60, text=True)
        os.close(device)
        shown = b""
        with contextlib.suppress(OSError):
            while chunk := os.read(terminal, 4096):
                shown += chunk
        assert f"exported {len(self.rows)} attempts".encode() in shown and shown.endswith(b"\r\x1b[K"), shown
        assert json_lines(output) == self.rows

    def crowd(self) -> None:
        def decide(first: int) -> None:
            with contextlib.closing(self.cluster.connection(NODES[first % 3])) as connection:
                for number in range(first, CROWD, 20):
                    path = f"/v1/attempts/crowd_{number}"
                    for request in (("PUT", path, {"flow": "app"}), ("POST", f"{path}/callbacks", {"event": "cancel"})):
                        assert self.cluster.exchange(connection, *request, "ingest")[0] in (200, 201)

        with ThreadPoolExecutor(20) as pool:
            list(pool.map(decide, range(20)))

    def death(self) -> None:
        """The export waits at a full pipe while its node, which is also the leader, dies."""
        leader = self.leader()
        rows = wait_until("all are exported", lambda: len(found := self.export()) == len(self.sent) + CROWD and found)
        nodes = sorted(self.cluster.file["nodes"], key=lambda node: node["node"] != leader)
        (self.cluster.directory / "leader.json").write_text(json.dumps(self.cluster.file | {"nodes": nodes}))
        command = self.command("attempt", "export", "--json", file="leader.json")
        with subprocess.Popen(command, stdout=subprocess.PIPE, env=self.cluster.environment, text=True) as export:
            assert export.stdout
            first = export.stdout.readline()
            self.cluster.stop(leader, signal.SIGKILL)
            assert export.poll() is None
            assert json_lines(first + export.stdout.read()) == rows
        assert export.returncode == 0

    def behind(self) -> None:
        """A node that has missed an outcome, and has no majority, must not pass its feed off as complete."""
        (dead,) = (node for node in NODES if self.cluster.processes[f"node-{node}"].poll() is not None)
        others = [node for node in NODES if node != dead]
        self.nodes = itertools.cycle(others)
        self.open("missed", flow="app")
        self.report("missed", "cancel")
        since = self.read("attempts/missed")["outcome"]["decided_at"]
        for node in others:
            self.cluster.stop(node, signal.SIGKILL)
        self.cluster.launch(dead)
        wait_until("it serves its feed", lambda: self.cluster.request(dead, "GET", "/v1/feed", role="read")[0] == 200)
        command = self.command("attempt", "export", "--since", since, file="leader.json")
        result = subprocess.run(command, capture_output=True, env=self.cluster.environment, timeout=60, check=False)
        assert result.returncode != 0 and not result.stdout, result


def json_lines(text: str) -> list[Row]:
    return [json.loads(line) for line in text.splitlines()]


def cell(value: object) -> str:
    return "" if value is None else str(value)


def answer(dial: Dial) -> Response:
    return place(dial) if dial.to == PLACED else by_last_digit(dial)


@contextlib.contextmanager
def new_day() -> Iterator[Day]:
    with local_cluster() as cluster, Carrier(answer) as carrier:
        # An election that the check has not caused could repeat a callback, and so change the counts.
        settings = "timers: {election_timeout_min_ms: 2000}, allowed_targets:"
        cluster.configure({f'127.0.0.1:{cluster.port}"': f'127.0.0.1:{carrier.port}"', "allowed_targets:": settings})
        clients = json.dumps({"team": {"tokens": [TEAM], "scopes": ["read"], "flows": ["payment"]}})
        secrets = substitute(cluster.secrets, {"digest_key:": f"clients: {clients}, digest_key:"})
        (cluster.directory / "secrets.json5").write_text(secrets)
        cluster.start(*NODES)
        yield Day(cluster, carrier)


def main() -> None:
    with new_day() as day:
        sending = (day.callers, day.dials, day.others)
        reading = (day.counts, day.calls, day.filters, day.limited_token, day.cells, day.manual, day.progress)
        for step in (*sending, *reading, day.crowd, day.death, day.behind):
            step()
            print("ok", step.__name__, flush=True)


if __name__ == "__main__":
    main()

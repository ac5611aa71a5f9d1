"""Plays each row of incident_table.py on a cluster of its own, and judges the findings, the console and the rules."""

import json
import os
import subprocess
import sys
import threading
import time
import traceback
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor

from browser import Browser, chromium
from incident_scene import Scene, new_scene
from incident_table import HARMLESS, INCIDENTS, Row
from stretch import alerts

from cluster import NODES, wait_until

# Calls in an hour, and the minutes within which a page is due.
PACES = {"day": (240, 20), "night": (40, 60)}
# The minutes before, of and after an incident. The first outlast the rules' windows of 30 minutes.
BEFORE, DURING, AFTER = 35, 90, 20
# These judge the machine that runs the check.
MACHINE_WARNINGS = {"VerdictCommitsSlow", "VerdictDiskSlow", "VerdictCheckerSlow", "VerdictClockSkew"}
# Rows mostly wait, so several run at once. They share the browser.
LANES = 4
BROWSER = threading.Lock()
# Nodes sample and share results once a second, so a row's few failures must be this much later than its successes.
ORDER_SECONDS = 2.5

Findings = list[dict[str, str]]


def expect(where: str, read: Callable[[], Findings], wanted: dict[str, str], ignored: tuple[str, ...] = ()) -> Findings:
    seen: Findings = []

    def matches() -> bool:
        seen[:] = read()
        pairs = {(each["code"], each["severity"]) for each in seen if each["code"] not in ignored}
        return {pair for pair in pairs if pair[1] != "note" or pair[0] in wanted} == set(wanted.items())

    try:
        wait_until("the findings match", matches)
    except TimeoutError:
        raise AssertionError(f"{where} should find {wanted}, but finds {json.dumps(seen, indent=1)}") from None
    return seen


def judge_findings(scene: Scene, wanted: dict[str, str], ignored: tuple[str, ...] = ()) -> None:
    sources = {f"node {node}": lambda node=node: scene.read("cluster", node) for node in NODES}
    sources["verdict status"] = lambda: json.loads(scene.command("status", "--json"))
    for where, read in sources.items():
        findings = expect(where, lambda read=read: read()["findings"], wanted, ignored)
        assert all(each["text"] and each["remedy"] for each in findings), findings
        severities = [each["severity"] for each in findings]
        assert severities == sorted(severities, key=("critical", "warning", "note").index), findings


def judge_console(scene: Scene, page: Browser, row: Row) -> None:
    # A follower's page must also show what only the leader sees.
    follower = scene.read("cluster")["leader"] % 3 + 1
    with BROWSER:
        page.driver.get(f"https://127.0.0.1:{scene.port + follower}/console/")
        page.submit("input[type=password]", scene.tokens["read"])
        wait_until("the console has judged", lambda: page.count(".finding, .notice.good"))
        shown = "return [...document.querySelectorAll('.finding')].map(each => ({...each.dataset}))"
        expect("the console", lambda: page.run(shown), row.findings)
        is_good = set(row.findings.values()) <= {"note"}
        assert bool(page.count(".notice.good")) == is_good, page.text()
        if os.environ.get("SCREENSHOTS"):
            page.look(f"incident-{row.name}")
        assert not (errors := page.errors()), errors
        page.driver.get("about:blank")


def judge_rules(scene: Scene, row: Row, pace: str) -> str:
    per_hour, due = PACES[pace]
    end = sum(phase.minutes for phase in scene.phases) - 1
    cured = end - AFTER if row.cure else end
    fired = alerts(scene.phases, per_hour, scene.directory / "rules.test.yml")
    story = f"by {pace}, with the cause from minute {BEFORE} to {cured}:\n" + "\n".join(map(str, fired))
    pages = [alert for alert in fired if alert.severity == "critical"]
    assert tuple(page.name for page in pages) == row.pages, f"other pages than {row.pages} {story}"
    warnings = {alert.name for alert in fired if alert.severity == "warning"} - MACHINE_WARNINGS
    assert warnings - set(row.may_warn) == set(row.warnings), f"other warnings than {row.warnings} {story}"
    if not pages:
        return f"no page by {pace}"
    assert BEFORE <= pages[0].first < BEFORE + due, f"the page is not on time {story}"
    assert all(page.minutes == page.last - page.first + 1 for page in pages), f"a page flaps {story}"
    for page, following in zip(pages, pages[1:], strict=False):
        assert following.first <= page.last + 1, f"a page resolves in silence {story}"
    assert pages[-1].last >= cured, f"the page ends before its cause {story}"
    assert not row.cure or pages[-1].last < end, f"the page outlasts its cause {story}"
    return f"a page after {pages[0].first - BEFORE + 1} min by {pace}"


def play(row: Row, page: Browser) -> str:
    with new_scene() as scene:
        row.prepare(scene)
        scene.start(*NODES)
        wait_until("the webhook is registered", lambda: scene.read("webhooks")["webhooks"][0]["registered"])
        scene.record(BEFORE, row.healthy)
        expect("a healthy cluster", lambda: scene.read("cluster")["findings"], {})
        time.sleep(ORDER_SECONDS)
        row.cause(scene)
        scene.record(DURING, row.during or row.healthy, row.delay)
        critical = {code for code, severity in row.findings.items() if severity == "critical"}
        if row in HARMLESS:
            # A false finding needs time to appear.
            time.sleep(ORDER_SECONDS)
        judge_findings(scene, row.findings)
        scene.record_findings(critical)
        judge_console(scene, page, row)
        if row.cure:
            row.cure(scene)
            scene.record(AFTER, row.healthy)
            judge_findings(scene, {}, row.lasting)
            scene.record_findings(set())
        scene.halt(*NODES)
        return ", ".join(judge_rules(scene, row, pace) for pace in row.paces)


def failure(row: Row, page: Browser) -> str | None:
    began = time.monotonic()
    try:
        result = play(row, page)
    except Exception:
        print(f"FAIL {row.name}", flush=True)
        return f"== {row.name}\n{traceback.format_exc()}"
    print(f"ok {row.name}: {result}; {time.monotonic() - began:.0f} s", flush=True)
    return None


def chosen_rows() -> list[Row]:
    table = {row.name: row for row in INCIDENTS + HARMLESS}
    names = os.environ.get("INCIDENTS", "").split() or [name for name, row in table.items() if not row.only_in_soak]
    if names == ["all"]:
        names = list(table)
    if unknown := set(names) - set(table):
        sys.exit(f"There is no row {', '.join(unknown)}; there are: {' '.join(table)}")
    rows = [table[name] for name in names]
    if any(row.needs_mount for row in rows) and subprocess.run(["unshare", "-mr", "true"]).returncode:
        print("Skipped: a small disk needs the right to create a mount namespace.")
        return [row for row in rows if not row.needs_mount]
    return rows


def main() -> None:
    rows = chosen_rows()
    with chromium() as page, ThreadPoolExecutor(LANES) as pool:
        failures = pool.map(lambda row: failure(row, page), rows)
        failed = {row.name: trace for row, trace in zip(rows, failures, strict=True) if trace}
    if failed:
        print(*failed.values(), sep="\n", flush=True)
        sys.exit(f'To play the failed rows again: INCIDENTS="{" ".join(failed)}" Tests/interop incidents')


if __name__ == "__main__":
    main()

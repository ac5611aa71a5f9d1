"""Stretches a few seconds of real metrics over hours, and asks promtool what the shipped rules make of them."""

import bisect
import itertools
import json
import os
import random
import re
import subprocess
import time
from dataclasses import dataclass
from pathlib import Path

RULES = Path("cluster/examples/prometheus/alerts.yml").resolve()
USED = set(re.findall(r"\b(?:verdict|process)_\w+", RULES.read_text()))
STARTED = "process_start_time_seconds"
# The rules hold a page for an hour after a node's start, so only a row's own restarts may be that recent.
FIRST_START = -86400
FINDINGS = "verdict_findings"
# These gauges grow with each call.
BACKLOGS = ("verdict_webhook_lag", "verdict_webhook_retries")
# These move only once an attempt has ended.
OUTCOMES = ("verdict_flow_outcomes_total", "verdict_outcome_causes_total", "verdict_webhook_deliveries_total")
# No call causes these. A busy machine may, and then they count once.
ACCIDENTS = (
    "verdict_raft_leader_changes_total",
    "verdict_raft_elections_won_total",
    "verdict_tls_handshake_failures_total",
)

# A node's values by series. It is empty if the node does not respond, and None if it is no target.
Scrape = dict[str, float] | None


def parse(page: str) -> dict[str, float]:
    """Keeps the metrics that the rules read. Dates count from now, because promtool's clock starts at 0."""
    values = {}
    for line in page.splitlines():
        series, _, value = line.rpartition(" ")
        name = series.partition("{")[0]
        if name in USED and (name != FINDINGS or 'severity="critical"' in series):
            is_date = name.endswith("_timestamp_seconds") and float(value)
            values[series] = float(value) - (int(time.time()) if is_date else 0)
    return values


def critical_codes(scrape: dict[str, float]) -> set[str]:
    listed = (series for series, value in scrape.items() if series.startswith(FINDINGS) and value)
    return {re.findall(r'code="(\w+)"', series)[0] for series in listed}


def is_counter(series: str) -> bool:
    return series.partition("{")[0].endswith(("_total", "_bucket", "_sum", "_count"))


@dataclass
class Phase:
    """Repeats for some minutes what `calls` real calls did between two scrapes of each node."""

    minutes: int
    calls: int
    before: dict[int, Scrape]
    after: dict[int, Scrape]
    # The minutes by which outcomes follow their calls, as when attempts must expire.
    delay: int = 0


def arrivals(per_hour: int, minutes: int) -> list[int]:
    """The number of calls by the end of each minute. They arrive irregularly, but alike in every run."""
    generator = random.Random(1)
    gaps = (generator.expovariate(per_hour / 60) for _ in itertools.count())
    times = list(itertools.takewhile(lambda at: at < minutes, itertools.accumulate(gaps)))
    return [bisect.bisect(times, minute + 1) for minute in range(minutes)]


def node_series(phases: list[Phase], node: int, per_hour: int) -> dict[str, dict[int, float]]:
    """Values by series and minute. What happened between two phases happens once."""
    samples: dict[str, dict[int, float]] = {"up": {}}
    # Thousands of counters never leave 0. They would take most of the time.
    counted = {series for phase in phases for series, value in (phase.after[node] or {}).items() if value}
    # When the node's process started, in real and in stretched time.
    started, stretched_start = None, FIRST_START
    # How far each counter is ahead of the real one.
    lead: dict[str, float] = {}
    for phase, start in zip(phases, itertools.accumulate((p.minutes for p in phases), initial=0), strict=False):
        before, after = phase.before[node], phase.after[node]
        if after is not None:
            samples["up"] |= {start + minute: int(bool(after)) for minute in range(phase.minutes)}
        if not after:
            continue
        if after[STARTED] != started:
            stretched_start = FIRST_START if started is None else start * 60
            started, lead = after[STARTED], {}
        calls = arrivals(per_hour, phase.minutes)
        ended = ([0] * phase.delay + calls)[: phase.minutes]
        for series, value in (after | {STARTED: stretched_start}).items():
            if is_counter(series) and series not in counted:
                continue
            values = [value] * phase.minutes
            if series.startswith(FINDINGS):
                # A finding needs as many calls as the real node got, or its page would be early. One success ends it.
                needed = phase.calls if value else 1
                values = [value if count >= needed else before.get(series, 0) for count in ended]
            elif is_counter(series) or series.startswith(BACKLOGS):
                first = value if series.startswith(ACCIDENTS) else before.get(series, 0)
                each = (value - first) / max(phase.calls, 1)
                counts = ended if series.startswith(OUTCOMES) else calls
                digits = 6 if "_seconds_sum" in series else 0
                values = [first + lead.get(series, 0) + round(each * count, digits) for count in counts]
                if is_counter(series):
                    lead[series] = values[-1] - value
            samples.setdefault(series, {}).update(enumerate(values, start))
    return samples


def input_series(phases: list[Phase], per_hour: int) -> list[dict[str, str]]:
    result, minutes = [], range(sum(phase.minutes for phase in phases))
    for node in phases[0].after:
        for series, values in node_series(phases, node, per_hour).items():
            name, _, labels = series.rstrip("}").partition("{")
            words = (f"{values[m]:f}" if m in values else "stale" if m - 1 in values else "_" for m in minutes)
            series = f'{name}{{job="verdict",instance="node-{node}",{labels}}}'
            result.append({"series": series, "values": " ".join(words)})
    return result


@dataclass
class Alert:
    name: str
    severity: str
    # The first and last minute in which it fired, and the number of minutes.
    first: int = 0
    last: int = 0
    minutes: int = 0


def alerts(phases: list[Phase], per_hour: int, file: Path) -> list[Alert]:
    """Every alert that fires. promtool prints a result only if it differs from the expected one, here none."""
    firing = 'ALERTS{alertstate="firing"}'
    measures = {
        "first": f"min_over_time(timestamp({firing})[1d:1m]) / 60",
        "last": f"max_over_time(timestamp({firing})[1d:1m]) / 60",
        "minutes": f"count_over_time({firing}[1d])",
    }
    query = " or ".join(f'label_replace({value}, "measure", "{name}", "", "")' for name, value in measures.items())
    end = sum(phase.minutes for phase in phases) - 1
    test = {
        "interval": "1m",
        "input_series": input_series(phases, per_hour),
        "promql_expr_test": [{"eval_time": f"{end}m", "expr": f"{query} or vector(0)", "exp_samples": []}],
    }
    file.write_text(json.dumps({"rule_files": [str(RULES)], "evaluation_interval": "1m", "tests": [test]}))
    # Less garbage collection saves a third of the time.
    environment = os.environ | {"GOGC": "800", "GOMAXPROCS": "1"}
    run = subprocess.run(["promtool", "test", "rules", file], capture_output=True, text=True, env=environment)
    samples = re.findall(r"\{(.*?)\} ([\d.E+-]+)", (run.stdout + run.stderr).partition("got: ")[2])
    assert ("", "0E+00") in samples, run.stdout + run.stderr
    found: dict[str, Alert] = {}
    for text, value in samples:
        if labels := dict(re.findall(r'(\w+)="(.*?)"', text)):
            measure = labels.pop("measure")
            alert = found.setdefault(str(labels), Alert(labels["alertname"], labels["severity"]))
            setattr(alert, measure, round(float(value)))
    return sorted(found.values(), key=lambda alert: alert.first)

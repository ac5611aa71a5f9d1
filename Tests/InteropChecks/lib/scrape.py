"""Runs Prometheus with the example configuration against a real cluster."""

import http.client
import json
import re
import signal
import subprocess
import urllib.parse
from contextlib import ExitStack, closing
from pathlib import Path

from kit.carrier import PLACED, carriers
from kit.checker import checker

from cluster import NODES, Cluster, local_cluster, new_webhook_secret, substitute, wait_until

EXAMPLES = Path("cluster/examples")


def query(port: int, expression: str) -> list[object]:
    with closing(http.client.HTTPConnection("127.0.0.1", port, timeout=10)) as connection:
        connection.request("GET", "/api/v1/query?" + urllib.parse.urlencode({"query": expression}))
        response = connection.getresponse()
        body = response.read()
    if response.status == 503:
        raise ConnectionError("Prometheus is still starting")
    assert response.status == 200, f"{expression}: {body!r}"
    return json.loads(body)["data"]["result"]


def dashboard_queries() -> list[str]:
    text = substitute(
        (EXAMPLES / "grafana/verdict.json").read_text(),
        {"$job": "verdict", "$instance": ".*", "$__rate_interval": "1m"},
    )
    return [target["expr"] for panel in json.loads(text)["panels"] for target in panel.get("targets", [])]


def exceed_limit(cluster: Cluster) -> None:
    """Places one call, and has each node refuse another."""
    body = {"flow": "otp", "dial": {"to": PLACED}}
    statuses = [
        cluster.request(node, "PUT", f"/v1/attempts/va_{number}", body, "ingest")[0]
        for number, node in enumerate((1, *NODES))
    ]
    assert statuses == [201, 429, 429, 429], statuses


def main() -> None:
    with local_cluster() as cluster, ExitStack() as stack:
        rules = (EXAMPLES / "prometheus/alerts.yml").read_text()
        (cluster.directory / "alerts.yml").write_text(substitute(rules, {"interval: 1m": "interval: 1s"}))
        configuration = cluster.directory / "prometheus.yml"
        example = (EXAMPLES / "prometheus/prometheus.yml").read_text()
        configuration.write_text(substitute(example, cluster.addresses | {"15s": "1s"}))
        webhook = f"webhooks: {{crm: {{url: 'http://127.0.0.1:{cluster.port}/'}}}}"
        cluster.configure({"allowed_targets:": f"{webhook}, allowed_targets:"})
        cluster.set_webhook_secrets({"crm": [new_webhook_secret()]})
        cluster.configure({"count: 100, seconds: 10": "count: 1, seconds: 600"})
        stack.enter_context(carriers(cluster))
        stack.enter_context(checker(cluster))
        cluster.start(*NODES)
        subprocess.run(["promtool", "check", "metrics"], input=cluster.get(1, "/metrics")[1], check=True)
        cluster.run(
            "prometheus",
            "prometheus",
            f"--config.file={configuration}",
            f"--storage.tsdb.path={cluster.directory}/tsdb",
            f"--web.listen-address=127.0.0.1:{cluster.port}",
        )

        def returns(count: int, expression: str) -> None:
            wait_until(f"{expression} has {count} series", lambda: len(query(cluster.port, expression)) == count)

        returns(3, "min_over_time(verdict_ready[3s]) == 1 and count_over_time(verdict_ready[1m]) > 2")
        # Any other program that writes to this disk makes its forecast fall.
        returns(0, 'ALERTS{alertname!="VerdictDiskFilling"}')
        call = [cluster.binary, "call", "--cluster", cluster.directory / "cluster.json"]
        subprocess.run(call, check=True)
        subprocess.run([*call, "--provider", "vonage", "--flow", "payment", "--keys", "9"], check=False)
        for labels in ('flow="login", state="verified", platform="twilio"', 'state="rejected", platform="vonage"'):
            returns(1, f"sum(verdict_flow_outcomes_total{{{labels}}}) == 1")
        returns(1, 'sum(verdict_fraud_reports_total{flow="payment"}) == 1')
        for expression in dashboard_queries():
            # An idle cluster has no errors, and none of its clients expires.
            if not expression.endswith("> 0") and "verdict_client_expiry" not in expression:
                wait_until(f"{expression} has data", lambda e=expression: query(cluster.port, e))
            else:
                query(cluster.port, expression)
        returns(1, 'ALERTS{alertname="VerdictFraudReported", flow="payment"}')
        exceed_limit(cluster)
        returns(1, 'sum(verdict_refusals_total{reason="dial_limit_number"}) == 3')
        returns(1, 'sum(verdict_dials_total{carrier="trial", status="placed"}) == 1')
        returns(1, 'ALERTS{alertname="VerdictNumberLimitReached"}')
        for node in (1, 2):
            cluster.stop(node, 9)
        returns(1, 'ALERTS{alertname="VerdictNoMajority"}')
        configuration.write_text(re.sub(r"targets: \[.*\]", "targets: []", configuration.read_text()))
        cluster.processes["prometheus"].send_signal(signal.SIGHUP)
        returns(1, 'ALERTS{alertname="VerdictNotMonitored", job="verdict"}')


if __name__ == "__main__":
    main()

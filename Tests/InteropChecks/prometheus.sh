#!/usr/bin/env bash
# Checks the alert rules, the scrape configuration, the dashboard's queries and a node's metrics with Prometheus.
source Tests/InteropChecks/common.bash
need python3
need_server prometheus

examples=cluster/examples/prometheus
promtool check rules --lint-fatal "$examples/alerts.yml"
promtool test rules "$examples/alerts.test.yml"
sed -n 's/^ *- alert: //p' "$examples/alerts.yml" | while read -r alert; do
    grep -qF "alertname=\"$alert\"" "$examples/alerts.test.yml" || { echo "$alert has no test" && exit 1; }
done
exec python3 Tests/InteropChecks/lib/scrape.py

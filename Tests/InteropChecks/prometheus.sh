#!/usr/bin/env bash
# Checks the alert rules, the scrape configuration, the dashboard's queries and a node's metrics with Prometheus.
source Tests/InteropChecks/common.bash
need python3
need_server prometheus

for rules in cluster/examples/prometheus/{alerts,backup-alerts}; do
    promtool check rules --lint-fatal "$rules.yml"
    promtool test rules "$rules.test.yml"
    sed -n 's/^ *- alert: //p' "$rules.yml" | while read -r alert; do
        grep -qF "alertname=\"$alert\"" "$rules.test.yml" || { echo "$alert has no test" && exit 1; }
    done
done
exec python3 Tests/InteropChecks/lib/scrape.py

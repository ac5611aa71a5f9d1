#!/usr/bin/env bash
# Plays incidents and harmless events on real nodes, and judges the findings, the console and the alert rules.
# INCIDENTS=all adds the rows that CI has no time for; INCIDENTS="NAME…" plays only those.
source Tests/InteropChecks/common.bash
need python3 python3-selenium chromium chromium-driver fonts-dejavu-core
need_server prometheus
exec /usr/bin/python3 Tests/InteropChecks/lib/incidents.py

#!/usr/bin/env bash
# Makes calls through two regions and a tie-breaker, while one region loses its proxy and then dies.
source Tests/InteropChecks/common.bash
need python3
exec python3 Tests/InteropChecks/lib/tie_breaker.py

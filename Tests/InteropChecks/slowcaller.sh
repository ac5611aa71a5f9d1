#!/usr/bin/env bash
# Plays a caller who is always 13 s behind, against the flow of docs/build/accessibility.md and the default timeout.
source Tests/InteropChecks/common.bash
need python3

exec python3 Tests/InteropChecks/lib/slow_caller.py

#!/usr/bin/env bash
# Kills the manual's feed consumer again and again; it must process each outcome exactly once.
source Tests/InteropChecks/common.bash
need python3
exec python3 Tests/InteropChecks/lib/consumer.py

#!/usr/bin/env bash
# Moves the nodes' clocks 1,000 days ahead for 3 s, and again for CLOCK_SECONDS, beside the example backend.
source Tests/InteropChecks/common.bash
need python3

need_example_packages
# As on a host, where remedies name the program without its path.
PATH=$(dirname "$VERDICT_BINARY"):$PATH
PYTHONPATH=.build-tools/examples exec python3 Tests/InteropChecks/lib/wrong_clocks.py 3 "${CLOCK_SECONDS:-10}"

#!/usr/bin/env bash
# Runs the guide for an existing IVR while the leader is killed, and lets a cancel overtake its open.
source Tests/InteropChecks/common.bash
need python3 curl openssl

need_example_packages
python3 Tests/InteropChecks/lib/existing_ivr.py
PYTHONPATH=.build-tools/examples:cluster/examples exec python3 Tests/InteropChecks/lib/overtaken_open.py

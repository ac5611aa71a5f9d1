#!/usr/bin/env bash
# Runs the guide for an existing IVR while the leader is killed, and lets a cancel overtake its open.
# Also runs the steps for a typed code, which lets a person in once.
source Tests/InteropChecks/common.bash
need python3 curl jq openssl

need_example_packages
python3 Tests/InteropChecks/lib/existing_ivr.py
python3 Tests/InteropChecks/lib/typed_code.py
PYTHONPATH=.build-tools/examples:cluster/examples exec python3 Tests/InteropChecks/lib/overtaken_open.py

#!/usr/bin/env bash
# Runs the manual's webhook receiver; it must store each outcome once, and refuse a wrong signature.
source Tests/InteropChecks/common.bash
need python3

need_pypi receiver flask standardwebhooks
PYTHONPATH=$PWD/.build-tools/receiver exec python3 Tests/InteropChecks/lib/example_receiver.py

#!/usr/bin/env bash
# Runs the manual's proof example in a threaded Flask server, with proofs from a real cluster.
source Tests/InteropChecks/common.bash
need python3 python3-flask python3-jwt python3-cryptography
exec /usr/bin/python3 Tests/InteropChecks/lib/proofs.py

#!/usr/bin/env bash
# Runs the real .ci/run, Tests/run and Tests/interop in a tree whose build, linters, tests and checks are stand-ins.
source Tests/InteropChecks/common.bash
need python3
exec python3 Tests/InteropChecks/lib/stages.py

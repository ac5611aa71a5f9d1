#!/usr/bin/env bash
# Runs docs/connect/test-your-integration.md as printed, and then misuses a local cluster with regions.
source Tests/InteropChecks/common.bash
need python3 curl
need_pypi pytest pytest

PYTHONPATH=$PWD/.build-tools/pytest exec python3 Tests/InteropChecks/lib/integration.py

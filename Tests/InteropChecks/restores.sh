#!/usr/bin/env bash
# Takes the example backend through a return to copied directories, and through a restore.
source Tests/InteropChecks/common.bash
need python3

need_example_packages
PYTHONPATH=.build-tools/examples exec python3 Tests/InteropChecks/lib/restores.py

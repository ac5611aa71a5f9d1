#!/usr/bin/env bash
# Returns a cluster to copies of its files, after a move and with rsync.
source Tests/InteropChecks/common.bash
need python3
need_server rsync

exec python3 Tests/InteropChecks/lib/copies.py

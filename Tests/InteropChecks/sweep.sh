#!/usr/bin/env bash
# Puts costly text into every part of every request and of every service's response, and counts a node's work.
# With TIMED=1 it runs the node without valgrind, tries more texts, and prints the slowest inputs.
source Tests/InteropChecks/common.bash
need python3 valgrind openssl

with_vendor_sdks Tests/InteropChecks/lib/sweep.py

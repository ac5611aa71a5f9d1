#!/usr/bin/env bash
# Compares the requests with which Verdict places calls with those of the vendors' SDKs, and plays each call.
source Tests/InteropChecks/common.bash
need python3

with_vendor_sdks Tests/InteropChecks/lib/carriers.py

#!/usr/bin/env bash
# Plays calls of every flow on every platform, with signatures and documents checked by the vendors' SDKs.
source Tests/InteropChecks/common.bash
need python3 w3c-sgml-lib

with_vendor_sdks Tests/InteropChecks/lib/platforms.py

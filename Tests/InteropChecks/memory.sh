#!/usr/bin/env bash
# Fills three nodes whose memory is capped with the largest opens and with late callbacks, and restarts them.
source Tests/InteropChecks/common.bash
need python3 util-linux

Tests/memory small late

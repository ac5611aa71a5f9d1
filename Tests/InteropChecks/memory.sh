#!/usr/bin/env bash
# Fills three nodes whose memory is capped with the largest opens, decides those and restarts the nodes.
source Tests/InteropChecks/common.bash
need python3 util-linux

Tests/memory small

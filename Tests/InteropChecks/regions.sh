#!/usr/bin/env bash
# A short run of cluster/regions --calls on both layouts.
source Tests/InteropChecks/common.bash
need python3
report=$(mktemp)
trap 'rm -f "$report"' EXIT
short=(--calls --warmup 3 --seconds 11 --rate 2)

cluster/regions "${short[@]}" --losses cut,no-egress --report "$report"
grep -Eq 'None of 1[0-9]{2} calls was lost' "$report"

cluster/regions "${short[@]}" --matrix 2+2+1 --losses killed --json | tee "$report"
python3 -c '
import json, sys
(row,) = json.load(sys.stdin)["losses"]
assert row["asked"] == row["delivered"] and row["rung"] == row["verified"] >= 50
' <"$report"

#!/usr/bin/env bash
# Runs one short round of cluster/compare against real servers. It asserts no timing.
source Tests/InteropChecks/common.bash
need python3

work=$(mktemp -d -p /var/tmp)
trap 'rm -rf -- "$work"' EXIT
chmod 711 "$work"
cluster/compare --rounds 1 --seconds 1 --warmup 0 --connections 8 --data "$work" \
    --json --report "$work/report.html" >"$work/report.json"

python3 - "$work" <<'PYTHON'
import json, pathlib, sys

work = pathlib.Path(sys.argv[1])
results = json.loads((work / "report.json").read_text())["results"]
expected = [(w, s) for w in ("fresh", "dup") for s in ("verdict", "postgresql", "etcd")]
assert [(row["workload"], row["system"]) for row in results] == expected, results
assert all(row["rate"] > 0 and row["cpu_us"]["server"] > 0 for row in results), results
assert "<svg" in (work / "report.html").read_text()
assert sorted(path.name for path in work.iterdir()) == ["report.html", "report.json"], "files were left"
PYTHON
left=$(
    find /proc -maxdepth 2 -name cwd -lname "$work/*" 2>/dev/null || true
    grep -ls "$work/[v]erdict-compare" /proc/[0-9]*/cmdline || true
)
[ -z "$left" ] || { echo "servers are still running: $left" >&2 && exit 1; }

#!/usr/bin/env bash
# Fails if docs/openapi.yaml would break a client that was generated from the last release's description.
source Tests/InteropChecks/common.bash
need git python3 python3-yaml

/usr/bin/python3 Tests/InteropChecks/lib/compatibility_test.py
read -r version commit < <(tail -n 1 Tests/releases.txt)
if [ "$(git rev-parse --is-shallow-repository)" != false ] && ! git cat-file -e "$commit"; then
    echo "Skipped: comparing with release $version needs the git history."
    exit
fi
released=$(git show "$commit:docs/openapi.yaml")
/usr/bin/python3 Tests/InteropChecks/lib/compatibility.py /dev/stdin docs/openapi.yaml <<<"$released"
echo "Clients of release $version keep working."

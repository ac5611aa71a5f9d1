#!/usr/bin/env bash
# Edits the files of `verdict init` with the example script verdict-edit, also with mistakes.
source Tests/InteropChecks/common.bash
script=$PWD/cluster/examples/verdict-edit
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
cd "$work"
ln -s "$VERDICT_BINARY" verdict
PATH=$work:$PATH
verdict init --dir 'our prod' --cluster prod --tie-breaker c=10.0.3.1 \
    --node a=10.0.1.1 --node a=10.0.1.2 --node b=10.0.2.1 --node b=10.0.2.2 >/dev/null

# edit SED-SCRIPT
edit() { echo "$1" >edit.sed && VISUAL="sed -i -f $work/edit.sed" "$script" 'our prod/' 2>&1; }
refused() { ! edit "$1" >output && grep "$2" output; }
nodes_with() { grep -l "$1" 'our prod'/node-*/*.json5 | grep -o 'node-.' | paste -sd ' '; }

echo "== A drained node gets the edit, and a tie-breaker does not"
sed -i 's/^  state:/  placement: {lead: false},\n&/' 'our prod/node-3/verdict.json5'
token=$(verdict local token read --dir 'our prod')
edit "s/$token/a-new-token-of-sufficient-length-0123456789/" | grep 'node-5 is a tie-breaker'
same "$(nodes_with "$token")" node-5
same "$(stat -c %a 'our prod/node-2/secrets.json5')" 600
same "$(nodes_with 'http: "10.0.1.2:8443",$')" node-2

echo "== A typo reaches no other node, and the next run continues the edit"
refused 's/lock_seconds: 900/lock_secnods: 901/' 'run this command again'
same "$(nodes_with 901,)" node-1
edit s/secnods/seconds/ >/dev/null
same "$(nodes_with 'lock_seconds: 901')" "node-1 node-2 node-3 node-4"

echo "== An edit of a node's own line is refused"
refused 's|^// Node 1 of|// The node 1 of|' 'edit each other node directly, and then delete'
edit 's|^// The node 1 of|// Node 1 of|' | grep 'Nothing was changed'

echo "== A failed editor leaves no unfinished edit behind"
refused 'no such command' 'nothing was changed'
same "$(find 'our prod' -name '.*')" ""

echo "== Windows' line endings"
edit 's/lock_seconds: 901/lock_seconds: 902/; s/$/\r/' >/dev/null
same "$(nodes_with 'lock_seconds: 902')" "node-1 node-2 node-3 node-4"
same "$(find 'our prod' -name '.*')" ""

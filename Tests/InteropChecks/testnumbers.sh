#!/usr/bin/env bash
# Runs the script of docs/build/backend.md on free ports, and compares its outcomes with the page's table.
source Tests/InteropChecks/common.bash
need python3 curl

page=$PWD/docs/build/backend.md
port=$(PYTHONPATH=Tests/InteropChecks/lib python3 -c 'import cluster; print(cluster.free_base_port())')
work=$(mktemp -d)
trap 'tail -n 20 "$work"/*.log || true; rm -rf "$work"' EXIT
cd "$work"
ln -s "$VERDICT_BINARY" verdict
# Prints the blocks of one language from the section on CI.
blocks() {
    sed -n '/^## Test your flows in CI$/,$p' "$page" |
        awk -v fence='```'"$1" '/^```/ { inside = $0 == fence; next } inside'
}
blocks json5 >settings.json5
blocks sh | sed -E "s/(--base-port) [0-9]+/\1 $port/; s/:8301/:$((port + 1))/" >page.sh
PATH=$work:$PATH timeout 180 bash page.sh >page.log

expected=$(awk -F '`' '/^\| `\+/ { print "test_" substr($2, length($2)), $4, $6 }' "$page")
[ -n "$expected" ]
same "$(awk '/^[0-9]/ { print $5, $3, $6 }' page.log | sort)" "$expected"
# The page of the `speak` flow has let the person in.
grep '"attempt":"test_page".*"call_verified":true' page.log
# A cluster that stayed would answer the next run without a call.
[ ! -e .verdict ]

# Nobody has judged the digits while the checker is down, so they must not count as wrong.
(
    trap 'jobs -pr | xargs -r kill; wait' EXIT
    ./verdict local up --nodes 1 --backend "$((port + 2))" --base-port "$port" >node.log &
    ./verdict local wait
    ./verdict phone >unchecked.log 2>&1 &
    until grep -qs 'Waiting for calls' unchecked.log; do kill -0 $! && sleep 0.1 || exit 1; done
    ./verdict attempt open unchecked --flow pin --subject ann --expires-in 15 --dial +15005550205
    same "$(timeout 60 ./verdict feed --follow --limit 1 | awk '/^[0-9]/ { print $3 }')" expired

    # A backend that always dials takes the spoken code from the phone's output.
    kill $! && { wait $! || true; }
    ./verdict phone --keys 1 >spoken.log 2>&1 &
    eventually grep -qs 'Waiting for calls' spoken.log
    ./verdict attempt open spoken --flow otp --dial +12025550101
    eventually grep -q 'Your code is' spoken.log
    code=$(grep -om1 'Your code is [0-9, ]*' spoken.log | tr -dc 0-9)
    curl -sS "127.0.0.1:$((port + 1))/v1/attempts/spoken/callbacks" -d event=digits -d "digits=$code" \
        -H "Authorization: Bearer $(./verdict local token ingest)" -H 'Idempotency-Key: 1' | grep '"call_verified":true'

    # The account's "4, 5" is not the drawn digits, and each command refuses another notation of the amount.
    flow='wire: {kind: "approve", drawn_digits: 2, prompt: "Enter {drawn_digits} to pay {amount} to {account}.",'
    flow+=' decimal_mark: ".",'
    sed -i "s/^  flows: {/& $flow variables: {amount: 'money', account: 'characters'}},/" .verdict/node-1.json5
    ./verdict reload "$(grep -oP '"pid" *: *\K[0-9]+' .verdict/cluster.json)"
    values=(--variable account=123456 --variable 'amount=8,85 EUR')
    {
        ./verdict attempt open wire --flow wire --dial +15005550200 "${values[@]}" && exit 1
        ./verdict call --flow wire "${values[@]}" </dev/null && exit 1
        ./verdict flow preview wire --config .verdict/node-1.json5 "${values[@]}" && exit 1
    } >wire.log 2>&1
    same "$(grep -c "does not follow the flow's decimal_mark" wire.log)" 3
    values=("${values[@]/,/.}")
    ./verdict attempt open wire --flow wire --dial +15005550200 "${values[@]}"
    ./verdict call --flow wire "${values[@]}" </dev/null >>wire.log
    same "$(timeout 60 ./verdict feed --follow --limit 4 | awk '$5 == "wire" { print $3 }')" verified
)

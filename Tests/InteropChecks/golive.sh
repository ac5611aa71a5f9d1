#!/usr/bin/env bash
# Follows go-live.md on three packaged hosts, behind HAProxy, with a carrier and a receiver of its own.
source Tests/InteropChecks/common.bash
need python3
need_server haproxy
need_example_packages
repository=$PWD
source Tests/InteropChecks/lib/packaged_hosts.bash

outside() { PYTHONPATH=$repository/.build-tools/examples python3 "$repository/Tests/InteropChecks/lib/go_live.py" "$@"; }
step() { block go-live "$@"; }
on_node() { on "$1" "$(step "${@:2}" | sed "s/^n=1$/n=$1/; s/^address=10.0.1.1$/address=10.0.$1.1/")"; }
# The page keeps one shell open on the administration machine.
variables=$(grep -hE '^(phone=|backend=|payment\+?=|support=)' $manual/go-live.md)
variables=${variables//BACKEND_TOKEN/$(printf '6%.0s' {1..64})}
variables=${variables//SUPPORT_TOKEN/$(printf '5%.0s' {1..64})}
administer() { on admin "$variables"$'\n'"$(step "$@" | grep -vE '^(backend|support)=')"; }
# from ADDRESS HEADING [NUMBER]: runs a block on a machine with that address.
from() { variables+=$'\n'"curl() { command curl --interface $1 \"\$@\"; }" administer "${@:2}"; }
backend=10.9.0.1 staff=10.8.0.1 internet=203.0.113.1

echo "== What the reader brings: addresses, names, a certificate and HAProxy"
printf '%s\n' '127.0.0.1 localhost' '10.0.1.1 us.verdict.example' '10.0.2.1 eu.verdict.example' \
    '10.0.3.1 ap.verdict.example' '10.0.9.1 bank.example' '10.0.2.1 support.verdict.example' >/etc/hosts
for address in 10.0.{1,2,3,9}.1 $backend $staff $internet; do ip address add "$address/32" dev lo; done
openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=public -keyout public.key \
    -addext "subjectAltName=$(printf 'DNS:%s,' {us,eu,ap,support}.verdict.example)DNS:bank.example" \
    -out /usr/local/share/ca-certificates/public.crt 2>/dev/null
update-ca-certificates >/dev/null
cat /usr/local/share/ca-certificates/public.crt public.key >admin/home/verdict.example.pem
chown runbook admin/home/verdict.example.pem
haproxy=$repository/.build-interop/packages/haproxy
install "$haproxy/usr/sbin/haproxy" /usr/sbin/
find "$haproxy" -name '*.so.*' -exec cp -a {} /usr/local/lib/ \;
ldconfig
useradd --system haproxy || id haproxy
mkdir -p /etc/haproxy

echo "== The finished files are those of the page, and earn no note"
administer '1. Create the files' | grep 'prod/node-1/secrets.json5'
# The reader's editor, which runs once, pastes the files that the page lists.
cp -a admin/home/prod/node-1 /run/edited
outside edit $manual/go-live.md /run/edited
cat >/usr/local/bin/vi <<'SCRIPT'
#!/bin/sh
echo >>edits
for file; do cat "/run/edited/${file##*/}" >"$file"; done
SCRIPT
chmod +x /usr/local/bin/vi
summaries=$(administer '2. Add the carrier' 2>&1)
same "$(wc -l <admin/home/edits)" 1
for n in 1 2 3; do
    summaries+=$'\n'$(on admin "verdict check-config prod/node-$n/verdict.json5" 2>&1 | tee summary)
    grep '^carrier  main' summary
    grep -E "^ +\"$n\": " admin/home/prod/node-$n/secrets.json5 >/dev/null
    same "$(stat -c %a admin/home/prod/node-$n/secrets.json5)" 600
done
fails grep -E '^(note|warning)' <<<"$summaries"

echo "== Start"
secret=$(administer '3. Give the receiver its secret')
outside serve admin/home/verdict.example.pem "$secret" >outside.log &
eventually grep -q listening outside.log
for n in 1 2 3; do
    send $n prod/node-$n
    on_node $n '4. Start the nodes'
done
administer '4. Start the nodes' 2
administer '5. Start the balancers'
# The page's values are those of the example, and of this network.
same "$(grep -cxFf <(step '5. Start the balancers' 2) admin/home/prod/haproxy.cfg)" 6
for n in 1 2 3; do
    send $n prod/haproxy.cfg verdict.example.pem
    # The hosts share one network, so a balancer at every address would take the other hosts' requests too.
    sed -i "s/bind :443 /bind 10.0.$n.1:443 /" $n/home/haproxy.cfg
    on_node $n '5. Start the balancers' 3
done

# pay NAME HEADING: opens a payment with the section's first block, and waits until the payer has heard it.
pay() {
    from $backend "$2" | tee "$1.new"
    fails grep warnings "$1.new"
    eventually grep "$1 heard .*You are paying 12 euros.* 50 cents to Acme" outside.log
}
# approve NAME HEADING NUMBER: the payer reads the code from the screen, and the block shows the outcome.
approve() {
    mv "$1.new" "$1.opened"
    from $backend "${@:2}" | tee result
    grep -q '"state":"verified"' result
    eventually grep "received $1 verified" outside.log
}

echo "== Test the carrier, and verify a payment"
administer '6. Test the carrier'
pay pay_1 '7. Verify a payment'
approve pay_1 '7. Verify a payment' 2
for region in us eu ap; do grep "called back at https://$region.verdict.example" outside.log; done
from $internet '7. Verify a payment' | grep 'The proxy does not pass'

echo "== Support gets in from its own network, and its token reads nothing at the public port"
from $staff '8. Let support in' | grep '"locked":false'
fails from $internet '8. Let support in'
for address in $staff $internet; do same "$(from "$address" '8. Let support in' 2 | tail -n 1)" 403; done
fails grep subjects/ann ./?/balancer

echo "== Each balancer prefers its own node"
for pair in us:1 eu:2 ap:3; do
    keys=https://${pair%:*}.verdict.example/.well-known/jwks.json
    [ "$(curl -si "$keys" "$keys" "$keys" | grep -ci "^verdict-node: ${pair#*:}")" -ge 2 ]
done

echo "== A payment survives the loss of its host"
pay pay_2 '9. Lose a host during a call'
on_node 1 '9. Lose a host during a call' 2
approve pay_2 '9. Lose a host during a call' 3
grep 'pay_2 fell back' outside.log
on_node 1 '9. Lose a host during a call' 4
eventually on admin 'verdict status --can-stop 2 --cluster prod/cluster.json'

echo "== The cluster is founded once, and its nodes wait after all disks are lost"
fails administer '4. Start the nodes' 2
for n in 1 2 3; do on $n 'sudo systemctl disable --now verdict'; done
for n in 1 2 3; do
    find $n/disk -mindepth 1 -delete
    on $n 'sudo systemctl enable --now verdict'
done
waits() { curl -s --cacert admin/home/prod/ca.pem "https://10.0.$1.1:8443/readyz" | grep 'mount its disks.*verdict bootstrap'; }
for n in 1 2 3; do eventually waits $n; done
fails on admin 'verdict status --cluster prod/cluster.json' | tee status
same "$(grep -c ' forming ' status)" 3
grep -F '[not_founded]' status
grep ': 1 problem$' status

echo "== No block was left out"
same "$(sort -u used | grep -c '^go-live ')" "$(grep -cE '```(sh|haproxy)' $manual/go-live.md)"

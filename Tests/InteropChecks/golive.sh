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
administer() { on admin "$(grep -hE '^(us|phone|attempt)=' $manual/go-live.md)"$'\n'"$(step "$@")"; }

echo "== What the reader brings: addresses, names, a certificate and HAProxy"
printf '%s\n' '127.0.0.1 localhost' '10.0.1.1 us.verdict.example' '10.0.2.1 eu.verdict.example' \
    '10.0.3.1 ap.verdict.example' '10.0.9.1 bank.example' '10.0.2.1 support.verdict.example' >/etc/hosts
for address in 10.0.{1,2,3,9}.1 10.8.0.1; do ip address add "$address/32" dev lo; done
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
outside edit $manual/go-live.md admin/home/prod
summaries=$(administer '2. Add the carrier' 3 2>&1)
same "$(grep -c ': good$' <<<"$summaries")" 3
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
for n in 1 2 3; do
    send $n prod/haproxy.cfg verdict.example.pem
    # The hosts share one network, so a balancer at every address would take the other hosts' requests too.
    sed -i "s/bind :443 /bind 10.0.$n.1:443 /" $n/home/haproxy.cfg
    on_node $n '5. Start the balancers' 2
    same "$(grep 'weight 256 check' /etc/haproxy/haproxy.cfg | awk '{ print $2 }')" node$n
done

echo "== Test the carrier, and verify a payment"
administer '6. Test the carrier'
administer '7. Verify a payment' | tee opened.new
# The payer reads the code from the screen.
mv opened.new opened
result=$(administer '7. Verify a payment' 2)
echo "$result"
grep -q '"state":"verified"' <<<"$result"
fails grep warnings opened
for region in us eu ap; do grep "called back at https://$region.verdict.example" outside.log; done
grep 'heard .*You are paying 12 euros.* 50 cents to Acme' outside.log
eventually grep 'received pay_1 verified' outside.log

echo "== Support gets in from its own network, and unlocks only at the internal listener"
token=$(printf '5%.0s' {1..64})
unlock=$(step '8. Let support in' | sed "s/SUPPORT_TOKEN/$token/")
from_staff=${unlock//curl/curl --interface 10.8.0.1}
on admin "$from_staff" | grep '"locked":false'
fails on admin "$unlock"
on admin "${from_staff//:8444/}" | grep 404
fails grep subjects/ann ./?/balancer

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
same "$(sort -u used | grep -c '^go-live ')" "$(grep -c '```sh' $manual/go-live.md)"

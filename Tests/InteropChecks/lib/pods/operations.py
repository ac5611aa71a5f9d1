"""Follows docs/operate/kubernetes.md from the first start to a restore, in real pods.

Usage: operations.py WORK, as process 1 of `isolate`. Tests/kubernetes prepares the directory.
"""

import json
import os
import re
import shutil
import socket
import ssl
import subprocess
import sys
import time
from pathlib import Path

from kube import CONTROL_PLANE, INTERNET, SPARE_WORKER, Kubernetes, kubectl, listed, succeeds
from operator_shell import Operator
from traffic import TARGET, TWILIO_SECRET, Caller, Traffic, balancer_addresses

from cluster import substitute, wait_until

STATUS = "kubectl -n verdict exec service/verdict -- verdict status"
# The tag under which the same image plays the next release.
NEXT_RELEASE = "99.0.0"
DAY_SECONDS = 86_400


def pods() -> dict[int, dict]:
    return {int(pod["metadata"]["labels"]["node"]): pod for pod in listed("pods", "--selector", "app=verdict")}


def container_ids() -> dict[int, str]:
    return {node: pod["status"]["containerStatuses"][0]["containerID"] for node, pod in pods().items()}


def served_certificate(pod: dict, ca: Path) -> bytes:
    tls = ssl.create_default_context(cafile=ca)
    with socket.create_connection((pod["status"]["podIP"], 8443), timeout=10) as connection:
        with tls.wrap_socket(connection, server_hostname="verdict.internal") as session:
            return session.getpeercert(binary_form=True)


def may_evict(node: int) -> bool:
    pod = f"verdict-{node}-0"
    eviction = Path("eviction.json")
    eviction.write_text(json.dumps({"apiVersion": "policy/v1", "kind": "Eviction", "metadata": {"name": pod}}))
    url = f"/api/v1/namespaces/verdict/pods/{pod}/eviction?dryRun=All"
    return succeeds("create", "--raw", url, "--filename", str(eviction))


def install() -> None:
    operator.run(
        "openssl req -x509 -newkey rsa:2048 -noenc -subj /CN=verdict.example -keyout key.pem -out chain.pem 2>&1",
        "cat chain.pem key.pem >verdict.example.pem",
    )
    operator.follow("Install")
    assert operator.follow("Run a command").count("all is well") == 2
    operator.run(f"sed -i 's|10.9.0.0/16|{CONTROL_PLANE}|' haproxy.cfg")
    operator.follow("Put a balancer in front")
    assert {node: pod["spec"]["nodeName"] for node, pod in pods().items()} == {n: f"worker-{n}" for n in (1, 2, 3)}


def check_who_gets_in() -> None:
    for address in balancer_addresses():
        # A cloud balancer that proxies would connect from the backend's network.
        for source, status in ((INTERNET, "403"), (CONTROL_PLANE, "401")):
            options = f"--interface {source} --resolve verdict.example:443:{address} --cacert chain.pem"
            output = operator.run(operator.block("Check who gets in", 1, {"curl": f"curl {options}"}))
            assert output.split()[-1] == status, output


def store_what_no_secret_holds() -> None:
    def stored() -> list[str]:
        return [secret["metadata"]["resourceVersion"] for secret in listed("secrets")]

    before = stored()
    operator.run("cp -a prod/node-3 intact")
    for mistake, cause in (
        ("ln -sf ../ca.pem ca.pem", "link or directory prod/node-3/ca.pem"),
        ("mkdir tls && mv node.key tls && sed -i 's|node.key|tls/&|g' verdict.json5", "directory prod/node-3/tls"),
        ("sed -i 's|ca.pem|../&|' verdict.json5", "ca.pem"),
    ):
        operator.run("cd prod/node-3", mistake, "verdict check-config verdict.json5")
        output = operator.run("./verdict-pods store", status=1)
        assert cause in output and "no Secret was changed" in output, output
        operator.run("rm -r prod/node-3", "cp -a intact prod/node-3")
    assert stored() == before
    operator.run("rm -r prod/node-3", "ln -s ../intact prod/node-3")
    assert "secret/verdict-3" in operator.run("./verdict-pods store")
    operator.run("rm prod/node-3", "mv intact prod/node-3")


def hold_a_caller() -> None:
    entry = f'twilio: {{ secrets: ["{TWILIO_SECRET}"] }},'
    operator.run(f"sed -i 's|// twilio: .*|{entry}|' prod/node-*/secrets.json5")
    operator.follow("Change the configuration")
    balancers = {pod["status"]["podIP"]: pod["metadata"]["name"] for pod in listed("pods", "--selector=app=balancer")}
    addresses = balancer_addresses()
    caller = Caller(traffic, addresses[0], "va_held")
    majority = "statefulset/verdict-2", "statefulset/verdict-3"
    kubectl("scale", *majority, "--replicas", "0")
    wait_until("only node 1 is left", lambda: list(pods()) == [1])

    def is_held_by_a_backup(address: str) -> bool:
        caller.go_on(address)
        assert caller.is_held, f"the call went to {caller.url}"
        return bool(re.search(r"/va_held 200 \d+ verdict/hold1 ", kubectl("logs", balancers[address])))

    def is_verified() -> bool:
        caller.go_on(addresses[0])
        return caller.url.startswith(TARGET)

    for address in addresses:
        wait_until(f"{address} holds the caller", lambda address=address: is_held_by_a_backup(address))
    kubectl("scale", *majority, "--replicas", "1")
    wait_until("the held caller is verified", is_verified)
    traffic.outcomes["va_held"] = "verified"
    operator.run("./verdict-pods wait")


def rotate_a_token() -> None:
    before = container_ids()
    operator.run(operator.block("Rotate a token", 1))
    operator.run(operator.block("Back up", 2))
    output = operator.run(operator.block("Rotate a token", 2))
    assert len(re.findall(r"(?m)^ +\d +zone-. +token refused", output)) == 3, output
    assert "all is well" in operator.run(STATUS)
    assert container_ids() == before
    kubectl("create", "job", "backup-nightly", "--from", "cronjob/backup")
    operator.run("./verdict-pods job backup-nightly")


def renew_the_certificates() -> None:
    before = container_ids()
    old = (prod / "node-1/node.pem").read_text()
    operator.follow("Renew the certificates")
    assert (prod / "node-1/node.pem").read_text() != old
    for node, pod in pods().items():
        issued = ssl.PEM_cert_to_DER_cert((prod / f"node-{node}/node.pem").read_text())
        assert served_certificate(pod, prod / "ca.pem") == issued, f"node {node} serves its old certificate"
    assert container_ids() == before


def restart_with_a_typo() -> None:
    before = container_ids()
    path = prod / "node-3/verdict.json5"
    good = path.read_text()
    bad = substitute(good, {"allowed_targets": "alowed_targets"})
    path.write_text(bad)
    assert "no Secret was changed" in operator.run(operator.block("Change the configuration"), status=1)
    path.write_text(good)

    # The script refuses the typo, so it has to reach the Secret in another way.
    kubectl("patch", "secret", "verdict-3", "--patch", json.dumps({"stringData": {"verdict.json5": bad}}))
    restart = operator.start(operator.block("Restart the pods"))
    for node in (1, 2, 3):
        wait_until(f"node {node} is evicted", lambda node=node: f"Evicted node {node}." in operator.log.read_text())
    wait_until("the script names the cause", lambda: "verdict-3-0 is not ready: Crash" in operator.log.read_text())
    assert restart.poll() is None, "the restart has ended while node 3 is down"
    assert not may_evict(1), "the budget allows a second node to stop"
    assert "alowed_targets" in kubectl("logs", "verdict-3-0")

    output = operator.run(operator.block("Change the configuration"), status=1)
    assert re.findall(r"node (\d): reloaded", output) == ["1", "2"], output
    assert restart.wait(180) == 0
    assert not set(container_ids().values()) & set(before.values())


def upgrade() -> None:
    (archive,) = operator.home.glob("*.oci.tar")
    shutil.copy(archive, operator.home / re.sub(r"\d+\.\d+\.\d+", NEXT_RELEASE, archive.name))
    operator.follow("Upgrade", {"X.Y.Z": NEXT_RELEASE})
    assert {pod["spec"]["containers"][0]["image"] for pod in pods().values()} == {
        f"registry.example/verdict:{NEXT_RELEASE}"
    }


def replace_a_node() -> None:
    kubectl("uncordon", SPARE_WORKER)
    operator.follow("Add a node")
    assert pods()[4]["spec"]["nodeName"] == SPARE_WORKER
    assert listed("pdb", "--field-selector", "metadata.name=verdict")[0]["spec"]["minAvailable"] == 3
    operator.run(operator.block("Remove a node", 1), operator.block("Put a balancer in front", 2))
    operator.run(operator.block("Remove a node", 2))
    wait_until("the removed node's pod is gone", lambda: sorted(pods()) == [1, 3, 4])
    assert "all is well" in operator.run(STATUS)
    wait_until("a worker can be drained", lambda: may_evict(1))


def back_up() -> None:
    for name, days in (("backup-expired", 8), ("backup-kept", 6)):
        path = kubernetes.shared_volume / name
        path.mkdir()
        shutil.chown(path, kubernetes.shared_volume.stat().st_uid)
        os.utime(path, (time.time() - days * DAY_SECONDS,) * 2)
    operator.follow("Back up")
    assert len(list(kubernetes.shared_volume.glob("*/BACKUP"))) == 1
    assert (kubernetes.shared_volume / "backup-kept").exists()
    assert not (kubernetes.shared_volume / "backup-expired").exists()


def replace_a_volume() -> None:
    def volume() -> str:
        return kubectl("get", "pvc", "data-verdict-1-0", "--output", "jsonpath={.spec.volumeName}")

    before = volume()
    operator.follow("Replace a node")
    assert volume() != before


def let_clients_in() -> None:
    operator.run(operator.block("Let clients in"), operator.block("Put a balancer in front", 2))
    assert "restored or recovered" in operator.run(STATUS)


def recover_from_one_node() -> None:
    assert "nodes still run" in operator.run(operator.block("Recover from one node", 1), status=1)
    operator.follow("Stop the old cluster")
    assert "nothing was started" in operator.run(operator.block("Recover from one node", 2), status=1)
    operator.follow("Recover from one node")
    operator.run("sed -i 's/verdict-1-0/verdict-5-0/; s/verdict-4-0/verdict-6-0/' haproxy.cfg")
    let_clients_in()
    traffic.check_outcomes(traffic.outcomes)
    backed_up.update(traffic.outcomes)
    operator.run(operator.block("Back up", 2))


def lose_every_volume() -> None:
    kubectl("delete", "pvc", "--selector", "app=verdict", "--wait=false")
    kubectl("delete", "pod", "--selector", "app=verdict")

    def all_wait() -> bool:
        status = subprocess.run(STATUS.split(), capture_output=True, text=True).stdout
        return "[not_founded]" in status and "no answer" not in status and "does not respond" not in status

    wait_until("the nodes wait for a bootstrap", all_wait)
    rejected = next(attempt for attempt, state in traffic.outcomes.items() if state == "rejected")
    for address in balancer_addresses():
        assert traffic.open(address, rejected)[0] == 503
    assert all_wait()


def restore() -> None:
    operator.follow("Stop the old cluster")
    listing = operator.run(operator.block("Restore a backup", 1))
    backup = max(re.findall(r"(?m) (backup-\d+-\w+)$", listing))
    example = "backup-29980937-x7k2p"
    missing = operator.block("Restore a backup", 2, {"second": "missing"})
    assert "the Job restore-3 has failed" in operator.run(missing, status=1)
    assert not pods()
    operator.run(operator.block("Restore a backup", 2, {example: backup, "second": "third"}))
    let_clients_in()
    traffic.check_outcomes(backed_up)
    traffic.verify(balancer_addresses()[0])


def announce(name: str) -> None:
    print(f"{time.monotonic() - start:4.0f} s  {name.replace('_', ' ')}", flush=True)


start = time.monotonic()
work = Path(sys.argv[1])
announce("start Kubernetes")
kubernetes = Kubernetes(work)
operator = Operator(work)
prod = operator.home / "prod"
backed_up: dict[str, str] = {}
try:
    announce("install")
    install()
    traffic = Traffic(operator.home)
    for step in (check_who_gets_in, store_what_no_secret_holds, hold_a_caller):
        announce(step.__name__)
        step()
    planned = back_up, rotate_a_token, renew_the_certificates, restart_with_a_typo, upgrade, replace_a_node
    for step in (*planned, replace_a_volume):
        announce(step.__name__)
        with traffic.flowing():
            step()
    traffic.check_outcomes(traffic.outcomes)
    count = len(traffic.outcomes)
    for step in (recover_from_one_node, lose_every_volume, restore):
        announce(step.__name__)
        step()
    assert not operator.unused, f"these blocks did not run: {operator.unused}"
except BaseException:
    print(*operator.log.read_text().splitlines()[-40:], sep="\n", flush=True)
    subprocess.run("kubectl -n verdict get pods,pvc,pdb -o wide; kubectl -n verdict events | tail -n 20", shell=True)
    raise
print(f"{count} verifications, none failed or lost")

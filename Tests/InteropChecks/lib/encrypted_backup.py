"""Encrypts and decrypts a backup with the manual's commands, and restores the cluster from it."""

import os
import re
import shutil
import signal
import subprocess
from pathlib import Path

from cluster import NODES, local_cluster, wait_until


def main() -> None:
    section = Path("docs/operate/recover.md").read_text().split("## Encrypt a backup")[1].split("\n## ")[0]
    create_keys, encrypt, decrypt = re.findall(r"```sh\n(.*?)```", section, re.DOTALL)
    with local_cluster() as cluster:
        work = cluster.directory / "work"
        work.mkdir()
        (work / ".verdict").symlink_to(cluster.directory)
        (work / "verdict").symlink_to(cluster.binary)
        environment = cluster.environment | {"PATH": f"{work}:{os.environ['PATH']}"}

        def succeeds(commands: str) -> bool:
            return subprocess.run(["bash", "-ec", commands], cwd=work, env=environment, check=False).returncode == 0

        cluster.start(*NODES)
        body = {"subject": "lovelace"}
        wait_until("va_1 is open", lambda: cluster.request(1, "PUT", "/v1/attempts/va_1", body, "ingest")[0] < 300)
        assert succeeds(create_keys) and succeeds(encrypt)
        archive = work / "backup.tar.age"
        encrypted = archive.read_bytes()
        assert b"lovelace" not in encrypted and not (work / "backup").exists()
        for node in NODES:
            cluster.stop(node, signal.SIGKILL)
            shutil.rmtree(cluster.directory / f"node-{node}")

        archive.write_bytes(encrypted[:-1])
        assert not succeeds(decrypt), "a truncated backup was accepted"
        shutil.rmtree(work / "backup", ignore_errors=True)
        archive.write_bytes(encrypted)
        assert succeeds(decrypt)

        # The old nodes are gone, so their name and certificates can be used again.
        name = re.findall(r'cluster: "(.*?)"', (cluster.directory / "node-1.json5").read_text())[0]
        for node in NODES:
            data = cluster.directory / f"node-{node}"
            assert succeeds(f"verdict restore --from backup --data {data} --node {node} --cluster-name {name}")
        cluster.start(*NODES)
        wait_until("it is back", lambda: b"lovelace" in cluster.request(2, "GET", "/v1/attempts/va_1", role="read")[1])


main()

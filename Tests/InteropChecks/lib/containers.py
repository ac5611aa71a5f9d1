"""Compares a container example with the image and the documented files, and prints each node's host and directory.

Usage: containers.py EXAMPLE IMAGE-CONFIGURATION, in the directory that holds prod. Compose's health commands are
written to HOST.health, one argument a line.
"""

import json
import re
import shutil
import sys
from pathlib import Path

import yaml

example, configuration = map(Path, sys.argv[1:])
image = json.loads(configuration.read_text())["config"]
tag = "/verdict:" + image["Labels"]["org.opencontainers.image.version"]
documents = list(yaml.safe_load_all(example.read_text()))
(data,) = image["Volumes"]

if example.stem == "compose":
    services = documents[0]["services"]
    volumes = []
    for host, service in services.items():
        mounts = {mount.split(":")[1]: mount.split(":")[0] for mount in service["volumes"]}
        assert service["image"] == "localhost" + tag, service["image"]
        volumes.append(mounts[data])
        form, *health = service["healthcheck"]["test"]
        assert form == "CMD", "the image has no shell"
        Path(f"{host}.health").write_text("\n".join(health))
        print(host, mounts[image["WorkingDir"]])
    assert volumes == list(documents[0]["volumes"]), volumes
else:
    service, budget, *nodes = documents[0]["items"]
    assert budget["spec"] == {"minAvailable": len(nodes) - 1, "selector": {"matchLabels": service["spec"]["selector"]}}
    manual = example.parents[2] / "docs/operate"
    smallest = re.findall(r"(?m)^\| [\d,]+ \| [^|]+ \| \d+ \| (\d+) GiB \|", (manual / "deploy.md").read_text())[0]
    for job in example.with_suffix("").glob("*.yaml"):
        assert set(re.findall(r"/verdict:\S+", job.read_text())) <= {tag}, job
    members = json.loads(Path("prod/cluster.json").read_text())["nodes"]
    for member, node in zip(members, nodes, strict=True):
        metadata, spec = node["metadata"], node["spec"]
        pod = spec["template"]["spec"]
        (container,) = pod["containers"]
        assert container["image"].endswith(tag), container["image"]
        # A mount with a subpath never gets a changed Secret.
        assert container["volumeMounts"] == [
            {"name": "files", "mountPath": image["WorkingDir"], "readOnly": True},
            {"name": "data", "mountPath": data},
        ]
        assert {f"{port['containerPort']}/tcp" for port in container["ports"]} == set(image["ExposedPorts"])
        assert container["resources"]["requests"]["memory"] == f"{smallest}Gi"
        assert pod["nodeSelector"] == {"topology.kubernetes.io/zone": member["region"]}
        # Only evictions respect the budget, and the budget counts ready pods.
        assert spec["updateStrategy"] == {"type": "OnDelete"}
        assert container["readinessProbe"]["httpGet"]["path"] == "/readyz"
        assert container["readinessProbe"]["failureThreshold"] == 1
        assert spec["serviceName"] == service["metadata"]["name"]
        (volume,) = pod["volumes"]
        assert volume["secret"]["secretName"] == metadata["name"] == f"verdict-{member['node']}"
        # Lays the Secret out as the kubelet would.
        mounted = Path(shutil.copytree(f"prod/node-{member['node']}", metadata["name"]))
        shutil.copy("prod/cluster.json", mounted)
        for path in mounted.iterdir():
            path.chmod(volume["secret"]["defaultMode"])
        mounted.chmod(0o755)
        assert "bootstrap:" not in (mounted / "verdict.json5").read_text()
        print(f"{metadata['name']}-0.{spec['serviceName']}.{metadata['namespace']}.svc.cluster.local", mounted)

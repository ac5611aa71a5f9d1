"""Compares a container example with the image and the documented files, and prints each node's host and directory.

Usage: containers.py EXAMPLE IMAGE-CONFIGURATION, in the directory that holds prod. Compose's health commands are
written to HOST.health, one argument a line.
"""

import json
import re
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
    service, budget, stateful_set = documents
    metadata, spec = stateful_set["metadata"], stateful_set["spec"]
    pod = spec["template"]["spec"]
    (container,) = pod["containers"]
    assert container["image"].endswith(tag), container["image"]
    mounts = {mount["mountPath"]: mount.get("subPathExpr") for mount in container["volumeMounts"]}
    # A mounted file survives the replacement of a Secret, but a mounted directory does not.
    names = [file.name for file in Path("prod/node-1").iterdir()]
    assert mounts == {data: None} | {f"{image['WorkingDir']}/{name}": f"$(POD)/{name}" for name in names}, mounts
    assert {f"{port['containerPort']}/tcp" for port in container["ports"]} == set(image["ExposedPorts"])
    assert spec["serviceName"] == service["metadata"]["name"]
    # Only evictions respect the budget, and the budget counts ready pods.
    assert spec["updateStrategy"] == {"type": "OnDelete"}
    assert budget["spec"] == {"maxUnavailable": 1, "selector": spec["selector"]}
    assert container["readinessProbe"]["httpGet"]["path"] == "/readyz"
    assert container["readinessProbe"]["failureThreshold"] == 1
    manual = example.parents[2] / "docs/operate"
    commands = "".join((manual / "containers.md").read_text().split("```")[1::2])
    assert f"/namespaces/{budget['metadata']['namespace']}/pods/{metadata['name']}-$n/eviction" in commands
    assert not re.search(r"kubectl.* (rollout|delete) ", commands)
    smallest = re.findall(r"(?m)^\| [\d,]+ \| [^|]+ \| \d+ \| (\d+) GB \|", (manual / "deploy.md").read_text())[0]
    assert container["resources"]["requests"]["memory"] == f"{smallest}Gi"
    # Lays the Secrets out as the kubelet would.
    volume = pod["volumes"][0]["projected"]
    for source in volume["sources"]:
        files = Path("prod", source["secret"]["name"].replace("verdict", "node"))
        for item in source["secret"]["items"]:
            path = Path("projected", item["path"])
            path.parent.mkdir(parents=True, exist_ok=True)
            path.write_bytes((files / item["key"]).read_bytes())
            path.chmod(volume["defaultMode"])
    for index in range(spec["replicas"]):
        name = f"{metadata['name']}-{spec['ordinals']['start'] + index}"
        print(f"{name}.{spec['serviceName']}.{metadata['namespace']}.svc", f"projected/{name}")

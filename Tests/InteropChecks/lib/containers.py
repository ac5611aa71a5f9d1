"""Compares a container example with the image and the documented files, and prints each node's host and directory.

Usage: containers.py EXAMPLE IMAGE-CONFIGURATION, in the directory that holds prod.
"""

import json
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
        print(host, mounts[image["WorkingDir"]])
    assert volumes == list(documents[0]["volumes"]), volumes
else:
    service, _, stateful_set = documents
    metadata, spec = stateful_set["metadata"], stateful_set["spec"]
    pod = spec["template"]["spec"]
    (container,) = pod["containers"]
    assert container["image"].endswith(tag), container["image"]
    assert [mount["mountPath"] for mount in container["volumeMounts"]] == [image["WorkingDir"], data]
    assert {f"{port['containerPort']}/tcp" for port in container["ports"]} == set(image["ExposedPorts"])
    assert spec["serviceName"] == service["metadata"]["name"]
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

"""Builds the other images that the manual needs from this machine's programs, because no registry is reachable."""

import hashlib
import io
import json
import re
import shutil
import subprocess
import tarfile
from pathlib import Path

BUSYBOX_COMMANDS = ("sh", "find", "rm", "ls", "sed")


def tar_of(files: dict[str, bytes], links: dict[str, str] | None = None) -> bytes:
    output = io.BytesIO()
    with tarfile.open(fileobj=output, mode="w") as archive:
        for name, content in files.items():
            entry = tarfile.TarInfo(name.lstrip("/"))
            entry.size = len(content)
            entry.mode = 0o755
            archive.addfile(entry, io.BytesIO(content))
        for name, target in (links or {}).items():
            entry = tarfile.TarInfo(name.lstrip("/"))
            entry.type = tarfile.SYMTYPE
            entry.linkname = target
            archive.addfile(entry)
    return output.getvalue()


def with_libraries(program: str) -> dict[str, bytes]:
    path = Path(shutil.which(program) or program)
    files = {f"/bin/{path.name}": path.read_bytes()}
    listing = subprocess.run(["ldd", path], capture_output=True, text=True).stdout
    for name, source in re.findall(r"(?m)^\s*(?:(\S+) => )?(/\S+) \(0x", listing):
        files[f"/lib/{name}" if name else source] = Path(source).read_bytes()
    return files


def write_image(path: Path, tag: str, program: str, aliases: tuple[str, ...] = (), **settings: object) -> Path:
    """Writes an archive in the format of `docker save`."""
    layer = tar_of(with_libraries(program), {f"/bin/{alias}": Path(program).name for alias in aliases})
    configuration = {
        "architecture": subprocess.check_output(["dpkg", "--print-architecture"], text=True).strip(),
        "os": "linux",
        "config": {"Env": ["PATH=/bin"], "Cmd": [Path(program).name], **settings},
        "rootfs": {"type": "layers", "diff_ids": ["sha256:" + hashlib.sha256(layer).hexdigest()]},
    }
    manifest = [{"Config": "config.json", "RepoTags": [tag], "Layers": ["layer.tar"]}]
    documents = {"config.json": configuration, "manifest.json": manifest}
    path.write_bytes(tar_of({"layer.tar": layer} | {name: json.dumps(it).encode() for name, it in documents.items()}))
    return path


def build_all(directory: Path, pause_tag: str) -> list[Path]:
    pause = directory / "pause"
    subprocess.run(["gcc", "-static", "-O2", "-o", pause, Path(__file__).with_name("pause.c")], check=True)
    return [
        write_image(directory / "pause.tar", pause_tag, str(pause), User="65535"),
        # The official image stops in the same way.
        write_image(directory / "haproxy.tar", "registry.example/haproxy:2.8", "haproxy", StopSignal="SIGUSR1"),
        write_image(directory / "busybox.tar", "registry.example/busybox:1.37", "busybox", BUSYBOX_COMMANDS),
    ]

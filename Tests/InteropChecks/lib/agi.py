"""Plays Asterisk's side of `verdict agi`."""

import json
import shlex
import subprocess
import time
from pathlib import Path

from cluster import Cluster

BYTES_A_SECOND = 16_000


def play(
    cluster: Cluster, attempt: str, speech: list[str], keys: str, real_time: bool = False, origin: str = ""
) -> dict:
    """Presses one key after the prompts of each gather, and then hangs up.

    Returns the call's error, and for each gather the seconds from the previous key to the end of its prompts. Each of
    its `prompts` has the seconds of silence since the previous one, and the keys that would have interrupted it.
    `origin` replaces the cluster's nodes.
    """
    settings = cluster.directory / f"agi-{attempt}.json5"
    secret = cluster.file["providers"]["asterisk"]["secret"]
    nodes = [origin] if origin else [node["public"] for node in cluster.file["nodes"]]
    settings.write_text(json.dumps({"nodes": nodes, "ca": str(cluster.ca), "secret": secret, "speech": speech}))
    settings.chmod(0o600)
    variables, waiting, seconds, start = {"VERDICT_ATTEMPT": attempt}, list(keys), [], time.monotonic()
    prompts, last_sound = [], start
    environment = cluster.environment | {"TMPDIR": str(cluster.directory)}
    command = [cluster.binary, "agi", "--config", settings]
    pipes = {"stdin": subprocess.PIPE, "stdout": subprocess.PIPE}
    with subprocess.Popen(command, text=True, bufsize=1, env=environment, **pipes) as agi:
        agi.stdin.write(f"agi_uniqueid: call-{attempt}\n\n")
        for line in agi.stdout:
            result = "0"
            match shlex.split(line):
                case ["GET", "VARIABLE", name]:
                    result = f"1 ({variables.get(name, '')})"
                case ["SET", "VARIABLE", name, value]:
                    variables[name], result = value, "1"
                case ["STREAM", "FILE", name, interrupting]:
                    sound = Path(f"{name}.sln").read_bytes()
                    size = len(sound)
                    silence = (size - len(sound.lstrip(b"\0"))) / BYTES_A_SECOND
                    prompts.append((time.monotonic() - last_sound + silence, interrupting))
                    time.sleep(size / BYTES_A_SECOND * real_time)
                    last_sound = time.monotonic()
                    result = f"0 endpos={size // 2}"
                case ["WAIT", "FOR", "DIGIT", "10000"]:
                    seconds.append(time.monotonic() - start)
                    start = time.monotonic()
                    result = str(ord(waiting.pop(0))) if waiting else "-1"
                case ["WAIT", "FOR", "DIGIT", milliseconds]:
                    time.sleep(int(milliseconds) / 1000)
            agi.stdin.write(f"200 result={result}\n")
    return {"error": variables.get("VERDICT_ERROR", ""), "seconds": seconds, "prompts": prompts}

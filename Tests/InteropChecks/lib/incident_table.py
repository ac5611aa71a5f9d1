"""The incidents and harmless events that incidents.py plays, and what each must raise."""

import subprocess
from collections.abc import Callable
from dataclasses import dataclass, field
from datetime import datetime, timedelta, timezone

from incident_scene import CALLS, Call, Scene
from kit.signer import FORM

from cluster import NODES, wait_until

Step = Callable[[Scene], object]
Play = Callable[[Scene, int], Call | None]
# The shortest life of an attempt. The rules see it as the default of ten minutes.
SHORT = {"expires_in": 10}
EXPIRY_MINUTES = 10
NEW_SECRET = "the-secret-that-replaces-another"
RETIRED_TOKEN = "token-of-the-retired-client"
# Of OpenSSL 3.0's commands, only `ca` can backdate a certificate.
AUTHORITY = """
[ca]
default_ca = cluster
[cluster]
certificate = ca.pem
private_key = ca.key
database = issued.txt
new_certs_dir = .
rand_serial = yes
unique_subject = no
default_md = sha256
copy_extensions = copy
policy = names
[names]
commonName = supplied
"""


def nothing(_: Scene) -> None:
    pass


def inbound(scene: Scene, node: int) -> Call:
    return scene.open(node).enter_code()


def outbound(scene: Scene, node: int) -> Call:
    return scene.open(node, dial=True).placed().enter_code()


def pin(scene: Scene, node: int) -> Call:
    return scene.open(node, "pin").enter_code()


def two_flows(scene: Scene, node: int, **members: object) -> Call:
    scene.open(node, "pin", **members).enter_code()
    return scene.open(node, **members).enter_code()


@dataclass
class Row:
    name: str
    # Before the nodes start, after some healthy calls, and after the judgement.
    prepare: Step = nothing
    cause: Step = nothing
    cure: Step | None = None
    # One call before the cause and after the cure, and one between them.
    healthy: Play | None = inbound
    during: Play | None = None
    # The minutes by which its outcome follows a call during the incident.
    delay: int = 0
    # Exactly these findings, by code; notes that are not listed are ignored.
    findings: dict[str, str] = field(default_factory=dict)
    # The findings that may outlast the cure, because they describe the last hour.
    lasting: tuple[str, ...] = ()
    # Exactly these pages, one of each, and these warnings; `may_warn` depends on the rate of calls.
    pages: tuple[str, ...] = ()
    warnings: tuple[str, ...] = ()
    may_warn: tuple[str, ...] = ()
    paces: tuple[str, ...] = ("day", "night")
    needs_mount: bool = False
    # Left to INCIDENTS=all, because it waits long or resembles another row.
    only_in_soak: bool = False


def respond(service: str, status: int | None) -> Step:
    return lambda scene: scene.services.statuses.update({service: status})


def repair(scene: Scene) -> None:
    scene.services.repair()


def resume_webhook(scene: Scene) -> None:
    repair(scene)
    scene.command("webhook", "resume", "crm")
    wait_until("no retry is left", lambda: not any(view["retries"] for view in scene.webhook_views()))


def replace_token(scene: Scene) -> None:
    scene.edit_secrets({scene.tokens["ingest"]: NEW_SECRET})
    scene.reload()


def rotate_platform_secret(scene: Scene) -> None:
    scene.edit_secrets({scene.file["providers"]["twilio"]["secret"]: NEW_SECRET})
    scene.reload()


def reconfigure(old: str, new: str, apply: Step) -> Step:
    return lambda scene: (scene.configure({old: new}), apply(scene))


def leave_discovery(scene: Scene) -> None:
    replace_token(scene)
    scene.record(40, inbound)
    scene.record_findings({"opens_refused"})
    scene.targets.clear()


def issue_certificates(days: int) -> Step:
    def issue(scene: Scene) -> None:
        for node in NODES:
            options = ("--dir", scene.directory, "--node", str(node), "--days", str(days))
            subprocess.run([scene.binary, "certificate", "issue", *options], stdout=subprocess.DEVNULL, check=True)
        scene.reload()

    return issue


def age_certificates(scene: Scene) -> None:
    """Signs each node's certificate again, as one of a year that has two days left."""

    def openssl(words: str) -> None:
        run = subprocess.run(["openssl", *words.split()], cwd=scene.directory, capture_output=True, text=True)
        assert run.returncode == 0, run.stderr

    (scene.directory / "ca.cnf").write_text(AUTHORITY)
    (scene.directory / "issued.txt").touch()
    end = datetime.now(timezone.utc) + timedelta(days=2)
    dates = f"-startdate {end - timedelta(days=365):%y%m%d%H%M%SZ} -enddate {end:%y%m%d%H%M%SZ}"
    for node in NODES:
        openssl(f"x509 -x509toreq -copy_extensions copy -in node-{node}.pem -key node-{node}.key -out node.csr")
        openssl(f"ca -config ca.cnf -batch -notext -preserveDN {dates} -in node.csr -out node-{node}.pem")
    scene.reload()


def reach_only_leader(scene: Scene) -> None:
    scene.reached = {scene.read("cluster")["leader"]}


def with_unsigned_requests(scene: Scene, node: int) -> Call:
    """At night, one for every second call is one in three minutes."""
    call = inbound(scene, node)
    if int(call.number) % 2:
        assert scene.send(1, "POST", "/v1/callbacks/twilio/va_1", "CallSid=CA1", FORM)[0] == 403
    return call


def restart_each(scene: Scene) -> None:
    for node in NODES:
        scene.halt(node)
        scene.record(1, inbound)
        scene.resume(node)
        scene.record(2, inbound)


def transfer_leadership(scene: Scene) -> None:
    scene.command("lead", str(scene.read("cluster")["leader"] % 3 + 1))


def add_spare(scene: Scene) -> None:
    api = f'api: "{scene.services.origin}" }},'
    scene.configure(
        {api: f'{api} {{name: "spare", provider: "twilio", from: "+15005550002", calls_per_second: 10, {api}'}
    )
    scene.edit_secrets({"carriers: {": f'carriers: {{spare: {{account: "ACspare", password: "{"s" * 32}"}},'})


def add_client(scene: Scene) -> None:
    scene.edit_secrets(
        {"digest_key:": f'clients: {{old: {{tokens: ["{RETIRED_TOKEN}"], scopes: ["open"]}}}}, digest_key:'}
    )


def retire_client(scene: Scene) -> None:
    assert scene.open(1, token=RETIRED_TOKEN).enter_code().status == 201
    scene.edit_secrets({f'"{RETIRED_TOKEN}"': ""})
    scene.reload()


def with_retired_client(scene: Scene, node: int) -> Call:
    assert scene.open(node, token=RETIRED_TOKEN).status == 401
    return inbound(scene, node)


def refuse_one_outcome(scene: Scene) -> None:
    call = scene.open(1)
    scene.services.refused_attempt = call.attempt
    call.enter_code()
    wait_until("a retry is pending", lambda: all(view["retries"] for view in scene.webhook_views()))


def abandoned_before_a_success(scene: Scene, node: int) -> Call:
    """All the abandoned attempts expire after the last success."""
    abandoned = scene.open(node, **SHORT)
    inbound(scene, node)
    return abandoned


def limit_attempts(scene: Scene) -> None:
    """The healthy calls use up the limit."""
    scene.configure({"login: {": f"login: {{max_attempts: {{count: {CALLS}, seconds: 600}},"})


def open_beyond_limit(scene: Scene, node: int) -> None:
    assert scene.open(node, subject="eager").status == 429


def open_without_token(scene: Scene, node: int) -> None:
    assert scene.send(node, "PUT", "/v1/attempts/va_1", '{"flow": "login"}', {})[0] == 401


def no_grace(scene: Scene) -> None:
    scene.configure({"login: {": "login: {grace: 0,", "pin: {": "pin: {grace: 0,"})


def short_ring(scene: Scene) -> None:
    """A dial without callbacks still takes 40 s to end."""
    no_grace(scene)
    scene.configure({"dialing: {": "dialing: {ring_seconds: 5,"})


NOBODY = {"nobody_verifies": "critical"}
SHARE = ("VerdictVerifiedShareFalling",)

INCIDENTS = [
    Row(
        "token-replaced",
        cause=replace_token,
        cure=lambda scene: scene.tokens.update(ingest=NEW_SECRET),
        findings={"opens_refused": "critical"},
        pages=("VerdictOpensRefused",),
    ),
    Row(
        "no-callbacks",
        during=lambda scene, node: scene.open(node, **SHORT),
        delay=EXPIRY_MINUTES,
        cure=nothing,
        findings=NOBODY,
        pages=("VerdictNobodyVerifies",),
        may_warn=SHARE,
    ),
    Row(
        "checker-says-no",
        healthy=pin,
        cause=lambda scene: setattr(scene.services, "checker_agrees", False),
        cure=repair,
        findings=NOBODY,
        pages=("VerdictNobodyVerifies",),
        may_warn=SHARE,
        only_in_soak=True,
    ),
    Row(
        "carrier-refuses",
        healthy=outbound,
        cause=respond("trial", 401),
        during=lambda scene, node: scene.open(node, dial=True),
        cure=repair,
        findings=NOBODY | {"carrier_failing": "warning"},
        lasting=("carrier_failing",),
        pages=("VerdictNobodyVerifies",),
        warnings=("VerdictCarrierFailing",),
        may_warn=SHARE,
    ),
    Row(
        "carrier-never-rings",
        prepare=short_ring,
        healthy=outbound,
        during=lambda scene, node: scene.open(node, dial=True),
        delay=2,
        cure=nothing,
        findings=NOBODY | {"calls_unreported": "warning", "carrier_failing": "warning"},
        lasting=("calls_unreported", "carrier_failing"),
        pages=("VerdictNobodyVerifies",),
        warnings=("VerdictCarrierFailing",),
        may_warn=SHARE,
        only_in_soak=True,
    ),
    Row(
        "receiver-down",
        cause=respond("receiver", None),
        cure=resume_webhook,
        findings={"outcomes_undelivered": "critical"},
        pages=("VerdictOutcomesUndelivered",),
        warnings=("VerdictWebhookFailing",),
    ),
    Row(
        "secret-rotated",
        healthy=two_flows,
        cause=rotate_platform_secret,
        during=lambda scene, node: two_flows(scene, node, **SHORT),
        delay=EXPIRY_MINUTES,
        cure=lambda scene: scene.file["providers"]["twilio"].update(secret=NEW_SECRET),
        findings=NOBODY | {"signatures_refused": "warning"},
        lasting=("signatures_refused",),
        pages=("VerdictNobodyVerifies",),
        warnings=("VerdictSignaturesFailing",),
        may_warn=SHARE,
    ),
    Row(
        "checker-fails",
        prepare=no_grace,
        healthy=pin,
        cause=respond("checker", 500),
        during=lambda scene, node: scene.open(node, "pin").enter_code(tries=1),
        cure=repair,
        findings=NOBODY | {"checker_failing": "critical"},
        pages=("VerdictCheckerFailing",),
        may_warn=SHARE,
    ),
    Row(
        "little-space",
        prepare=lambda scene: setattr(scene, "small_disk", True),
        cause=lambda scene: scene.leave_free(66),
        cure=lambda scene: scene.leave_free(2000),
        findings={"running_out": "warning"},
        warnings=("VerdictDiskFilling",),
        needs_mount=True,
    ),
    Row(
        "targets-leave",
        cause=leave_discovery,
        findings={"opens_refused": "critical"},
        pages=("VerdictOpensRefused", "VerdictNotMonitored"),
    ),
    Row(
        "restart-needed",
        cause=reconfigure("allowed_targets:", "limits: {connections: 900}, allowed_targets:", Scene.reload),
        cure=Scene.restart,
        findings={"restart_needed": "warning"},
        warnings=("VerdictRestartNeeded",),
    ),
    Row(
        "may-move",
        cause=reconfigure("journal: {", "journal: {may_move: true, ", Scene.restart),
        cure=reconfigure("may_move: true, ", "", Scene.reload),
        findings={"may_move_on": "warning"},
        warnings=("VerdictMayMoveLeftOn",),
        only_in_soak=True,
    ),
    Row(
        "paused-by-restore",
        cause=Scene.return_to_copies,
        cure=resume_webhook,
        findings={"webhook_paused": "critical"},
        pages=("VerdictOutcomesUndelivered",),
        warnings=("VerdictWebhookPaused",),
    ),
    Row(
        "certificates",
        cause=age_certificates,
        cure=issue_certificates(365),
        findings={"running_out": "warning"},
        pages=("VerdictCertificateExpiryImminent",),
    ),
]

HARMLESS = [
    Row("only-leader-scraped", cause=reach_only_leader, warnings=("VerdictNodeDown",)),
    Row("unsigned-requests", during=with_unsigned_requests, findings={"signatures_refused": "note"}, paces=("night",)),
    Row("idle", during=lambda scene, node: None, paces=("night",), only_in_soak=True),
    Row("rolling-restart", cause=restart_each, only_in_soak=True),
    Row("short-lived-certificates", cause=issue_certificates(2), paces=("night",), only_in_soak=True),
    Row("transfer", cause=transfer_leadership, only_in_soak=True),
    Row(
        "nobody-answers",
        prepare=no_grace,
        healthy=outbound,
        during=lambda scene, node: scene.open(node, dial=True).placed().end("no-answer"),
        may_warn=SHARE,
    ),
    Row(
        "spare-carrier",
        prepare=add_spare,
        healthy=outbound,
        cause=respond("trial", 401),
        findings={"carrier_failing": "warning"},
        warnings=("VerdictCarrierFailing",),
        only_in_soak=True,
    ),
    Row("retired-client", prepare=add_client, cause=retire_client, during=with_retired_client),
    Row("end-of-day", during=abandoned_before_a_success, may_warn=SHARE, paces=("day",), only_in_soak=True),
    Row(
        "subject-at-limit",
        prepare=limit_attempts,
        healthy=lambda scene, node: scene.open(node, subject="eager").enter_code(),
        during=open_beyond_limit,
        paces=("night",),
    ),
    Row("opens-without-token", during=open_without_token, paces=("night",), only_in_soak=True),
    Row(
        "paused-without-items",
        prepare=lambda scene: scene.configure({'"crm": {': '"crm": {"flows": ["pin"], '}),
        healthy=pin,
        cause=lambda scene: scene.command("webhook", "pause", "crm"),
        during=inbound,
        findings={"webhook_paused": "warning"},
        warnings=("VerdictWebhookPaused",),
        paces=("day",),
        only_in_soak=True,
    ),
    Row(
        "one-refused-outcome",
        cause=refuse_one_outcome,
        findings={"outcomes_undelivered": "warning"},
        warnings=("VerdictWebhookFailing",),
    ),
]

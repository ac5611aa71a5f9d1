"""A Kubernetes cluster with three real kubelets. It must run as process 1 of `isolate`."""

import json
import os
import secrets
import subprocess
from pathlib import Path

import images

from cluster import wait_until

HERE = Path(__file__).parent
CONTROL_PLANE = "10.200.0.1"
# A second address of the control plane, outside the backend's network.
INTERNET = "10.200.0.2"
POD_NETWORK = "10.201.0.0/16"
PAUSE_IMAGE = "registry.example/pause:1"
ZONES = {1: "zone-a", 2: "zone-b", 3: "zone-c", 4: "zone-b"}
# It is cordoned until a node is added.
SPARE_WORKER = "worker-4"
VOLUMES_PER_WORKER = 8
IMAGE_USER = 65532
CONTROLLERS = (
    "statefulset,disruption,endpointslice,nodelifecycle,persistentvolume-binder,pvc-protection,garbagecollector,"
    "serviceaccount,job,deployment,replicaset"
)


def run(command: str) -> None:
    subprocess.run(command.split(), check=True, capture_output=True)


def kubectl(*arguments: str, text: str | None = None) -> str:
    command = ["kubectl", "--namespace", "verdict", *arguments]
    result = subprocess.run(command, input=text, capture_output=True, text=True)
    assert result.returncode == 0, f"{' '.join(command)}: {result.stderr}"
    return result.stdout


def succeeds(*arguments: str) -> bool:
    return subprocess.run(["kubectl", "--namespace", "verdict", *arguments], capture_output=True).returncode == 0


def listed(*arguments: str) -> list[dict]:
    return json.loads(kubectl("get", *arguments, "--output", "json"))["items"]


def create(kind: str, name: str, api: str = "v1", annotations: dict[str, str] | None = None, **fields: object) -> None:
    document = {"apiVersion": api, "kind": kind, "metadata": {"name": name, "annotations": annotations}, **fields}
    kubectl("create", "--filename", "-", text=json.dumps(document))


class Kubernetes:
    """Needs no stop, because the end of process 1 ends every process in its namespace."""

    def __init__(self, work: Path) -> None:
        assert os.getpid() == 1, "a kubelet must not run outside of `isolate`"
        self.work = work
        self.kubeconfig = work / "kubeconfig"
        self.shared_volume = work / "shared"
        os.environ["KUBECONFIG"] = str(self.kubeconfig)
        run("ip link add bridge0 type bridge")
        run(f"ip address add {CONTROL_PLANE}/24 dev bridge0")
        run(f"ip address add {INTERNET}/24 dev bridge0")
        run("ip link set bridge0 up")
        Path("/proc/sys/net/ipv4/ip_forward").write_text("1")
        self.start_control_plane()
        archives = images.build_all(work, PAUSE_IMAGE)
        for worker in ZONES:
            self.start_worker(worker, archives)
        kubectl("cordon", SPARE_WORKER)
        self.create_storage()
        kubectl("wait", "node", "--all", "--for", "condition=Ready", "--timeout", "120s")

    def spawn(self, name: str, command: str) -> subprocess.Popen[bytes]:
        with (self.work / f"{name}.log").open("wb") as log:
            return subprocess.Popen(command.split(), stdout=log, stderr=log, cwd=self.work)

    def start_control_plane(self) -> None:
        token = secrets.token_hex()
        (self.work / "tokens.csv").write_text(f"{token},admin,admin,system:masters\n")
        server = {"server": f"https://{CONTROL_PLANE}:6443", "insecure-skip-tls-verify": True}
        access = {
            "apiVersion": "v1",
            "kind": "Config",
            "clusters": [{"name": "test", "cluster": server}],
            "users": [{"name": "test", "user": {"token": token}}],
            "contexts": [{"name": "test", "context": {"cluster": "test", "user": "test"}}],
            "current-context": "test",
        }
        self.kubeconfig.write_text(json.dumps(access))
        run(f"openssl genrsa -out {self.work}/accounts.key 2048")
        self.spawn("etcd", "etcd --data-dir /run/etcd")
        self.spawn(
            "apiserver",
            f"""kube-apiserver --etcd-servers http://127.0.0.1:2379 --advertise-address {CONTROL_PLANE}
            --cert-dir certificates --token-auth-file tokens.csv --service-cluster-ip-range 10.202.0.0/24
            --service-account-key-file accounts.key --service-account-signing-key-file accounts.key
            --service-account-issuer test --kubelet-preferred-address-types InternalIP""",
        )
        wait_until("the API server is ready", lambda: succeeds("get", "--raw", "/readyz"))
        common = "--kubeconfig kubeconfig --leader-elect=false --secure-port 0"
        self.spawn("controllers", f"kube-controller-manager {common} --controllers {CONTROLLERS}")
        self.spawn("scheduler", f"kube-scheduler {common}")
        (self.work / "Corefile").write_text(".:53 {\n kubernetes cluster.local {\n kubeconfig kubeconfig test\n }\n}\n")
        self.spawn("coredns", "coredns -conf Corefile")

    def start_worker(self, number: int, archives: list[Path]) -> None:
        name = f"worker-{number}"
        address = f"10.200.0.{10 + number}"
        pods = f"10.201.{number}.0/24"
        own = self.work / name
        write_worker_files(own, pods)
        command = f"{HERE}/isolate {name} {self.work} {HERE}/worker {address} {CONTROL_PLANE} {POD_NETWORK}"
        process = self.spawn(name, command)
        wait_until(f"{name} is isolated", (own / "isolated").exists)
        run(f"ip link add {name} type veth peer name eth0 netns {process.pid}")
        run(f"ip link set {name} master bridge0 up")
        run(f"ip route add {pods} via {address}")
        wait_until(f"{name} has registered", lambda: succeeds("get", "node", name))
        kubectl("label", "node", name, f"topology.kubernetes.io/zone={ZONES[number]}")
        for archive in archives:
            run(f"ctr --address {own}/containerd.sock --namespace k8s.io images import {archive}")

    def create_storage(self) -> None:
        default = {"storageclass.kubernetes.io/is-default-class": "true"}
        without_driver = {"provisioner": "kubernetes.io/no-provisioner", "volumeBindingMode": "WaitForFirstConsumer"}
        create("StorageClass", "local", "storage.k8s.io/v1", default, **without_driver)
        for worker in ZONES:
            host = {"key": "kubernetes.io/hostname", "operator": "In", "values": [f"worker-{worker}"]}
            affinity = {"required": {"nodeSelectorTerms": [{"matchExpressions": [host]}]}}
            for number in range(VOLUMES_PER_WORKER):
                path = self.work / f"volume-{worker}-{number}"
                create_volume(path, "local", "ReadWriteOnce", local={"path": str(path)}, nodeAffinity=affinity)
                (path / "lost+found").mkdir(0o700)
        create_volume(self.shared_volume, "shared", "ReadWriteMany", hostPath={"path": str(self.shared_volume)})
        os.chown(self.shared_volume, IMAGE_USER, IMAGE_USER)


def create_volume(path: Path, storage_class: str, access: str, **source: object) -> None:
    path.mkdir()
    spec = {"storageClassName": storage_class, "accessModes": [access], "capacity": {"storage": "1Ti"}, **source}
    create("PersistentVolume", path.name, spec=spec)


def write_worker_files(own: Path, pods: str) -> None:
    (own / "cni").mkdir(parents=True)
    addresses = {"type": "host-local", "subnet": pods, "routes": [{"dst": "10.200.0.0/15"}]}
    bridge = {"type": "bridge", "bridge": "cni0", "isGateway": True, "ipam": addresses}
    (own / "cni/pods.conflist").write_text(json.dumps({"cniVersion": "0.4.0", "name": "pods", "plugins": [bridge]}))
    (own / "containerd.toml").write_text(f"""
        version = 2
        disabled_plugins = ["io.containerd.internal.v1.opt"]
        [grpc]
        address = "{own}/containerd.sock"
        [plugins."io.containerd.grpc.v1.cri"]
        sandbox_image = "{PAUSE_IMAGE}"
        restrict_oom_score_adj = true
        disable_apparmor = true
        [plugins."io.containerd.grpc.v1.cri".cni]
        bin_dir = "{os.environ["CNI_PLUGINS"]}"
        conf_dir = "{own}/cni"
    """)
    kubelet = {
        "apiVersion": "kubelet.config.k8s.io/v1beta1",
        "kind": "KubeletConfiguration",
        "containerRuntimeEndpoint": f"unix://{own}/containerd.sock",
        "authentication": {"anonymous": {"enabled": True}, "webhook": {"enabled": False}},
        "authorization": {"mode": "AlwaysAllow"},
        "clusterDNS": [CONTROL_PLANE],
        "clusterDomain": "cluster.local",
        "resolvConf": "",
        "protectKernelDefaults": True,
        "cgroupDriver": "cgroupfs",
        "cgroupsPerQOS": False,
        "enforceNodeAllocatable": [],
        "failCgroupV1": False,
        "failSwapOn": False,
        "makeIPTablesUtilChains": False,
        "localStorageCapacityIsolation": False,
        "evictionHard": {"memory.available": "0%"},
        "imageGCHighThresholdPercent": 100,
        "volumePluginDir": "/var/lib/kubelet/volume-plugins",
    }
    (own / "kubelet.json").write_text(json.dumps(kubelet))

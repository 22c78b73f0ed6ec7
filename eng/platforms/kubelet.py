"""Takes the place of the kubelet for kubernetes.py: runs the pods and jobs of the chart as processes.

Names become addresses of this network namespace, and volumes become directories.
"""
import base64
import json
import os
import pathlib
import re
import ssl
import subprocess
import threading
import urllib.error
import urllib.parse
import urllib.request
from collections.abc import Callable
from typing import Any

MEMBERS = 3
PAUSE_SECONDS = 1
PODS = "api/v1/namespaces/default/pods"
JOBS = "apis/batch/v1/namespaces/default/jobs"
HTTP = urllib.request.build_opener(urllib.request.ProxyHandler({}))


def address_of(member: int) -> str:
    return f"10.35.0.{member + 1}"


def answers(member: int, port: int, path: str) -> bool:
    try:
        with HTTP.open(f"http://{address_of(member)}:{port}{path}", timeout=10):
            return True
    except OSError:
        return False


class Api:
    def __init__(self, url: str, token: str) -> None:
        self.url = url
        self.token = token
        self.tls = ssl.create_default_context(cafile="api/apiserver.crt")

    def call(self, path: str, method: str = "GET", body: Any = None) -> Any:
        """Returns None if the object is gone, or has been replaced."""
        kind = "application/merge-patch+json" if method == "PATCH" else "application/json"
        request = urllib.request.Request(f"{self.url}/{path}", body and json.dumps(body).encode(), method=method,
                                         headers={"Authorization": f"Bearer {self.token}", "Content-Type": kind})
        try:
            with urllib.request.urlopen(request, context=self.tls) as reply:
                return json.load(reply)
        except urllib.error.HTTPError as error:
            if error.code in (404, 409) or (error.code == 422 and b"metadata.uid" in error.read()):
                return None
            raise

    def data(self, kind: str, name: str) -> dict[str, bytes]:
        found = (self.call(f"api/v1/namespaces/default/{kind}/{name}") or {}).get("data") or {}
        return {key: base64.b64decode(text) if kind == "secrets" else text.encode() for key, text in found.items()}


class Workload(threading.Thread):
    """A pod or a job. It ends when its object is deleted."""

    def __init__(self, api: Api, images: dict[str, str], item: Any) -> None:
        super().__init__(name=item["metadata"]["name"])
        self.api = api
        self.images = images
        self.item = item
        self.is_deleted = threading.Event()

    def report(self, collection: str, status: Any) -> None:
        patch = {"metadata": {"uid": self.item["metadata"]["uid"]}, "status": status}
        self.api.call(f"{collection}/{self.name}/status", "PATCH", patch)

    def complete(self, words: list[str], variables: dict[str, str], meanwhile: Callable[[], object]) -> bool:
        """Repeats a command until it succeeds. Returns False if the object is deleted first."""
        while not self.is_deleted.is_set():
            with open(f"{self.name}.log", "a") as log, \
                    subprocess.Popen(words, stdout=log, stderr=log, env=os.environ | variables) as process:
                try:
                    while process.poll() is None and not self.is_deleted.wait(PAUSE_SECONDS):
                        meanwhile()
                finally:
                    process.terminate()
            if process.returncode == 0:
                return not self.is_deleted.is_set()
            self.is_deleted.wait(PAUSE_SECONDS)
        return False


class Job(Workload):
    def command(self) -> list[str]:
        """The script of the job, with the rights of its account. That of the last release finds the API by name."""
        spec = self.item["spec"]["template"]["spec"]
        account = pathlib.Path(f"accounts/{self.name}")
        account.mkdir(parents=True, exist_ok=True)
        path = f"api/v1/namespaces/default/serviceaccounts/{spec['serviceAccountName']}/token"
        (account / "token").write_text(self.api.call(path, "POST", {"spec": {}})["status"]["token"])
        (account / "namespace").write_text("default")
        (account / "ca.crt").write_text(pathlib.Path("api/apiserver.crt").read_text())
        container = spec["containers"][0]
        server = urllib.parse.urlsplit(self.api.url)
        return ["env", f"KUBERNETES_SERVICE_HOST={server.hostname}", f"KUBERNETES_SERVICE_PORT={server.port}",
                *(word.replace("/var/run/secrets/kubernetes.io/serviceaccount", str(account))
                  .replace("https://kubernetes.default.svc", self.api.url)
                  for word in container["command"] + container.get("args", []))]

    def run(self) -> None:
        if self.complete(self.command(), {}, lambda: None):
            self.report(JOBS, {
                "startTime": "2020-01-01T00:00:00Z", "completionTime": "2020-01-01T00:00:00Z", "succeeded": 1,
                "conditions": [{"type": each, "status": "True"} for each in ("SuccessCriteriaMet", "Complete")]})


class Pod(Workload):
    is_serving = False

    @property
    def member(self) -> int:
        return int(self.name.rsplit("-", 1)[1])

    def folder_of(self, volume: str) -> pathlib.Path:
        folder = pathlib.Path(f"volumes/{self.member}" if volume == "data" else f"pods/{self.uid}/{volume}")
        folder.mkdir(parents=True, exist_ok=True)
        return folder

    @property
    def uid(self) -> str:
        return str(self.item["metadata"]["uid"])

    def mount(self) -> bool:
        """Writes the secrets and config maps. Returns whether they have the required keys."""
        for volume in self.item["spec"]["volumes"]:
            if source := volume.get("secret"):
                files = self.api.data("secrets", source["secretName"])
                if not files or any(each["key"] not in files for each in source.get("items", [])):
                    return False
            else:
                files = self.api.data("configmaps", volume["configMap"]["name"]) if "configMap" in volume else {}
            for key, content in files.items():
                file = self.folder_of(volume["name"]) / key
                if not file.exists() or file.read_bytes() != content:
                    file.with_suffix(".new").write_bytes(content)
                    file.with_suffix(".new").replace(file)
        return True

    def start_container(self, container: Any, meanwhile: Callable[[], object]) -> bool:
        executable = self.images[container["image"]]
        names = {each["mountPath"]: str(self.folder_of(each["name"]))
                 for each in container["volumeMounts"] if each["name"] != "tmp"}
        names |= {"/dev/termination-log": str(self.folder_of("messages") / container["name"]),
                  "0.0.0.0": address_of(self.member)}
        names |= {f"synod-{each}.synod-peers.default.svc.cluster.local": address_of(each) for each in range(MEMBERS)}
        words = [word.replace("$(POD_NAME)", self.name)
                 for word in container.get("command", [executable]) + container["args"]]
        # The names of S3 are never called, and must not be addresses.
        words = [word if word.startswith("--s3-domains=")
                 else re.sub("|".join(map(re.escape, names)), lambda name: names[name[0]], word) for word in words]
        variables = {"PATH": f"{os.path.dirname(executable)}:{os.environ['PATH']}"}
        for source in container.get("envFrom", []):
            found = self.api.data("configmaps", source["configMapRef"]["name"])
            variables |= {name: value.decode() for name, value in found.items()}
        return self.complete(words, variables, meanwhile)

    def probe(self) -> None:
        container = self.item["spec"]["containers"][0]
        get = container["readinessProbe"]["httpGet"]
        port = next(each["containerPort"] for each in container["ports"] if each["name"] == get["port"])
        is_ready = answers(self.member, port, get["path"])
        if is_ready != self.is_serving:
            self.is_serving = is_ready
            self.report(PODS, {"conditions": [{"type": "Ready", "status": str(is_ready)}]})

    def run(self) -> None:
        while not self.mount():
            if self.is_deleted.wait(PAUSE_SECONDS):
                return
        statuses = []
        for container in self.item["spec"].get("initContainers", []):
            if not self.start_container(container, self.mount):
                return
            message = self.folder_of("messages") / container["name"]
            ended = {"exitCode": 0, "message": message.read_text() if message.exists() else ""}
            statuses.append({"name": container["name"], "image": container["image"], "imageID": "", "ready": True,
                             "restartCount": 0, "state": {"terminated": ended}})
            self.report(PODS, {"initContainerStatuses": statuses})
        self.report(PODS, {"phase": "Running"})
        self.start_container(self.item["spec"]["containers"][0], self.probe)
        self.is_serving = False


class Kubelet(threading.Thread):
    """Images are the paths of executables, by their names in the chart."""

    def __init__(self, api: Api, images: dict[str, str]) -> None:
        super().__init__()
        self.api = api
        self.images = images
        self.workloads: dict[str, Workload] = {}
        self.is_stopped = threading.Event()
        # For each pod that has been deleted, how many others were ready at that time.
        self.others_ready: list[int] = []

    def __enter__(self) -> "Kubelet":
        self.start()
        return self

    def __exit__(self, error: object, *_: object) -> None:
        self.is_stopped.set()
        self.join()
        for log in sorted(pathlib.Path().glob("synod-*.log")):
            if error:
                print(f"===== {log}", *log.read_text().splitlines()[-12:], sep="\n")
            log.unlink()

    def ready(self) -> int:
        return sum(isinstance(each, Pod) and each.is_serving for each in list(self.workloads.values()))

    def keep_only(self, uids: set[str]) -> None:
        gone = [self.workloads.pop(uid) for uid in self.workloads.keys() - uids]
        self.others_ready += [self.ready() for each in gone if isinstance(each, Pod)]
        for workload in gone:
            workload.is_deleted.set()
        for workload in gone:
            workload.join()

    def run(self) -> None:
        try:
            while not self.is_stopped.wait(PAUSE_SECONDS):
                items = {item["metadata"]["uid"]: (kind, item) for kind, path in ((Pod, PODS), (Job, JOBS))
                         for item in self.api.call(path)["items"]}
                self.keep_only(set(items))
                for uid in items.keys() - self.workloads.keys():
                    self.workloads[uid] = items[uid][0](self.api, self.images, items[uid][1])
                    self.workloads[uid].start()
        finally:
            self.keep_only(set())

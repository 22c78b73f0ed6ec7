#!/usr/bin/env python3
"""Checks the files of deploy/ with a real control plane, and starts the chart's pods as processes on loopback.

usage: eng/platforms/kubernetes.py SYNOD
It needs Linux, and helm, kubectl, kube-apiserver, kube-controller-manager, curl and openssl on the PATH.
"""
import contextlib
import json
import os
import pathlib
import secrets
import shlex
import shutil
import socket
import subprocess
import sys
import tempfile
import time
import urllib.request
from collections.abc import Callable, Iterator
from typing import Any

DEPLOY = pathlib.Path(__file__).resolve().parents[2] / "deploy"
CHART = str(DEPLOY / "helm" / "synod")
WAIT_SECONDS_MAX = 300
MEMBERS = 3
HTTP = urllib.request.build_opener(urllib.request.ProxyHandler({}))


def run(*command: str) -> str:
    return subprocess.run(command, check=True, stdout=subprocess.PIPE, text=True, timeout=WAIT_SECONDS_MAX).stdout


def succeeds(*command: str) -> bool:
    return subprocess.run(command, capture_output=True, timeout=WAIT_SECONDS_MAX).returncode == 0


@contextlib.contextmanager
def running(name: str, *command: str) -> Iterator[None]:
    log = pathlib.Path(f"{name}.log")
    with log.open("w") as output, subprocess.Popen(command, stdout=output, stderr=output) as process:
        try:
            yield
        except BaseException:
            print(f"===== {name}", *log.read_text().splitlines()[-10:], sep="\n")
            raise
        finally:
            process.kill()


def wait_for(what: str, condition: Callable[[], object]) -> None:
    deadline = time.monotonic() + WAIT_SECONDS_MAX
    while not condition():
        if time.monotonic() > deadline:
            raise TimeoutError(what)
        time.sleep(0.5)


def free_port() -> int:
    with socket.socket() as probe:
        probe.bind(("127.0.0.1", 0))
        return int(probe.getsockname()[1])


@contextlib.contextmanager
def api_server(synod: str) -> Iterator[None]:
    """An API server that keeps its objects in Synod. It warns of pods that are not restricted."""
    store, peer, port, token = f"http://127.0.0.1:{free_port()}", free_port(), free_port(), secrets.token_hex(16)
    pathlib.Path("tokens").write_text(f"{token},test,test,system:masters\n")
    run("openssl", "genrsa", "-out", "accounts.key", "2048")
    with running("store", synod, "serve", f"--listen-client-urls={store}",
                 f"--listen-peer-urls=http://127.0.0.1:{peer}"), \
            running("api", "kube-apiserver", f"--etcd-servers={store}", "--bind-address=127.0.0.1",
                    "--advertise-address=127.0.0.1", f"--secure-port={port}", "--endpoint-reconciler-type=none",
                    "--cert-dir=api", "--token-auth-file=tokens", "--service-cluster-ip-range=10.96.0.0/24",
                    "--service-account-key-file=accounts.key", "--service-account-signing-key-file=accounts.key",
                    "--service-account-issuer=test", "--authorization-mode=RBAC"):
        run("kubectl", "config", "set-cluster", "test", f"--server=https://127.0.0.1:{port}",
            "--certificate-authority=api/apiserver.crt")
        run("kubectl", "config", "set-credentials", "test", f"--token={token}")
        run("kubectl", "config", "set-context", "test", "--cluster=test", "--user=test")
        run("kubectl", "config", "use-context", "test")
        wait_for("the API server", lambda: succeeds("kubectl", "get", "namespace", "default"))
        run("kubectl", "label", "namespace", "default", "pod-security.kubernetes.io/warn=restricted")
        yield


def validate(path: str) -> None:
    run("kubectl", "create", "--dry-run=server", "--validate=strict", "--warnings-as-errors", "-f", path)


def read(*what: str) -> Any:
    return json.loads(run("kubectl", "get", *what, "-o", "json"))


def template() -> Any:
    """The pod of a member, with the variables that its first container would get now."""
    spec = read("statefulset", "synod")["spec"]["template"]["spec"]
    source = spec["initContainers"][0]["envFrom"][0]["configMapRef"]["name"]
    return spec | {"variables": [f"{name}={value}" for name, value in read("configmap", source)["data"].items()]}


def address_of(member: int) -> str:
    return f"127.0.35.{member + 1}"


def on_loopback(words: list[str], member: int) -> list[str]:
    """Names become loopback addresses, and volumes become directories."""
    arguments = "\0".join(words).replace("$(POD_NAME)", f"synod-{member}").replace("0.0.0.0", address_of(member))
    for other in range(MEMBERS):
        arguments = arguments.replace(f"synod-{other}.synod-peers.default.svc.cluster.local", address_of(other))
    return arguments.replace("/var/lib/synod", f"volumes/{member}").replace("/etc/synod/", "").split("\0")


def prepare(synod: str, spec: Any, member: int) -> None:
    init = spec["initContainers"][0]
    words = on_loopback(init["command"] + init["args"], member)
    run("env", *spec["variables"], *(word.replace("exec synod", f"exec {shlex.quote(synod)}") for word in words))


def pod(synod: str, spec: Any, member: int) -> contextlib.AbstractContextManager[None]:
    prepare(synod, spec, member)
    return running(f"synod-{member}", synod, *on_loopback(spec["containers"][0]["args"], member))


def passes(spec: Any, probe: str, member: int) -> bool:
    container = spec["containers"][0]
    get = container[probe]["httpGet"]
    port = next(each["containerPort"] for each in container["ports"] if each["name"] == get["port"])
    try:
        with HTTP.open(f"http://{address_of(member)}:{port}{get['path']}", timeout=10):
            return True
    except OSError:
        return False


def check_pods(synod: str, founding: Any, founded: Any, client: list[str]) -> None:
    with contextlib.ExitStack() as pods:
        with pod(synod, founding, 0):
            wait_for("a lone member is alive", lambda: passes(founding, "livenessProbe", 0))
            assert not passes(founding, "readinessProbe", 0)
            for member in range(1, MEMBERS):
                pods.enter_context(pod(synod, founding, member))
            wait_for("all are ready", lambda: all(passes(founding, "readinessProbe", m) for m in range(MEMBERS)))
            run(synod, "put", "key", "value", *client)
        shutil.rmtree("volumes/0")
        with pod(synod, founded, 0):
            wait_for("a member with a new volume is ready", lambda: passes(founded, "readinessProbe", 0))
            assert "value" in run(synod, "get", "key", *client)
            run(synod, "backup", "saved", "--force", *client)
    shutil.rmtree("volumes")


def check_restore(synod: str) -> None:
    """The backup has no users, so the members add root."""
    os.mkdir("root")
    pathlib.Path("root/password").write_text("secret")
    run("helm", "install", "synod", CHART,
        "--set=image=synod:1,members=1,restore=true,requireAuth=true,rootPasswordSecret=root")
    os.makedirs("volumes/0")
    shutil.copy("saved", "volumes/0/backup")
    get = [synod, "get", "key", f"--endpoints={address_of(0)}:2379"]
    with pod(synod, spec := template(), 0):
        wait_for("the restored member is ready", lambda: passes(spec, "readinessProbe", 0))
        assert not succeeds(*get)
        assert "value" in run(*get, "--user=root:secret")
    shutil.rmtree("volumes")
    run("helm", "uninstall", "synod")
    print("passed: restore")


def memory_limits() -> list[str]:
    pods = read("pods", "--selector=app.kubernetes.io/name=synod")["items"]
    return [each["spec"]["containers"][0]["resources"]["limits"]["memory"] for each in pods]


def report(member: int, is_ready: bool) -> None:
    """Takes the place of the kubelet."""
    status = {"phase": "Running", "conditions": [{"type": "Ready", "status": str(is_ready)}]}
    run("kubectl", "patch", "pod", f"synod-{member}", "--subresource=status", "-p", json.dumps({"status": status}))


def job() -> contextlib.AbstractContextManager[None]:
    """Runs the script of the chart's job, with the rights of its account."""
    [spec] = [each["spec"]["template"]["spec"] for each in read("jobs")["items"]]
    os.makedirs("account", exist_ok=True)
    pathlib.Path("account/token").write_text(run("kubectl", "create", "token", spec["serviceAccountName"]))
    pathlib.Path("account/namespace").write_text("default")
    shutil.copy("api/apiserver.crt", "account/ca.crt")
    server = run("kubectl", "config", "view", "-o", "jsonpath={.clusters[0].cluster.server}")
    return running("job", *(word.replace("/var/run/secrets/kubernetes.io/serviceaccount", "account")
                            .replace("https://kubernetes.default.svc", server)
                            for word in spec["containers"][0]["command"]))


def job_lines(text: str) -> int:
    return pathlib.Path("job.log").read_text().count(text)


def expect_halt(limits: list[str]) -> None:
    wait_for(f"the pods have {limits}", lambda: memory_limits() == limits)
    refusals = job_lines("error: 429")
    wait_for("the budget refuses the other pods", lambda: job_lines("error: 429") >= refusals + 2)
    assert memory_limits() == limits


def check_upgrade(synod: str) -> None:
    """An upgrade replaces no ready member while another one is not ready."""
    assert "data-synod-2" in run("helm", "install", "synod", CHART, "--set=image=synod:1")
    wait_for("the pods exist", lambda: len(memory_limits()) == MEMBERS)
    for member in range(MEMBERS):
        report(member, True)
    with job():
        wait_for("the founding ends", lambda: job_lines("All members") > 0)
    prepare(synod, template(), 0)
    assert not os.path.exists("volumes"), "an empty volume only joins"
    report(0, False)
    wait_for("the budget is spent", lambda: read("pdb", "synod")["status"]["currentHealthy"] == MEMBERS - 1)
    run("helm", "upgrade", "synod", CHART, "--reuse-values", "--set=resources.limits.memory=2Gi")
    with job():
        expect_halt(["2Gi", "1Gi", "1Gi"])
        report(0, True)
        wait_for("the next pod is replaced", lambda: sorted(memory_limits()) == ["1Gi", "2Gi", "2Gi"])
        expect_halt(limits := memory_limits())
        report(limits.index("2Gi", 1), True)
        wait_for("the last pod is replaced", lambda: memory_limits() == ["2Gi"] * MEMBERS)
        assert job_lines("All members") == 0
        report(limits.index("1Gi"), True)
        wait_for("the job ends", lambda: job_lines("All members") > 0)
    assert "FOUNDING_ENDED=true" in template()["variables"]
    print("passed: upgrade")


def check_lone_member() -> None:
    """An upgrade repairs the only member, although it is not ready."""
    run("helm", "install", "synod", CHART, "--set=image=synod:1,members=1,withoutJob=true")
    assert not read("roles,jobs")["items"]
    run("helm", "uninstall", "synod")
    run("kubectl", "delete", "pods,controllerrevisions", "--all")
    run("helm", "install", "synod", CHART, "--set=image=synod:1,members=1")
    wait_for("the pod exists", lambda: memory_limits() == ["1Gi"])
    report(0, False)
    run("helm", "upgrade", "synod", CHART, "--reuse-values", "--set=resources.limits.memory=2Gi")
    with job():
        wait_for("the pod is replaced", lambda: memory_limits() == ["2Gi"])
    run("helm", "uninstall", "synod")
    run("kubectl", "delete", "pods,controllerrevisions", "--all")
    print("passed: lone member")


def check_released_strategy() -> None:
    """A release of the chart 0.4.0 has the default strategy, which a hook must remove before the upgrade."""
    shutil.copytree(CHART, "released", ignore=shutil.ignore_patterns("rollout.*"))
    members = pathlib.Path("released/templates/statefulset.yaml")
    members.write_text(members.read_text().replace("updateStrategy:", "#"))
    run("helm", "install", "synod", "released", "--set=image=synod:1")
    with running("upgrade", "helm", "upgrade", "synod", CHART, "--reuse-values"):
        wait_for("the hook exists", lambda: len(read("jobs")["items"]) == 1)
        with job():
            wait_for("the hook has run",
                     lambda: read("statefulset", "synod")["spec"]["updateStrategy"] == {"type": "OnDelete"})
        done = {"startTime": "2020-01-01T00:00:00Z", "completionTime": "2020-01-01T00:00:00Z", "succeeded": 1,
                "conditions": [{"type": each, "status": "True"} for each in ("SuccessCriteriaMet", "Complete")]}
        run("kubectl", "patch", run("kubectl", "get", "jobs", "-o", "name").strip(), "--subresource=status",
            "-p", json.dumps({"status": done}))
        wait_for("the upgrade ends", lambda: "STATUS: deployed" in pathlib.Path("upgrade.log").read_text())
    run("helm", "uninstall", "synod")
    print("passed: released strategy")


def controllers() -> contextlib.AbstractContextManager[None]:
    return running("controllers", "kube-controller-manager", "--kubeconfig=config", "--secure-port=0",
                   "--leader-elect=false", "--controllers=statefulset,disruption,serviceaccount")


def check(synod: str) -> None:
    validate(str(DEPLOY / "application.yaml"))
    assert not succeeds("helm", "template", "synod", CHART), "the image is required"
    assert not succeeds("helm", "template", "synod", CHART, "--set=image=synod:1,replicas=5"), "unknown values fail"
    assert succeeds("helm", "template", "synod", CHART, "--set=image=synod:1,enabled=true"), "a parent's condition"
    run(synod, "certs", "init")
    run(synod, "certs", "member", f"synod={','.join(map(address_of, range(MEMBERS)))}")
    run(synod, "certs", "user", "root")
    os.mkdir("tls")
    for source, target in (("synod.crt", "tls.crt"), ("synod.key", "tls.key"), ("ca.crt", "ca.crt")):
        shutil.copy(f"certs/{source}", f"tls/{target}")
    for values, client in (
        ("oneMemberPerNode=false", [f"--endpoints=http://{address_of(0)}:2379"]),
        ("tlsSecret=tls,requireAuth=true,storage.className=fast,extraPorts.redis=6379,"
         "extraArgs={--listen-redis-urls=rediss://0.0.0.0:6379}",
         [f"--endpoints=https://{address_of(0)}:2379", "--cacert=certs/ca.crt", "--cert=certs/root.crt",
          "--key=certs/root.key"]),
    ):
        release = ["synod", CHART, f"--set=image=synod:1,{values}"]
        pathlib.Path("chart.yaml").write_text(run("helm", "template", *release))
        validate("chart.yaml")
        run("helm", "install", *release)
        founding = template()
        assert "--initial-cluster-state=existing" in founding["containers"][0]["args"]
        run("helm", "upgrade", "synod", CHART, "--reuse-values")
        assert template() == founding | {"variables": ["FOUNDING_BY=none"]}, "an upgrade only ends the founding"
        check_pods(synod, founding, template(), client)
        run("helm", "uninstall", "synod")
        assert run("helm", "template", *release) == pathlib.Path("chart.yaml").read_text(), "it depends on no clock"
        print(f"passed: {values}")
        if "requireAuth" not in values:
            check_restore(synod)
    check_released_strategy()
    with controllers():
        check_lone_member()
        check_upgrade(synod)


def main() -> None:
    if len(sys.argv) != 2:
        sys.exit(__doc__)
    synod = os.path.abspath(sys.argv[1])
    with tempfile.TemporaryDirectory(prefix="synod-kubernetes-") as directory:
        os.chdir(directory)
        # The clients must not find the user's own clusters, settings or plugins.
        for name in [name for name in os.environ if name.startswith(("HELM_", "KUBE", "SYNOD_", "ETCD_"))]:
            del os.environ[name]
        os.environ.update(HOME=directory, KUBECONFIG=f"{directory}/config", NO_PROXY="127.0.0.0/8")
        with api_server(synod):
            check(synod)


if __name__ == "__main__":
    main()

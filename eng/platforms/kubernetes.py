#!/usr/bin/env python3
"""Checks the files of deploy/ with a real API server, and starts the chart's pods as processes on loopback.

usage: eng/platforms/kubernetes.py SYNOD    It needs helm, kubectl, kube-apiserver and openssl on the PATH, and Linux.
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


def wait_for(what: str, condition: Callable[[], bool]) -> None:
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
                    "--service-account-issuer=test"):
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


def template() -> Any:
    return json.loads(run("kubectl", "get", "statefulset", "synod", "-o", "json"))["spec"]["template"]["spec"]


def address_of(member: int) -> str:
    return f"127.0.35.{member + 1}"


def on_loopback(words: list[str], member: int) -> list[str]:
    """Names become loopback addresses, and volumes become directories."""
    arguments = "\n".join(words).replace("$(POD_NAME)", f"synod-{member}").replace("0.0.0.0", address_of(member))
    for other in range(MEMBERS):
        arguments = arguments.replace(f"synod-{other}.synod-peers.default.svc.cluster.local", address_of(other))
    return arguments.replace("/var/lib/synod", f"volumes/{member}").replace("/etc/synod/tls", "tls").split("\n")


def pod(synod: str, spec: Any, member: int) -> contextlib.AbstractContextManager[None]:
    for init in spec.get("initContainers", []):
        words = on_loopback(init["command"] + init["args"], member)
        run(*(word.replace("exec synod", f"exec {shlex.quote(synod)}") for word in words))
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
    shutil.rmtree("volumes")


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
        ("tlsSecret=tls,storage.className=fast,extraPorts.redis=6379,"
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
        assert "initContainers" not in template(), "an upgrade ends the founding"
        check_pods(synod, founding, template(), client)
        run("helm", "uninstall", "synod")
        print(f"passed: {values}")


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

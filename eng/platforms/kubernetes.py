#!/usr/bin/env python3
"""Checks the files of deploy/ with a real control plane. The chart's pods are processes in a network namespace.

usage: eng/platforms/kubernetes.py SYNOD SYNOD_OF_THE_LAST_RELEASE [CHECK...]
It needs Linux, and helm, kubectl, kube-apiserver, kube-controller-manager, curl, ip and openssl on the PATH.
"""
import base64
import contextlib
import itertools
import json
import os
import pathlib
import secrets
import shutil
import socket
import subprocess
import sys
import tempfile
import threading
import time
import urllib.error
import urllib.request
from collections.abc import Callable, Iterator
from typing import Any

from kubelet import HTTP, JOBS, MEMBERS, Api, Job, Kubelet, address_of, answers

ROOT = pathlib.Path(__file__).resolve().parents[2]
CHART = str(ROOT / "deploy" / "helm" / "synod")
RELEASED_CHART = "released/deploy/helm/synod"
WAIT_SECONDS_MAX = 600
WAIT = ["--wait", "--wait-for-jobs", f"--timeout={WAIT_SECONDS_MAX}s"]
REMEDY = "Upgrade with insecure=true"
PATIENT = "--timeout=60"
ENDPOINTS = "--endpoints=" + ",".join(f"{address_of(member)}:2379" for member in range(MEMBERS))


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
def api_server(synod: str) -> Iterator[Api]:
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
        wait_for("the API server", lambda: succeeds("kubectl", "get", "--raw=/readyz"))
        wait_for("its namespace", lambda: succeeds("kubectl", "get", "namespace", "default"))
        run("kubectl", "label", "namespace", "default", "pod-security.kubernetes.io/warn=restricted")
        with running("controllers", "kube-controller-manager", "--kubeconfig=config", "--secure-port=0",
                     "--leader-elect=false", "--controllers=statefulset,disruption,serviceaccount"):
            yield Api(f"https://127.0.0.1:{port}", token)


def validate(path: str) -> None:
    run("kubectl", "create", "--dry-run=server", "--validate=strict", "--warnings-as-errors", "-f", path)


def read(*what: str) -> Any:
    return json.loads(run("kubectl", "get", *what, "-o", "json"))


def refusal_of(*command: str) -> str:
    result = subprocess.run(command, capture_output=True, text=True, timeout=WAIT_SECONDS_MAX)
    assert result.returncode != 0, f"{command} must fail"
    return result.stderr


def log_of(pattern: str) -> str:
    return "".join(log.read_text() for log in pathlib.Path().glob(f"{pattern}.log"))


def uninstall() -> None:
    """No garbage collector runs, so the pods are deleted by hand. The claims and the secret stay."""
    run("helm", "uninstall", "synod", "--ignore-not-found")
    run("kubectl", "delete", "statefulsets,jobs,pods,controllerrevisions,configmaps,pdb,roles,rolebindings", "--all",
        "--cascade=background")
    run("kubectl", "delete", "services,serviceaccounts", "--selector=app.kubernetes.io/name=synod")


def root_of(api: Api) -> str:
    return f"--user=root:{api.data('secrets', 'synod-secrets')['root-password'].decode()}"


def lose_claims(*members: int) -> None:
    """The members cannot start meanwhile, because they are above the number of replicas."""
    run("kubectl", "scale", "statefulset/synod", f"--replicas={min(members)}")
    names = {f"synod-{member}" for member in members}
    wait_for("the pods have ended", lambda: not names & {each.name for each in threading.enumerate()})
    for member in members:
        shutil.rmtree(f"volumes/{member}")
        pathlib.Path(f"synod-{member}.log").unlink()
    run("kubectl", "scale", "statefulset/synod", f"--replicas={MEMBERS}")
    expect_joining(*members)


def expect_joining(*members: int) -> None:
    for member in members:
        wait_for("an empty volume joins", lambda: "joins the existing cluster" in log_of(f"synod-{member}"))


def check_rendering(api: Api, images: dict[str, str]) -> None:
    validate(str(ROOT / "deploy" / "application.yaml"))
    template = ["helm", "template", "synod", CHART]
    assert "Set image" in refusal_of(*template)
    template.append("--set=image=new")
    assert "replicas" in refusal_of(*template, "--set=replicas=5")
    for removed in ("founded", "requireAuth", "withoutJob"):
        assert "are gone" in refusal_of(*template, f"--set={removed}=true")
    for values in ("enabled=true", "insecure=true,oneMemberPerNode=false,restore=true",
                   "tlsSecret=tls,rootPasswordSecret=root,storage.className=fast,extraPorts.redis=6379"):
        pathlib.Path("chart.yaml").write_text(run(*template, f"--set={values}"))
        validate("chart.yaml")
        assert run(*template, f"--set={values}") == pathlib.Path("chart.yaml").read_text(), "each render is equal"


def check_installation(api: Api, images: dict[str, str]) -> None:
    """One command gives a closed cluster. No loss of claims founds another one, and a backup brings it back."""
    synod = images["new"]
    with Kubelet(api, images) as kubelet:
        assert "data-synod-2" in run("helm", "install", "synod", CHART, "--set=image=new", *WAIT)
        first_secrets = api.data("secrets", "synod-secrets")
        run(synod, "put", PATIENT, "key", "value", ENDPOINTS, root := root_of(api))
        assert "user" in refusal_of(synod, "get", PATIENT, "key", ENDPOINTS)
        assert answers(0, 2381, "/livez")

        lose_claims(2)
        wait_for("the member is refilled", lambda: kubelet.ready() == MEMBERS)
        assert "value" in run(synod, "get", PATIENT, "key", f"--endpoints={address_of(2)}:2379", root)
        run(synod, "backup", "saved", ENDPOINTS, root)

        lose_claims(1, 2)
        uninstall()
    for member in (1, 2):
        shutil.rmtree(f"volumes/{member}")
    with Kubelet(api, images):
        run("helm", "install", "synod", CHART, "--set=image=new")
        expect_joining(1, 2)
        assert api.data("configmaps", "synod-founding")["founders"] == b"none"
        uninstall()
    shutil.rmtree("volumes")
    with Kubelet(api, images) as kubelet:
        run("helm", "install", "synod", CHART, "--set=image=new,restore=true")
        for member in range(MEMBERS):
            wait_for("the pod waits for the backup", lambda: "/backup" in log_of(f"synod-{member}"))
            os.rename(shutil.copy("saved", f"volumes/{member}/part"), f"volumes/{member}/backup")
        wait_for("the cluster is restored", lambda: kubelet.ready() == MEMBERS)
        assert "value" in run(synod, "get", PATIENT, "key", ENDPOINTS, root)
        assert api.data("secrets", "synod-secrets") == first_secrets


def create_certificates(synod: str) -> Callable[[str], list[str]]:
    """Returns the flags of a client, by the name of its certificate."""
    shutil.rmtree("certs", ignore_errors=True)
    run(synod, "certs", "init")
    run(synod, "certs", "member", f"synod={','.join(map(address_of, range(MEMBERS)))}")
    run(synod, "certs", "user", "root", "stranger")
    run("kubectl", "create", "secret", "generic", "tls", "--from-file=tls.crt=certs/synod.crt",
        "--from-file=tls.key=certs/synod.key", "--from-file=certs/ca.crt")
    return lambda name: [f"--endpoints=https://{address_of(0)}:2379", "--cacert=certs/ca.crt",
                         f"--cert=certs/{name}.crt", f"--key=certs/{name}.key"]


def check_tls(api: Api, images: dict[str, str]) -> None:
    """A certificate of the authority is not enough."""
    synod = images["new"]
    client = create_certificates(synod)
    with Kubelet(api, images):
        run("helm", "install", "synod", CHART,
            "--set=image=new,members=1,tlsSecret=tls,extraArgs={--listen-redis-urls=rediss://0.0.0.0:6379}", *WAIT)
        run(synod, "put", PATIENT, "key", "value", *client("root"))
        assert "denied" in refusal_of(synod, "get", PATIENT, "key", *client("stranger"))


def check_closed_release(api: Api, images: dict[str, str]) -> None:
    """A release with TLS and users is upgraded at once. A hook removes the strategy of withoutJob."""
    synod = images["new"]
    client = create_certificates(synod)
    with Kubelet(api, images) as kubelet:
        run("helm", "install", "synod", RELEASED_CHART,
            "--set=image=old,tlsSecret=tls,requireAuth=true,withoutJob=true")
        wait_for("the members are ready", lambda: kubelet.ready() == MEMBERS)
        run(synod, "put", PATIENT, "key", "value", *client("root"))
        assert "are gone" in refusal_of("helm", "upgrade", "synod", CHART, "--reuse-values")
        run("helm", "upgrade", "synod", CHART, "--reset-then-reuse-values",
            "--set=image=new,requireAuth=null,withoutJob=null", *WAIT)
        assert kubelet.others_ready == [MEMBERS - 1] * MEMBERS, kubelet.others_ready
        assert "value" in run(synod, "get", PATIENT, "key", *client("root"))


class Writer(threading.Thread):
    """A client that writes through any member, and logs in as soon as the cluster wants that."""

    def __init__(self) -> None:
        super().__init__(daemon=True)
        self.acknowledged = 0
        self.is_stopped = threading.Event()

    def write(self, member: int) -> None:
        def post(path: str, body: Any, token: str = "") -> Any:
            request = urllib.request.Request(f"http://{address_of(member)}:2379/v3/{path}", json.dumps(body).encode(),
                                             {"Authorization": token} if token else {})
            with HTTP.open(request, timeout=10) as reply:
                return json.load(reply)

        put = {"key": base64.b64encode(f"shop/{self.acknowledged}".encode()).decode()}
        try:
            post("kv/put", put)
        except urllib.error.HTTPError:
            post("kv/put", put, post("auth/authenticate", {"name": "shop", "password": "secret"})["token"])

    def run(self) -> None:
        for member in itertools.cycle(range(MEMBERS)):
            if self.is_stopped.wait(1):
                return
            # A member that restarts refuses the connection. The next one gets the same key.
            with contextlib.suppress(OSError):
                self.write(member)
                self.acknowledged += 1

    def expect_progress(self) -> None:
        before = self.acknowledged
        wait_for("the client writes", lambda: self.acknowledged > before + 1)


def sync(chart: str, values: str) -> None:
    """Does what Argo CD does: it renders without access to the cluster, applies, and prunes the earlier job."""
    rendered = run("helm", "template", "synod", chart, "--no-hooks", f"--set={values}")
    pathlib.Path("chart.yaml").write_text(rendered)
    run("kubectl", "apply", "-f", "chart.yaml")
    for each in read("jobs")["items"]:
        if each["metadata"]["name"] not in rendered:
            run("kubectl", "delete", "job", each["metadata"]["name"], "--cascade=background")


def wait_for_job() -> None:
    wait_for("the job ends", lambda: all(each["status"].get("succeeded") for each in read("jobs")["items"]))


def check_open_release(api: Api, images: dict[str, str]) -> None:
    """An open release stops before its first member, goes on with insecure, and is closed under writes."""
    synod = images["new"]
    with Kubelet(api, images) as kubelet:
        sync(RELEASED_CHART, "image=old")
        wait_for_job()
        (writer := Writer()).start()
        assert REMEDY in refusal_of("helm", "template", "synod", CHART, "--set=image=new", "--dry-run=server")
        sync(CHART, "image=new")
        wait_for("the job refuses", lambda: log_of("synod-rollout-*").count(REMEDY) > 1)
        assert not kubelet.others_ready, "no pod is evicted"
        run("kubectl", "delete", "pod", "synod-2")
        refusals = log_of("synod-rollout-*").count(REMEDY)
        wait_for("the job still refuses", lambda: log_of("synod-rollout-*").count(REMEDY) > refusals + 2)
        assert not api.data("secrets", "synod-secrets"), "the new pod cannot start, and so closes nothing"
        writer.expect_progress()

        kubelet.others_ready.clear()
        sync(CHART, "image=new,insecure=true")
        wait_for_job()
        first_secrets = api.data("secrets", "synod-secrets")
        run(synod, "put", PATIENT, "open", "still", ENDPOINTS)
        pathlib.Path("password").write_text("secret")
        run(synod, "user", "add", PATIENT, "shop", "--prefix=shop/", "--password-file=password", ENDPOINTS)
        writer.expect_progress()

        sync(CHART, "image=new")
        wait_for_job()
        writer.expect_progress()
        writer.is_stopped.set()
        writer.join()
        assert kubelet.others_ready == [MEMBERS - 1] * 2 * MEMBERS, kubelet.others_ready
        assert "user" in refusal_of(synod, "get", PATIENT, "open", ENDPOINTS)
        keys = run(synod, "get", PATIENT, "shop/", "--prefix", ENDPOINTS, root_of(api)).split()
        assert {f"shop/{number}" for number in range(writer.acknowledged)} <= set(keys)
        sync(CHART, "image=new")
        assert api.data("secrets", "synod-secrets") == first_secrets


def memory_limits() -> list[str]:
    pods = read("pods", "--selector=app.kubernetes.io/name=synod")["items"]
    return [each["spec"]["containers"][0]["resources"]["limits"]["memory"] for each in pods]


def report(member: int, is_ready: bool) -> None:
    """Takes the place of the kubelet."""
    status = {"phase": "Running", "conditions": [{"type": "Ready", "status": str(is_ready)}]}
    run("kubectl", "patch", "pod", f"synod-{member}", "--subresource=status", "-p", json.dumps({"status": status}))


def job(api: Api) -> contextlib.AbstractContextManager[None]:
    [item] = api.call(JOBS)["items"]
    return running("job", *Job(api, {}, item).command())


def job_lines(text: str) -> int:
    return pathlib.Path("job.log").read_text().count(text)


def expect_halt(limits: list[str]) -> None:
    wait_for(f"the pods have {limits}", lambda: memory_limits() == limits)
    refusals = job_lines("error: 429")
    wait_for("the budget refuses the other pods", lambda: job_lines("error: 429") >= refusals + 2)
    assert memory_limits() == limits


def check_budget(api: Api, images: dict[str, str]) -> None:
    """An upgrade replaces no ready member while another one is not ready."""
    run("helm", "install", "synod", CHART, "--set=image=new")
    wait_for("the pods exist", lambda: len(memory_limits()) == MEMBERS)
    for member in range(MEMBERS):
        report(member, True)
    report(0, False)
    wait_for("the budget is spent", lambda: read("pdb", "synod")["status"]["currentHealthy"] == MEMBERS - 1)
    run("helm", "upgrade", "synod", CHART, "--reuse-values", "--set=resources.limits.memory=2Gi")
    with job(api):
        expect_halt(["2Gi", "1Gi", "1Gi"])
        report(0, True)
        wait_for("the next pod is replaced", lambda: sorted(memory_limits()) == ["1Gi", "2Gi", "2Gi"])
        expect_halt(limits := memory_limits())
        report(limits.index("2Gi", 1), True)
        wait_for("the last pod is replaced", lambda: memory_limits() == ["2Gi"] * MEMBERS)
        assert job_lines("All members") == 0
        report(limits.index("1Gi"), True)
        wait_for("the job ends", lambda: job_lines("All members") > 0)


def check_lone_member(api: Api, images: dict[str, str]) -> None:
    """An upgrade repairs the only member, although it is not ready."""
    run("helm", "install", "synod", CHART, "--set=image=new,members=1")
    wait_for("the pod exists", lambda: memory_limits() == ["1Gi"])
    report(0, False)
    run("helm", "upgrade", "synod", CHART, "--reuse-values", "--set=resources.limits.memory=2Gi")
    with job(api):
        wait_for("the pod is replaced", lambda: memory_limits() == ["2Gi"])


def run_job(api: Api, item: Any) -> None:
    """Runs a job until it has ended, while each new pod is ready at once."""
    worker = Job(api, {}, item)
    worker.start()
    try:
        while worker.is_alive():
            for member in range(len(memory_limits())):
                with contextlib.suppress(subprocess.CalledProcessError):  # The pod has just been evicted.
                    report(member, True)
            worker.join(1)
    finally:
        worker.is_deleted.set()


def run_open_jobs(api: Api) -> None:
    for each in read("jobs")["items"]:
        if not each["status"].get("succeeded"):
            run_job(api, each)


def deploy(api: Api, *words: str) -> bool:
    with subprocess.Popen(["helm", *words, *WAIT], stdout=subprocess.DEVNULL) as helm:
        while helm.poll() is None:
            run_open_jobs(api)
            time.sleep(0.5)
    return helm.returncode == 0


def check_repeated_upgrade(api: Api, images: dict[str, str]) -> None:
    """Helm leaves the job of a failed upgrade behind. It ends later, and must not stand for the next attempt."""
    small, large = ([CHART, f"--set=image=new,members=1,resources.limits.memory={size}"] for size in ("1Gi", "2Gi"))
    assert deploy(api, "install", "synod", *small)
    refusal_of("helm", "upgrade", "synod", *large, "--wait", "--wait-for-jobs", "--timeout=2s")
    assert deploy(api, "upgrade", "synod", *small)
    run_open_jobs(api)
    assert deploy(api, "upgrade", "synod", *large) and memory_limits() == ["2Gi"]
    assert deploy(api, "rollback", "synod", "3") and memory_limits() == ["1Gi"]
    if deploy(api, "rollback", "synod", "2"):
        assert memory_limits() == ["2Gi"]
    else:
        assert run("helm", "version", "--short").startswith("v3"), "only Helm 3 refuses to adopt the earlier job"


CHECKS = [check_rendering, check_installation, check_tls, check_closed_release, check_open_release, check_lone_member,
          check_budget, check_repeated_upgrade]


def enter_network() -> None:
    """The members get addresses that are not loopback, so they must be in a network without other machines."""
    if os.environ.pop("HAS_OWN_NETWORK", "") != "1":
        os.execvpe("unshare", ["unshare", "--map-root-user", "--net", sys.executable, *sys.argv],
                   os.environ | {"HAS_OWN_NETWORK": "1"})
    assert not run("ip", "-oneline", "link", "show", "up"), "this is no new network namespace"
    run("ip", "link", "set", "lo", "up")
    for member in range(MEMBERS):
        run("ip", "address", "add", address_of(member), "dev", "lo")


def unpack_release() -> None:
    """Puts deploy/ of the last release into the working directory, which also becomes the home directory."""
    commit = (ROOT / "eng/build/Version.props").read_text().split("ReleaseCommit>")[1].removesuffix("</")
    run("git", "-C", str(ROOT), "archive", "--prefix=released/", f"--output={os.getcwd()}/deploy.tar", commit, "deploy")
    run("tar", "-xf", "deploy.tar")
    # The clients must not find the user's own clusters, settings or plugins.
    for name in [name for name in os.environ if name.startswith(("HELM_", "KUBE", "SYNOD_", "ETCD_", "COMPOSE_"))]:
        del os.environ[name]
    os.environ.update(HOME=os.getcwd(), NO_PROXY="*", no_proxy="*")


def main() -> None:
    if len(sys.argv) < 3:
        sys.exit(__doc__)
    enter_network()
    images = {"new": os.path.abspath(sys.argv[1]), "old": os.path.abspath(sys.argv[2])}
    with tempfile.TemporaryDirectory(prefix="synod-kubernetes-") as directory:
        os.chdir(directory)
        unpack_release()
        os.environ["KUBECONFIG"] = f"{directory}/config"
        with api_server(images["new"]) as api:
            for check in CHECKS:
                if check.__name__ in (sys.argv[3:] or [check.__name__]):
                    check(api, images)
                    print(f"passed: {check.__name__}", flush=True)
                    uninstall()
                    run("kubectl", "delete", "secrets", "--all")
                    shutil.rmtree("volumes", ignore_errors=True)


if __name__ == "__main__":
    main()

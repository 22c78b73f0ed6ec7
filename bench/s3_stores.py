"""The nodes of an object store, and signed requests to them."""
# mypy: allow-untyped-calls
import contextlib
import dataclasses
import functools
import hashlib
import hmac
import http.client
import os
import re
import secrets
import subprocess
import sys
import time
from collections.abc import Callable, Iterator
from typing import TypeVar

import harness

NODES = range(3)
IN_NAMESPACE = "SYNOD_BENCH_NAMESPACE"
REGION = "us-east-1"
BUCKET = "/bench"
START_SECONDS_MAX = 600

T = TypeVar("T")


def enter_namespace() -> None:
    """Starts this script again in a network of its own, from which no program reaches another machine."""
    harness.need("unshare", "util-linux")
    harness.need("ip", "iproute2")
    if IN_NAMESPACE not in os.environ:
        os.environ[IN_NAMESPACE] = "1"
        os.execvp("unshare", ["unshare", "-n" if os.geteuid() == 0 else "-rn", sys.executable, *sys.argv])
    subprocess.run(["ip", "link", "set", "lo", "up"], check=True)


def until_done(action: Callable[[], T]) -> T:
    deadline = time.monotonic() + START_SECONDS_MAX
    while True:
        try:
            return action()
        except (OSError, http.client.HTTPException, subprocess.CalledProcessError):
            if time.monotonic() > deadline:
                raise
            time.sleep(0.1)


def output_of(*command: str) -> str:
    return subprocess.run(command, check=True, capture_output=True, text=True).stdout


@dataclasses.dataclass
class Store:
    name: str
    ports: list[int]
    commands: list[list[str]]
    environment: dict[str, str] = dataclasses.field(default_factory=dict)
    key: str = ""
    secret: str = ""
    nodes: list[subprocess.Popen[bytes]] = dataclasses.field(default_factory=list)

    def start(self) -> None:
        self.nodes = [subprocess.Popen(command, env=os.environ | self.environment, stdout=subprocess.DEVNULL,
                                       stderr=None if self.name == "Synod" else subprocess.DEVNULL)
                      for command in self.commands]

    def stop(self) -> None:
        for node in self.nodes:
            node.kill()
            node.wait()

    def processor_seconds(self) -> float:
        ticks = 0
        for node in self.nodes:
            with open(f"/proc/{node.pid}/stat", encoding="utf-8") as file:
                ticks += sum(map(int, file.read().rpartition(")")[2].split()[11:13]))
        return ticks / os.sysconf("SC_CLK_TCK")

    def headers(self, port: int, method: str, target: str) -> dict[str, str]:
        """Signature Version 4. The body is not hashed, so that the client leaves the processors to the nodes."""
        now, (path, _, query) = time.strftime("%Y%m%dT%H%M%SZ", time.gmtime()), target.partition("?")
        signed = {"host": f"127.0.0.1:{port}", "x-amz-content-sha256": "UNSIGNED-PAYLOAD", "x-amz-date": now}
        names, scope = ";".join(signed), f"{now[:8]}/{REGION}/s3/aws4_request"
        lines = "".join(f"{name}:{value}\n" for name, value in signed.items())
        digest = hashlib.sha256(f"{method}\n{path}\n{query}\n{lines}\n{names}\nUNSIGNED-PAYLOAD".encode()).hexdigest()
        signature = f"AWS4{self.secret}".encode()
        for text in *scope.split("/"), f"AWS4-HMAC-SHA256\n{now}\n{scope}\n{digest}":
            signature = hmac.digest(signature, text.encode(), "sha256")
        return signed | {"authorization": f"AWS4-HMAC-SHA256 Credential={self.key}/{scope}, "
                                          f"SignedHeaders={names}, Signature={signature.hex()}"}

    def request(self, node: int, method: str, target: str, body: bytes | bytearray = b"") -> bytes:
        """Returns the last MiB of the answer."""
        port, buffer, last = self.ports[node % len(self.ports)], memoryview(bytearray(1 << 20)), 0
        with contextlib.closing(http.client.HTTPConnection("127.0.0.1", port, timeout=600)) as connection:
            connection.request(method, target, body, self.headers(port, method, target))
            answer = connection.getresponse()
            if answer.status != 200:
                raise OSError(f"{self.name}: {answer.status} {answer.read()!r}")
            while count := answer.readinto(buffer):
                last = count
        return bytes(buffer[:last])

    def wait_until_serving(self) -> None:
        for node in NODES:
            until_done(functools.partial(self.request, node, "PUT", f"{BUCKET}/ready"))


@contextlib.contextmanager
def running(store: Store) -> Iterator[Store]:
    try:
        store.start()
        yield store
    finally:
        store.stop()


@contextlib.contextmanager
def synod(program: str, root: str, base: int, *flags: str) -> Iterator[Store]:
    harness.need("etcdctl", "etcd-client")
    urls = [f"http://127.0.0.1:{base + offset}" for offset in range(9)]
    with running(Store("Synod", [base + n for n in NODES], [[
            program, "serve", "--name", f"n{n}", "--data-dir", f"{root}/synod{n}", "--log-level", "error", *flags,
            "--listen-s3-urls", urls[n], "--listen-client-urls", urls[3 + n], "--listen-peer-urls", urls[6 + n],
            "--initial-cluster", ",".join(f"n{m}={urls[6 + m]}" for m in NODES)] for n in NODES])) as store:
        login = f"root:{secrets.token_hex()}"
        until_done(lambda: store.request(0, "PUT", BUCKET))
        output_of("etcdctl", "--endpoints", urls[3], "user", "add", login)
        output_of("etcdctl", "--endpoints", urls[3], "auth", "enable")
        keys = until_done(lambda: output_of("curl", "-sfu", login, "-d", "", f"{urls[0]}/?access-key"))
        store.key, store.secret = re.findall(r"=(\S+)", keys)
        store.wait_until_serving()
        yield store


def configure_garage(root: str, n: int, port: int, peer_port: int, secret: str) -> str:
    """Three copies, with syncs of data and metadata. Returns the path of the node's file."""
    with open(f"{root}/garage{n}.toml", "w", encoding="utf-8") as file:
        file.write(f'metadata_dir = "{root}/garage{n}/meta"\ndata_dir = "{root}/garage{n}/data"\n'
                   'db_engine = "lmdb"\nreplication_factor = 3\nmetadata_fsync = true\ndata_fsync = true\n'
                   f'compression_level = "none"\nrpc_secret = "{secret}"\n'
                   f'rpc_bind_addr = "127.0.0.1:{peer_port}"\nrpc_public_addr = "127.0.0.1:{peer_port}"\n'
                   f'[s3_api]\ns3_region = "{REGION}"\napi_bind_addr = "127.0.0.1:{port}"\n')
        return file.name

#!/usr/bin/env python3
"""Three nodes in 512 MB each, under writes of etcd, Redis, S3 and ZooKeeper clients whose live data stays the same.

First one node is down, and memory and disk of the others must level off. Then it returns, and all nodes restart in
turn, again and again. A Redis key and a lease must end on time meanwhile. It exits with 1 otherwise. Linux only.
"""
# mypy: allow-untyped-calls
import argparse
import base64
import http.client
import itertools
import json
import os
import socket
import struct
import subprocess
import threading
import time
from collections.abc import Callable

import harness

KINDS = "client", "peer", "redis", "s3", "zookeeper"
MEMORY_BYTES = 512 << 20
PATIENCE_SECONDS = 120
GROWTH_MAX = 1.1

# The journal of S3's metadata needs hours to fill, and grows by whole segments until then.
STEP_MEGABYTES = {"memory": 0, "disk": 64}
LATE_SECONDS_MAX = 10

# The bounds of the manual. The leader changes in every deployment, so the lease can take twice its time.
LIFE_MAX = {"key": 1.01, "lease": 2}

# With values of these lengths, the other journals fill and are trimmed within the first third of an hour.
VALUE_BYTES = 16 << 10
TREE_VALUE_BYTES = 128 << 10


class Node:
    def __init__(self, options: argparse.Namespace, root: str, number: int) -> None:
        self.name, self.directory = f"n{number}", f"{root}/n{number}"
        self.ports = {kind: options.port_base + 10 * number + offset for offset, kind in enumerate(KINDS)}
        peers = ",".join(f"n{n}=http://127.0.0.1:{options.port_base + 10 * n + 1}" for n in range(3))
        self.command = [options.synod, "serve", "--name", self.name, "--data-dir", self.directory,
                        "--initial-cluster", peers, "--auto-compaction-retention", "1m", "--snapshot-count", "5000",
                        "--s3-collect-interval", "3m"]
        for kind, port in self.ports.items():
            scheme = kind if kind in ("redis", "zookeeper") else "http"
            self.command += [f"--listen-{kind}-urls", f"{scheme}://127.0.0.1:{port}"]
        self.start()

    def start(self) -> None:
        with open(self.directory + ".log", "ab") as log:
            self.process = subprocess.Popen(
                self.command, stderr=log, env=os.environ | {"DOTNET_GCHeapHardLimit": f"{MEMORY_BYTES:x}"})

    def wait_until_ready(self) -> None:
        deadline = time.monotonic() + PATIENCE_SECONDS
        while True:
            try:
                self.http("client", "GET", "/readyz")
                return
            except (OSError, http.client.HTTPException) as problem:
                if time.monotonic() > deadline:
                    harness.fail(f"{self.name} is not ready: {problem}")
                time.sleep(0.05)

    def http(self, kind: str, method: str, path: str, body: bytes = b"") -> bytes:
        connection = http.client.HTTPConnection("127.0.0.1", self.ports[kind], timeout=20)
        try:
            connection.request(method, path, body)
            answer = connection.getresponse()
            content = answer.read()
        finally:
            connection.close()
        if answer.status >= 300:
            raise OSError(f"{method} {path}: {answer.status} {content[:200]!r}")
        return content

    def etcd(self, path: str, **fields: object) -> dict[str, str]:
        result: dict[str, str] = json.loads(self.http("client", "POST", f"/v3/{path}", json.dumps(fields).encode()))
        return result

    def redis(self, *commands: str) -> list[bytes]:
        """Each answer must have one line."""
        with socket.create_connection(("127.0.0.1", self.ports["redis"]), 20) as link, link.makefile("rb") as file:
            link.sendall("".join(f"{command}\r\n" for command in commands).encode())
            answers = [file.readline().strip() for _ in commands]
        if failed := [answer for answer in answers if answer[:1] in (b"", b"-")]:
            raise OSError(f"Redis: {failed[0]!r}")
        return answers

    def megabytes(self) -> tuple[int, int]:
        """The resident memory and the disk."""
        with open(f"/proc/{self.process.pid}/statm", encoding="ascii") as pages:
            memory = int(pages.read().split()[1]) * os.sysconf("SC_PAGESIZE") >> 20
        # Files go while du runs, so its exit code means nothing.
        return memory, int(subprocess.run(["du", "-sm", self.directory], capture_output=True).stdout.split()[0])


def encoded(data: bytes) -> str:
    return base64.b64encode(data).decode()


def write_keys(node: Node, turn: int) -> None:
    node.etcd("kv/put", key=encoded(b"key%d" % (turn % 100)), value=encoded(os.urandom(VALUE_BYTES)))
    node.etcd("kv/put", key=encoded(b"leased%d" % turn), lease=node.etcd("lease/grant", TTL=5)["ID"])


def write_registers(node: Node, turn: int) -> None:
    node.redis(*(f"SET limit:{turn}:{n} 1 PX 500" for n in range(20)), f"MSET a {turn} b {'b' * VALUE_BYTES}")


def write_objects(node: Node, turn: int) -> None:
    node.http("s3", "PUT", f"/bucket/{turn}", os.urandom(32 << 10))
    node.http("s3", "DELETE", f"/bucket/{turn}")


def write_tree(node: Node, turn: int) -> None:
    """Opens a session of four seconds, creates an ephemeral node, and abandons both."""
    def text(data: bytes) -> bytes:
        return struct.pack(">i", len(data)) + data

    connect = struct.pack(">iqiq", 0, 0, 4000, 0) + text(bytes(16))
    everyone = struct.pack(">ii", 1, 31) + text(b"world") + text(b"anyone")
    node_data = text(bytes(TREE_VALUE_BYTES))
    create = struct.pack(">ii", 1, 1) + text(b"/n%d" % turn) + node_data + everyone + struct.pack(">i", 1)
    with socket.create_connection(("127.0.0.1", node.ports["zookeeper"]), 20) as link, link.makefile("rb") as file:
        for request in connect, create:
            link.sendall(text(request))
            answer = file.read(int.from_bytes(file.read(4), "big"))
    if answer[12:16] != bytes(4):
        raise OSError(f"ZooKeeper: {answer!r}")


class Clients:
    """Ten turns a second for each API."""

    def __init__(self, nodes: list[Node]) -> None:
        self.nodes, self.errors = nodes, list[str]()
        for write in write_keys, write_registers, write_objects, write_tree:
            threading.Thread(target=self.repeat, args=[write], daemon=True).start()

    def repeat(self, write: Callable[[Node, int], None]) -> None:
        for turn in itertools.count():
            time.sleep(0.1)
            try:
                write(self.nodes[turn % len(self.nodes)], turn)
            except (OSError, http.client.HTTPException) as problem:
                self.errors.append(str(problem))


def stay_down(nodes: list[Node], minutes: float) -> list[str]:
    nodes[2].process.kill()
    nodes[2].process.wait()
    time.sleep(5)  # The others may need a new leader.
    clients, thirds = Clients(nodes[:2]), []
    for third in range(3):
        samples = []
        for _ in range(20):
            time.sleep(minutes)
            samples += [node.megabytes() for node in nodes[:2]]
        thirds.append([max(column) for column in zip(*samples)])
        print(f"up to minute {minutes * (third + 1) / 3:.0f}: at most {thirds[-1][0]} MB of memory and "
              f"{thirds[-1][1]} MB of disk; {len(clients.errors)} failed writes", flush=True)
    return clients.errors[:5] + [f"the {what} grows" for what, before, after in zip(("memory", "disk"), *thirds[1:])
                                 if after > before * GROWTH_MAX + STEP_MEGABYTES[what]]


def deploy(nodes: list[Node], deployments: int, seconds: int) -> list[str]:
    nodes[2].start()
    nodes[2].wait_until_ready()
    began, done = time.monotonic(), 0
    nodes[0].redis(f"SET timed 1 EX {seconds}")
    nodes[0].etcd("kv/put", key=encoded(b"timed"), lease=nodes[0].etcd("lease/grant", TTL=seconds)["ID"])
    looks: dict[str, Callable[[Node], bool]] = {
        "key": lambda node: node.redis("EXISTS timed") == [b":1"],
        "lease": lambda node: "kvs" in node.etcd("kv/range", key=encoded(b"timed")),
    }
    # The last time at which each existed, and the first at which it was gone.
    seen, gone = dict.fromkeys(looks, 0.0), dict[str, float]()
    while done < deployments or (len(gone) < len(looks) and time.monotonic() - began < 3 * seconds):
        for node in nodes:
            node.process.terminate()
            node.process.wait()
            node.start()
            node.wait_until_ready()
            for what in looks.keys() - gone.keys():
                asked = time.monotonic() - began
                if looks[what](node):
                    seen[what] = asked
                else:
                    gone[what] = time.monotonic() - began
        done += 1
    print(f"{done} deployments in {time.monotonic() - began:.0f} s;", "; ".join(
        f"the {what} of {seconds} s ended between {seen[what]:.0f} and {gone.get(what, float('inf')):.0f} s"
        for what in looks))
    return [f"the {what} did not end on time" for what in looks
            if gone.get(what, 0) < seconds or seen[what] > seconds * LIFE_MAX[what] + LATE_SECONDS_MAX]


def main() -> None:
    parser = harness.parser(__doc__, port_base=26100, ports=30)
    parser.add_argument("--minutes", type=float, default=60, help="how long a node is down (default: %(default)s)")
    parser.add_argument("--deployments", type=harness.positive, default=100, help="at least (default: %(default)s)")
    parser.add_argument("--ttl", type=harness.positive, default=600, help="in seconds (default: %(default)s)")
    options = parser.parse_args()
    harness.need_ports(range(options.port_base, options.port_base + 30))
    with harness.data_folder(options.data) as root:
        nodes = [Node(options, root, number) for number in range(3)]
        try:
            for node in nodes:
                node.wait_until_ready()
            nodes[0].http("s3", "PUT", "/bucket")
            problems = stay_down(nodes, options.minutes) + deploy(nodes, options.deployments, options.ttl)
        finally:
            for node in nodes:
                node.process.kill()
                node.process.wait()
    if problems:
        harness.fail("\n".join(problems))


if __name__ == "__main__":
    harness.run(main)

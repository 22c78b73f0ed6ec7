#!/usr/bin/env python3
"""Compares three nodes of Synod with three of etcd under the load of h2load, a client that neither project wrote.

Each load uses one key of 256 bytes at the leader, and a round includes its handshakes. A secure cluster has TLS for
clients and peers, and the client sends the token of a user. Linux only. See bench/README.md.
"""
# mypy: allow-untyped-calls

import argparse
import base64
import functools
import http.client
import os
import re
import resource
import ssl
import statistics
import struct
import subprocess
import time
from typing import Any, NamedTuple

import faults
import harness

KEY, VALUE = b"bench/key", b"x" * 256
USER = {"name": "bench", "password": "bench-password"}
PORTS_OF_A_CLUSTER = 30
WARM_UP_SECONDS = 1
CALL_SECONDS = 10


class Shape(NamedTuple):
    title: str
    method: str
    connections: int
    streams: int


SHAPES = {
    "put-8x8": Shape("puts, 8 connections with 8 requests each", "Put", 8, 8),
    "get-8x8": Shape("linearizable gets, 8 connections with 8 requests each", "Range", 8, 8),
    "put-256x1": Shape("puts, 256 connections with one request each", "Put", 256, 1),
}


class Round(NamedTuple):
    rate: float
    server_microseconds: float
    client_share: float


def text_of(data: bytes) -> str:
    return base64.b64encode(data).decode()


def create_certificate(folder: str) -> tuple[str, str]:
    """One certificate for 127.0.0.1, which is its own authority. Returns its file and that of its key."""
    certificate, key = os.path.join(folder, "node.crt"), os.path.join(folder, "node.key")
    subprocess.run(
        ["openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes", "-days", "2",
         "-subj", "/CN=bench-node", "-addext", "subjectAltName=IP:127.0.0.1",
         "-addext", "extendedKeyUsage=serverAuth,clientAuth", "-out", certificate, "-keyout", key],
        check=True, capture_output=True, text=True)
    return certificate, key


class SecureNode(faults.Node):
    """A node with TLS for clients and peers."""

    def __init__(self, system: str, number: int, port_base: int, data: str, program: list[str],
                 files: tuple[str, str]) -> None:
        certificate, key = files
        super().__init__(system, number, port_base, data, program + [
            "--cert-file", certificate, "--key-file", key, "--peer-cert-file", certificate, "--peer-key-file", key,
            "--peer-trusted-ca-file", certificate, "--peer-client-cert-auth=true"])
        self.tls = ssl.create_default_context(cafile=certificate)

    def url(self, port: int) -> str:
        return f"https://127.0.0.1:{port}"

    def connect(self, timeout: float) -> http.client.HTTPConnection:
        return http.client.HTTPSConnection("127.0.0.1", self.client, timeout=timeout, context=self.tls)

    def log_in(self) -> str:
        """Returns the token, which all further calls carry."""
        self.headers = {}
        token = str(self.post("/v3/auth/authenticate", USER, CALL_SECONDS)["token"])
        self.headers = {"Authorization": token}
        return token


class SecureCluster(faults.Cluster):
    """A cluster with TLS, and a user that may use only the key of the load."""

    def __init__(self, system: str, port_base: int, data: str, program: list[str]) -> None:
        files = create_certificate(data)
        self.system = system
        self.nodes = [SecureNode(system, number, port_base, data, program, files) for number in range(faults.NODES)]
        self.text = ",".join(f"{node.name}={node.url(node.peer)}" for node in self.nodes)

    def require_users(self) -> None:
        call = functools.partial(self.nodes[0].post, timeout=CALL_SECONDS)
        for name in "root", USER["name"]:
            call("/v3/auth/user/add", {**USER, "name": name})
            call("/v3/auth/role/add", {"name": name})
            call("/v3/auth/user/grant", {"user": name, "role": name})
        call("/v3/auth/role/grant", {"name": USER["name"], "perm": {"permType": "READWRITE", "key": text_of(KEY)}})
        call("/v3/auth/enable", {})


def write_request(path: str, method: str) -> None:
    """A gRPC frame. In both messages the key is field 1, and a put has its value in field 2."""
    message = b"\x0a" + bytes([len(KEY)]) + KEY
    if method == "Put":
        message += b"\x12" + bytes([len(VALUE) & 0x7F | 0x80, len(VALUE) >> 7]) + VALUE
    with open(path, "wb") as file:
        file.write(struct.pack(">BI", 0, len(message)) + message)


def revision_of(node: Any) -> int:
    return int(node.post("/v3/kv/range", {"key": text_of(KEY)}, CALL_SECONDS)["header"]["revision"])


def processor_seconds(cluster: Any) -> float:
    ticks = 0
    for node in cluster.nodes:
        with open(f"/proc/{node.process.pid}/stat", encoding="utf-8") as stat:
            ticks += sum(map(int, stat.read().rpartition(")")[2].split()[11:13]))
    return ticks / os.sysconf("SC_CLK_TCK")


def client_seconds() -> float:
    usage = resource.getrusage(resource.RUSAGE_CHILDREN)
    return usage.ru_utime + usage.ru_stime


def number_in(report: str, pattern: str) -> int:
    found = re.search(pattern, report)
    if not found:
        raise SystemExit(f"The report of h2load has no '{pattern}':\n{report}")
    return int(found[1])


def measure(cluster: Any, leader: Any, shape: Shape, seconds: int, request: str) -> Round:
    command = ["h2load", "--npn-list=h2", f"--duration={seconds}", f"--clients={shape.connections}",
               f"--max-concurrent-streams={shape.streams}", f"--data={request}",
               "--header=content-type: application/grpc", "--header=te: trailers"]
    if isinstance(leader, SecureNode):
        command.append(f"--header=token: {leader.log_in()}")
    command.append(f"{leader.url(leader.client)}/etcdserverpb.KV/{shape.method}")
    revision, servers, client = revision_of(leader), processor_seconds(cluster), client_seconds()
    begun = time.monotonic()
    report = subprocess.run(command, check=True, capture_output=True, text=True).stdout
    available = (time.monotonic() - begun) * len(os.sched_getaffinity(0))
    servers, client = processor_seconds(cluster) - servers, client_seconds() - client
    answers = number_in(report, r"(\d+) succeeded")
    # A refusal of gRPC has the HTTP status 200, so h2load counts it as a success.
    if shape.method == "Put":
        done = revision_of(leader) - revision
    else:
        done = number_in(report, r"\((\d+)\) data") // len(VALUE)
    if answers == 0 or done < answers:
        harness.fail(f"{cluster.system} has refused requests, so its rate means nothing:\n{report}")
    return Round(answers / seconds, servers / answers * 1e6, client / available)


def median_of(rounds: list[Round]) -> Round:
    return Round._make(statistics.median(figures) for figures in zip(*rounds))


def compare(shape: Shape, security: str, leaders: dict[Any, Any], options: argparse.Namespace, data: str) -> None:
    request = os.path.join(data, "request")
    write_request(request, shape.method)
    rounds: dict[Any, list[Round]] = {cluster: [] for cluster in leaders}
    for cluster, leader in leaders.items():
        measure(cluster, leader, shape, WARM_UP_SECONDS, request)
    for number in range(options.rounds):
        for cluster in leaders if number % 2 else reversed(leaders):
            rounds[cluster].append(measure(cluster, leaders[cluster], shape, options.seconds, request))
    ours, theirs = map(median_of, rounds.values())
    ratios = [synod.rate / peer.rate for synod, peer in zip(*rounds.values())]
    print(f"| {shape.title}, {security} | {ours.rate:,.0f} | {theirs.rate:,.0f} "
          f"| {statistics.median(ratios):.2f} ({min(ratios):.2f} to {max(ratios):.2f}) "
          f"| {ours.server_microseconds:.0f}; {theirs.server_microseconds:.0f} "
          f"| {ours.client_share:.0%}; {theirs.client_share:.0%} |", flush=True)


def run_clusters(security: str, peer: list[str], options: argparse.Namespace) -> None:
    kind = SecureCluster if security == "secure" else faults.Cluster
    with harness.data_folder(options.data) as ours, harness.data_folder(options.data) as theirs:
        clusters: list[Any] = [kind("synod", options.port_base, ours, [options.synod, "serve"]),
                               kind("peer", options.port_base + PORTS_OF_A_CLUSTER, theirs, peer)]
        try:
            leaders = {}
            for cluster in clusters:
                cluster.start()
                leaders[cluster] = cluster.leader()
                leaders[cluster].post("/v3/kv/put", {"key": text_of(KEY), "value": text_of(VALUE)}, CALL_SECONDS)
                if security == "secure":
                    cluster.require_users()
            for name in options.shapes:
                compare(SHAPES[name], security, leaders, options, ours)
        finally:
            for cluster in clusters:
                cluster.end()


def main() -> None:
    parser = harness.parser(__doc__, port_base=26900, ports=2 * PORTS_OF_A_CLUSTER)
    peers = parser.add_mutually_exclusive_group(required=True)
    peers.add_argument("--etcd", type=harness.executable, metavar="PATH", help="the executable of etcd")
    peers.add_argument("--before", type=harness.executable, metavar="PATH", help="another build of Synod as the peer")
    parser.add_argument("--shapes", nargs="+", choices=SHAPES, default=list(SHAPES), help="(default: all)")
    parser.add_argument("--only", choices=["plain", "secure"], help="(default: both)")
    for name, default in ("rounds", 5), ("seconds", 2):
        parser.add_argument(f"--{name}", type=harness.positive, default=default, help="(default: %(default)s)")
    options = parser.parse_args()
    harness.need("h2load", "nghttp2-client")
    harness.need("openssl", "openssl")
    peer = [options.etcd] if options.etcd else [options.before, "serve"]
    print("| load | Synod, requests/s | peer | ratio (range of the rounds) | server CPU per request (µs): Synod; peer "
          "| client's share of the processors: Synod; peer |\n|---|---:|---:|---:|---:|---:|", flush=True)
    for security in [options.only] if options.only else ["plain", "secure"]:
        run_clusters(security, peer, options)


if __name__ == "__main__":
    harness.run(main)

#!/usr/bin/env python3
"""Measures a store of values of 4 kB: private memory, puts, reads, and the time from kill -9 and a start to /health.

With --etcd, three etcd nodes get the same load afterwards. With --memory, one node with that much memory is filled,
and refills a second one. Linux only. See bench/README.md.
"""
# mypy: allow-untyped-calls

import argparse
import json
import pathlib
import statistics
import subprocess
import threading
import time
import urllib.request

import faults
import harness
import keys

VALUE_BYTES = 4000
ETCD_QUOTA_BYTES = 8 << 30
REFILL_SECONDS_MAX = 1800
HASH_SECONDS_MAX = 1800


class Peak:
    """The most private memory of some nodes during a with statement."""

    def __init__(self, nodes: list[faults.Node]) -> None:
        self.nodes = nodes
        self.megabytes = 0.0
        self.ended = threading.Event()
        self.thread = threading.Thread(target=self.sample, daemon=True)

    def __enter__(self) -> "Peak":
        self.thread.start()
        return self

    def __exit__(self, *_: object) -> None:
        self.ended.set()
        self.thread.join()

    def sample(self) -> None:
        while not self.ended.wait(0.05):
            self.megabytes = max(self.megabytes, private_megabytes(self.nodes))


def private_megabytes(nodes: list[faults.Node]) -> float:
    return float(max(keys.status_megabytes(node, "RssAnon") for node in nodes))


def process_ids(nodes: list[faults.Node]) -> str:
    return ",".join(str(node.process.pid) for node in nodes if node.process)


def disk_megabytes(node: faults.Node) -> float:
    output = subprocess.run(["du", "-sb", node.data], capture_output=True, text=True).stdout
    return int(output.split()[0]) / 1e6


def load(arguments: argparse.Namespace, nodes: list[faults.Node], *words: str) -> str:
    report = json.loads(subprocess.run(
        [arguments.synod, "bench", *words, "--json", "--value-bytes", str(VALUE_BYTES),
         "--keys", str(arguments.megabytes * 1_000_000 // VALUE_BYTES),
         "--server-pids", process_ids(nodes),
         "--endpoints", ",".join(f"127.0.0.1:{node.client}" for node in nodes)],
        check=True, capture_output=True, text=True).stdout)
    return (f"{report['throughput']:,.0f}/s, p99 {report['p99Microseconds'] / 1e3:.1f} ms, "
            f"{report['serverCpuMicroseconds']:.0f} µs of processor time each")


def fill(arguments: argparse.Namespace, nodes: list[faults.Node]) -> None:
    start = time.monotonic()
    with Peak(nodes) as peak:
        load(arguments, nodes, "get", "--fill", "--requests", "1")
    seconds = time.monotonic() - start
    time.sleep(3)
    print(f"filled in {seconds:.0f} s; private memory {private_megabytes(nodes):.0f} MB, at most "
          f"{peak.megabytes:.0f} MB; disk {disk_megabytes(nodes[0]):.0f} MB", flush=True)


def restart(node: faults.Node, members: str) -> float:
    assert node.process
    node.process.kill()
    node.process.wait()
    start = time.monotonic()
    node.start(members)
    keys.wait_healthy(node)
    return time.monotonic() - start


def measure_cluster(arguments: argparse.Namespace, cluster: faults.Cluster) -> None:
    cluster.start()
    fill(arguments, cluster.nodes)
    print("gets:", load(arguments, cluster.nodes, "get", "--seconds", "5"), flush=True)
    times = [restart(node, cluster.text) for node in cluster.nodes]
    print(f"restart: {statistics.median(times):.2f} s, at most {max(times):.2f} s; "
          f"private memory {private_megabytes(cluster.nodes):.0f} MB", flush=True)
    cluster.wait_ready()
    print("puts:", load(arguments, cluster.nodes, "put", "--requests", "100000"), flush=True)


def is_ready(node: faults.Node) -> bool:
    try:
        with urllib.request.urlopen(node.url(node.client) + "/readyz", timeout=5):
            return True
    except OSError:
        return False


def measure_large(arguments: argparse.Namespace, cluster: faults.Cluster) -> None:
    first, second = cluster.nodes[:2]
    harness.need_ports([first.client, first.peer, second.client, second.peer])
    alone = f"{first.name}={first.url(first.peer)}"
    first.start(alone)
    keys.wait_healthy(first)
    fill(arguments, [first])
    print("gets:", load(arguments, [first], "get", "--seconds", "5"), flush=True)
    print(f"restart: {restart(first, alone):.2f} s; private memory {private_megabytes([first]):.0f} MB", flush=True)
    if arguments.no_refill:
        return
    subprocess.run([arguments.synod, "member", "add", second.name, second.url(second.peer),
                    "--endpoints", first.url(first.client)], check=True, capture_output=True)
    start = time.monotonic()
    second.start(f"{alone},{second.name}={second.url(second.peer)}", "existing")
    with Peak([first, second]) as peak:
        while not is_ready(second):
            second.keep_waiting(start + REFILL_SECONDS_MAX)
            time.sleep(0.2)
        seconds = time.monotonic() - start
        hashes = {node.post("/v3/maintenance/hashkv", {}, HASH_SECONDS_MAX)["hash"] for node in (first, second)}
    if len(hashes) != 1:
        harness.fail(f"the members differ:\n{pathlib.Path(second.log).read_text()}")
    print(f"refill: {seconds:.0f} s, with equal hashes; private memory at most {peak.megabytes:.0f} MB; "
          f"disk {disk_megabytes(second):.0f} MB", flush=True)


def main() -> None:
    parser = harness.parser(__doc__, port_base=26300, ports=23)
    parser.add_argument("--megabytes", type=harness.positive, default=1000, help="of values (default: %(default)s)")
    parser.add_argument("--etcd", type=harness.executable, metavar="PATH", help="also measure this etcd")
    parser.add_argument("--memory", type=harness.positive, metavar="MIB",
                        help="the heap gets three quarters of it, as in a container")
    parser.add_argument("--no-refill", action="store_true", help="with --memory: needs a third of the disk space")
    arguments = parser.parse_args()
    limit = ["env", f"DOTNET_GCHeapHardLimit={(arguments.memory << 20) // 4 * 3:x}"] if arguments.memory else []
    systems = {"synod": [*limit, arguments.synod, "serve"]}
    if arguments.etcd and not arguments.memory:
        systems["etcd"] = [arguments.etcd, "--quota-backend-bytes", str(ETCD_QUOTA_BYTES)]
    for system, program in systems.items():
        print(f"{system}, {arguments.megabytes:,} MB", flush=True)
        with harness.data_folder(arguments.data) as data:
            cluster = faults.Cluster(system, arguments.port_base, data, program)
            try:
                (measure_large if arguments.memory else measure_cluster)(arguments, cluster)
            finally:
                cluster.end()


if __name__ == "__main__":
    harness.run(main)

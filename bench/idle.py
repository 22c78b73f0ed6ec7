#!/usr/bin/env python3
"""Measures what an empty node costs while no client uses it: processor time, wake-ups, packets, memory and threads.

Three clusters of three nodes run at the same time: etcd, Synod with only the keys, and Synod with all stores. Each
figure is the mean of a cluster's nodes. Linux only. See bench/README.md.
"""
# mypy: allow-untyped-calls

import argparse
import collections
import pathlib
import re
import subprocess
import time
from typing import Any, NamedTuple

import faults
import harness

SETTLE_SECONDS = 15
PORTS_OF_A_CLUSTER = 50

# The scheme of each API, and the distance of its port from that for etcd clients.
APIS = {"zookeeper": ("zookeeper", 5), "zeo": ("zeo", 10), "s3": ("http", 15), "redis": ("redis", 40)}


class Usage(NamedTuple):
    nanoseconds: int
    wake_ups: int


def processes(cluster: Any) -> list[int]:
    return [node.process.pid for node in cluster.nodes]


def usage_of_threads(cluster: Any) -> dict[tuple[str, str], Usage]:
    """The totals of each thread, by its name and id. The scheduler counts exactly, whereas /proc/PID/stat has ticks."""
    usage = {}
    for process in processes(cluster):
        for thread in pathlib.Path(f"/proc/{process}/task").iterdir():
            try:
                name = (thread / "comm").read_text().strip()
                running, _, slices = map(int, (thread / "schedstat").read_text().split())
            except (FileNotFoundError, ProcessLookupError):
                continue  # The thread has ended.
            usage[name, thread.name] = Usage(running, slices)
    return usage


def packets_of(cluster: Any) -> int:
    """The TCP segments that the nodes have sent on their open connections, with mere acknowledgements."""
    sockets = subprocess.check_output(["ss", "--tcp", "--info", "--processes", "--numeric", "--oneline"], text=True)
    owners = [f"pid={process}," for process in processes(cluster)]
    lines = [line for line in sockets.splitlines() if any(owner in line for owner in owners)]
    return sum(int(count) for line in lines for count in re.findall(r"\bsegs_out:(\d+)", line))


def mean_of_status(cluster: Any, field: str) -> float:
    texts = [pathlib.Path(f"/proc/{process}/status").read_text() for process in processes(cluster)]
    return sum(int(re.findall(rf"^{field}:\s+(\d+)", text, re.MULTILINE)[0]) for text in texts) / len(texts)


def usage_since(before: dict[tuple[str, str], Usage], cluster: Any) -> dict[str, Usage]:
    """By the names of the threads."""
    totals: dict[str, Usage] = collections.defaultdict(lambda: Usage(0, 0))
    for (name, thread), now in usage_of_threads(cluster).items():
        earlier = before.get((name, thread), Usage(0, 0))
        totals[name] = Usage(totals[name].nanoseconds + now.nanoseconds - earlier.nanoseconds,
                             totals[name].wake_ups + now.wake_ups - earlier.wake_ups)
    return totals


def measure(clusters: dict[str, Any], options: argparse.Namespace) -> None:
    threads = {name: usage_of_threads(cluster) for name, cluster in clusters.items()}
    packets = {name: packets_of(cluster) for name, cluster in clusters.items()}
    begun = time.monotonic()
    time.sleep(options.seconds)
    used = {name: usage_since(threads[name], cluster) for name, cluster in clusters.items()}
    node_seconds = (time.monotonic() - begun) * faults.NODES
    milliseconds = {name: sum(each.nanoseconds for each in used[name].values()) / 1e6 / node_seconds for name in used}
    memory = {name: mean_of_status(cluster, "VmRSS") / 1024 for name, cluster in clusters.items()}
    print("| idle node | processor time (ms/s) | divided by etcd | wake-ups/s | packets/s | resident memory (MiB) "
          "| divided by etcd | of it not from files (MiB) | threads |\n|---" + "|---:" * 8 + "|")
    for name, cluster in clusters.items():
        print(f"| {name} | {milliseconds[name]:.1f} | {milliseconds[name] / milliseconds['etcd']:.2f} "
              f"| {sum(each.wake_ups for each in used[name].values()) / node_seconds:.0f} "
              f"| {(packets_of(cluster) - packets[name]) / node_seconds:.0f} "
              f"| {memory[name]:.0f} | {memory[name] / memory['etcd']:.2f} "
              f"| {mean_of_status(cluster, 'RssAnon') / 1024:.0f} | {mean_of_status(cluster, 'Threads'):.0f} |")
    for name in clusters if options.threads else []:
        print(f"\n| threads of {name} | processor time (ms/s) | wake-ups/s |\n|---|---:|---:|")
        for thread, usage in sorted(used[name].items(), key=lambda item: -item[1].nanoseconds):
            print(f"| {thread} | {usage.nanoseconds / 1e6 / node_seconds:.2f} | {usage.wake_ups / node_seconds:.1f} |")


def serve_all_stores(cluster: Any) -> None:
    for node in cluster.nodes:
        harness.need_ports(node.client + offset for _, offset in APIS.values())
        node.program = node.program + [
            f"--listen-{api}-urls={scheme}://127.0.0.1:{node.client + offset}"
            for api, (scheme, offset) in APIS.items()]


def main() -> None:
    parser = harness.parser(__doc__, port_base=27000, ports=3 * PORTS_OF_A_CLUSTER)
    parser.add_argument("--etcd", required=True, type=harness.executable, metavar="PATH", help="the executable of etcd")
    parser.add_argument("--seconds", type=harness.positive, default=30, help="(default: %(default)s)")
    parser.add_argument("--threads", action="store_true", help="also list the threads by their processor time")
    options = parser.parse_args()
    harness.need("ss", "iproute2")
    synod = [options.synod, "serve"]
    programs = {"etcd": [options.etcd], "Synod, only keys": synod, "Synod, all stores": synod}
    with harness.data_folder(options.data) as data:
        clusters = {
            name: faults.Cluster(f"cluster{number}-", options.port_base + number * PORTS_OF_A_CLUSTER, data, program)
            for number, (name, program) in enumerate(programs.items())}
        serve_all_stores(clusters["Synod, all stores"])
        try:
            for cluster in clusters.values():
                cluster.start()
            time.sleep(SETTLE_SECONDS)
            measure(clusters, options)
        finally:
            for cluster in clusters.values():
                cluster.end()


if __name__ == "__main__":
    harness.run(main)

#!/usr/bin/env python3
"""Compares the processor time per request of two builds. Each has three nodes, and both get their load at once.

A change in the machine's speed then affects both. The rates mean nothing, because the clusters share the processors.
Linux only. See bench/README.md.
"""

import concurrent.futures
import functools
import json
import os
import statistics
import subprocess

import faults
import harness
from warm_up import until_compiled

KEYS = 20_000
ROUND_SECONDS = 2
PORTS_OF_A_CLUSTER = 30
SHAPES = ("put", 64), ("put", 256), ("get", 64), ("get", 256)


def processes(cluster):
    return [node.process.pid for node in cluster.nodes]


def microseconds(generator, mode, clients, cluster):
    """The processor time of a cluster for one request."""
    output = subprocess.run(
        [generator, "bench", mode, "--clients", str(clients), "--seconds", str(ROUND_SECONDS), "--keys", str(KEYS),
         "--json", "--server-pids", ",".join(map(str, processes(cluster))),
         "--endpoints", ",".join(f"127.0.0.1:{node.client}" for node in cluster.nodes)],
        check=True, capture_output=True, text=True, env={**os.environ, "DOTNET_TieredCompilation": "0"}).stdout
    return json.loads(output)["serverCpuMicroseconds"]


def measure(clusters, generator, rounds):
    for cluster in clusters:
        cluster.start()
        until_compiled(processes(cluster), lambda: [microseconds(generator, *shape, cluster) for shape in SHAPES[::2]])
    print("| load | before, µs | after, µs | after / before | range of the rounds |\n|---|---:|---:|---:|---:|")
    with concurrent.futures.ThreadPoolExecutor(len(clusters)) as threads:
        for mode, clients in SHAPES:
            load = functools.partial(microseconds, generator, mode, clients)
            pairs = [tuple(threads.map(load, clusters)) for _ in range(rounds)]
            before, after = map(statistics.median, zip(*pairs))
            ratios = [second / first for first, second in pairs]
            print(f"| {mode}-{clients} | {before:.1f} | {after:.1f} | {statistics.median(ratios):.2f} "
                  f"| {min(ratios):.2f} to {max(ratios):.2f} |", flush=True)


def main():
    parser = harness.parser(__doc__, port_base=25600, ports=2 * PORTS_OF_A_CLUSTER)
    parser.add_argument("--before", required=True, type=harness.executable, metavar="PATH", help="the earlier build")
    parser.add_argument("--rounds", type=harness.positive, default=7, help="of each load (default: %(default)s)")
    arguments = parser.parse_args()
    with harness.data_folder(arguments.data) as before, harness.data_folder(arguments.data) as after:
        clusters = [
            faults.Cluster("synod", arguments.port_base, before, [arguments.before, "serve"]),
            faults.Cluster("synod", arguments.port_base + PORTS_OF_A_CLUSTER, after, [arguments.synod, "serve"])]
        try:
            measure(clusters, arguments.synod, arguments.rounds)
        finally:
            for cluster in clusters:
                cluster.end()


if __name__ == "__main__":
    harness.run(main)

#!/usr/bin/env python3
"""Compares two builds. Each has three nodes, and they get the same load by turns, in many short rounds.

The speed of a machine changes within seconds, so each round gives a ratio of its own. The table has the geometric mean
of these ratios, and two standard errors around it. Linux only. See bench/README.md.
"""

import argparse
import collections
import csv
import functools
import json
import math
import os
import statistics
import subprocess
import time

import faults
import harness
import registers
import s3_stores
import store_loads
from warm_up import until_compiled

KEYS = 50_000
PORTS_OF_A_CLUSTER = 50
ROUNDS_MIN = 6

Result = collections.namedtuple("Result", "rate p50 p99 processor_time")

# The name of a shape begins with that of its API. The offset is the distance from a node's port for etcd clients.
Api = collections.namedtuple("Api", "scheme port_offset fill")
APIS = {
    "zookeeper": Api("zookeeper", 5, store_loads.fill_tree),
    "zeo": Api("zeo", 10, None),
    "s3": Api("http", 15, store_loads.fill_bucket),
    "redis": Api("redis", 40, None),
}


def port_of(api: str, node: faults.Node) -> int:
    return node.client + APIS[api].port_offset


def processes(cluster):
    return [node.process.pid for node in cluster.nodes]


def processor_seconds(cluster):
    ticks = 0
    for process in processes(cluster):
        with open(f"/proc/{process}/stat", encoding="utf-8") as stat:
            user, system = stat.read().rpartition(")")[2].split()[11:13]
        ticks += int(user) + int(system)
    return ticks / os.sysconf("SC_CLK_TCK")


def output_of(*command):
    return subprocess.run(list(map(str, command)), check=True, capture_output=True, text=True,
                          env={**os.environ, "DOTNET_TieredCompilation": "0"}).stdout


def etcd_load(arguments, requests, generator, cluster, first):
    nodes = cluster.nodes[first:] + cluster.nodes[:first]
    report = json.loads(output_of(
        generator, "bench", *arguments.split(), "--requests", requests, "--keys", KEYS, "--json",
        "--server-pids", ",".join(map(str, processes(cluster))),
        "--endpoints", ",".join(f"127.0.0.1:{node.client}" for node in nodes)))
    return Result(
        report["throughput"], report["p50Microseconds"], report["p99Microseconds"], report["serverCpuMicroseconds"])


def redis_benchmark(port, command, requests):
    row, = csv.DictReader(output_of(
        "redis-benchmark", "-p", port, "-t", *command.split(), "-n", requests, "-c", registers.CLIENTS,
        "-r", registers.KEYS, "-d", registers.VALUE_BYTES, "--csv").splitlines()[-2:])
    return row


def redis_load(command, requests, _generator, cluster, first):
    before = processor_seconds(cluster)
    row = redis_benchmark(port_of("redis", cluster.nodes[first]), command, requests)
    return Result(float(row["rps"]), float(row["p50_latency_ms"]) * 1e3, float(row["p99_latency_ms"]) * 1e3,
                  (processor_seconds(cluster) - before) / requests * 1e6)


def store_load(api: str, load: store_loads.Load, requests: int, _generator: str, cluster: faults.Cluster,
               first: int) -> Result:
    before = processor_seconds(cluster)
    began = time.monotonic()
    seconds = load(port_of(api, cluster.nodes[first]), requests)
    rate = len(seconds) / (time.monotonic() - began)
    percentiles = statistics.quantiles(seconds, n=100)
    return Result(rate, percentiles[49] * 1e6, percentiles[98] * 1e6,
                  (processor_seconds(cluster) - before) / len(seconds) * 1e6)


# A round has a fixed number of requests, so that both stores grow alike and write the same snapshots.
STORE_SHAPES = {
    "put-64": functools.partial(etcd_load, "put --clients 64", 10_000),
    "put-256": functools.partial(etcd_load, "put --clients 256", 15_000),
    "get-64": functools.partial(etcd_load, "get --clients 64", 30_000),
    "get-256": functools.partial(etcd_load, "get --clients 256", 50_000),
    "put-1": functools.partial(etcd_load, "put --clients 1", 400),
}
REGISTER_SHAPES = {
    "redis-set": functools.partial(redis_load, "set", 8_000),
    "redis-get": functools.partial(redis_load, "get", 15_000),
}
FURTHER_SHAPES = {
    "redis-pipeline": functools.partial(redis_load, "set -P 16", 16_000),
    "zookeeper-write": functools.partial(store_load, "zookeeper", store_loads.tree_writes, 5_000),
    "zookeeper-read": functools.partial(store_load, "zookeeper", store_loads.tree_reads, 30_000),
    "zeo-commit": functools.partial(store_load, "zeo", store_loads.zodb_commits, 320),
    "s3-put": functools.partial(store_load, "s3", store_loads.s3_puts, 160),
    "s3-get": functools.partial(store_load, "s3", store_loads.s3_gets, 800),
}
SHAPES = STORE_SHAPES | REGISTER_SHAPES | FURTHER_SHAPES


def describe_ratio(before, after):
    logarithms = [math.log(second / first) for first, second in zip(before, after)]
    mean = statistics.mean(logarithms)
    margin = 2 * statistics.stdev(logarithms) / math.sqrt(len(logarithms))
    return f"{math.exp(mean):.2f} ({math.exp(mean - margin):.2f} to {math.exp(mean + margin):.2f})"


def warm_up(load, cluster):
    until_compiled(processes(cluster), lambda: [load(cluster, first) for first in range(faults.NODES)])


def compare(shape, clusters, generator, rounds):
    load = functools.partial(SHAPES[shape], generator)
    results = {cluster: [] for cluster in clusters}
    for cluster in clusters:
        warm_up(load, cluster)
    leaders = {cluster: cluster.nodes.index(cluster.leader()) for cluster in clusters}
    for number in range(rounds):
        for cluster in clusters if number % 2 else reversed(clusters):
            # Both loads of a round begin at a node with the same role.
            results[cluster].append(load(cluster, (leaders[cluster] + number) % faults.NODES))
    before, after = (Result(*zip(*results[cluster])) for cluster in clusters)
    print(f"| {shape} | {statistics.median(before.rate):,.0f} | {statistics.median(after.rate):,.0f} |",
          " | ".join(map(describe_ratio, before, after)), "|", flush=True)


def shape_list(text):
    for shape in text.split(","):
        if shape not in SHAPES:
            raise argparse.ArgumentTypeError(f"no shape is called '{shape}'; see --help")
    return text.split(",")


def main():
    parser = harness.parser(__doc__, port_base=25600, ports=2 * PORTS_OF_A_CLUSTER)
    parser.add_argument("--before", required=True, type=harness.executable, metavar="PATH", help="the earlier build")
    parser.add_argument("--rounds", type=harness.positive, default=30, metavar="N",
                        help="of each shape (default: %(default)s)")
    parser.add_argument("--shapes", type=shape_list, default=",".join(STORE_SHAPES), metavar="A,B,...",
                        help=f"of: {' '.join(SHAPES)} (default: %(default)s)")
    arguments = parser.parse_args()
    if arguments.rounds < ROUNDS_MIN:
        parser.error(f"--rounds must be at least {ROUNDS_MIN}, so that each node and each order has its turn")
    apis = [api for api in APIS if any(shape.startswith(f"{api}-") for shape in arguments.shapes)]
    if "redis" in apis:
        harness.need("redis-benchmark", "redis-tools")

    def cluster_of(program, port_base, data):
        cluster = faults.Cluster("synod", port_base, data, [program, "serve"])
        for node in cluster.nodes:
            harness.need_ports(port_of(api, node) for api in apis)
            node.program = node.program + [
                f"--listen-{api}-urls={APIS[api].scheme}://127.0.0.1:{port_of(api, node)}" for api in apis]
        return cluster

    with harness.data_folder(arguments.data) as before, harness.data_folder(arguments.data) as after:
        clusters = [cluster_of(arguments.before, arguments.port_base, before),
                    cluster_of(arguments.synod, arguments.port_base + PORTS_OF_A_CLUSTER, after)]
        try:
            for cluster in clusters:
                cluster.start()
                etcd_load("get --clients 64 --fill", 1_000, arguments.synod, cluster, 0)
                for api in apis:
                    if APIS[api].fill:
                        s3_stores.until_done(functools.partial(APIS[api].fill, port_of(api, cluster.nodes[0])))
            print("| shape | before, requests/s | after | after / before: rate | p50 | p99 | server CPU |")
            print("|---|---:|---:|---:|---:|---:|---:|", flush=True)
            for shape in arguments.shapes:
                compare(shape, clusters, arguments.synod, arguments.rounds)
        finally:
            for cluster in clusters:
                cluster.end()


if __name__ == "__main__":
    harness.run(main)

#!/usr/bin/env python3
"""Measures what it costs three nodes of Synod and of etcd when many watchers resume from the first revision.

Each watcher has one key of its own, and gets ten events. The watchers come from several processes of etcdctl, which
all use one node. Linux only. See bench/README.md.
"""

import base64
import concurrent.futures
import functools
import os
import pathlib
import subprocess
import threading
import time
from typing import Any

import faults as untyped_faults
import harness as untyped_harness

# These modules have no annotations.
faults: Any = untyped_faults
harness: Any = untyped_harness

EVENTS_PER_KEY = 10
PUTS_PER_TRANSACTION = 10
CLIENTS = 16
SECONDS_MAX = 300


def processor_seconds(cluster: Any) -> float:
    ticks = 0
    for node in cluster.nodes:
        user, system = pathlib.Path(f"/proc/{node.process.pid}/stat").read_text().rpartition(")")[2].split()[11:13]
        ticks += int(user) + int(system)
    return ticks / os.sysconf("SC_CLK_TCK")


def put(node: Any, keys: list[str]) -> None:
    puts = [{"request_put": {"key": base64.b64encode(key.encode()).decode(), "value": "dg=="}} for key in keys]
    node.post("/v3/kv/txn", {"success": puts}, timeout=SECONDS_MAX)


def resume(node: Any, keys: list[str]) -> int:
    """Returns the number of events that have arrived."""
    command = ["etcdctl", f"--endpoints=127.0.0.1:{node.client}", "watch", "--interactive"]
    events = 0
    with subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True) as client:
        assert client.stdin and client.stdout
        timeout = threading.Timer(SECONDS_MAX, client.kill)
        timeout.start()
        client.stdin.writelines(f"watch --rev 1 {key}\n" for key in keys)
        client.stdin.flush()
        while events < EVENTS_PER_KEY * len(keys) and (line := client.stdout.readline()):
            events += line == "PUT\n"
        timeout.cancel()
        client.kill()
    return events


def measure(cluster: Any, watchers: int) -> None:
    keys = [f"key{number}" for number in range(watchers)]
    batches = [keys[first:first + PUTS_PER_TRANSACTION] for first in range(0, watchers, PUTS_PER_TRANSACTION)]
    node = cluster.leader()
    with concurrent.futures.ThreadPoolExecutor(CLIENTS) as pool:
        list(pool.map(functools.partial(put, node), batches * EVENTS_PER_KEY))
        before = processor_seconds(cluster)
        began = time.monotonic()
        events = sum(pool.map(functools.partial(resume, node), (keys[first::CLIENTS] for first in range(CLIENTS))))
    if events != EVENTS_PER_KEY * watchers:
        harness.fail(f"{cluster.system} has sent {events} of {EVENTS_PER_KEY * watchers} events")
    print(f"| {cluster.system} | {processor_seconds(cluster) - before:.2f} | {time.monotonic() - began:.2f} |")


def main() -> None:
    parser = harness.parser(__doc__, port_base=25800, ports=73)
    parser.add_argument("--watchers", type=harness.positive, default=10_000, metavar="N",
                        help="and as many keys (default: %(default)s)")
    arguments = parser.parse_args()
    harness.need("etcd", "etcd-server")
    harness.need("etcdctl", "etcd-client")
    print("| system | processor seconds of the nodes | seconds |\n|---|---:|---:|", flush=True)
    with harness.data_folder(arguments.data) as data:
        for place, (system, program) in enumerate({"synod": [arguments.synod, "serve"], "etcd": ["etcd"]}.items()):
            cluster = faults.Cluster(system, arguments.port_base + 50 * place, data, program)
            try:
                cluster.start()
                measure(cluster, arguments.watchers)
            finally:
                cluster.end()


if __name__ == "__main__":
    harness.run(main)

#!/usr/bin/env python3
"""Writes many keys to three nodes. Measures their memory, and the time from kill -9 and a start until /health answers.

Keys have 16 bytes and values 64. Linux only. See bench/README.md.
"""

import os
import pathlib
import re
import subprocess
import sys
import time
import urllib.request

import faults
import harness


def status_megabytes(node, field):
    status = pathlib.Path(f"/proc/{node.process.pid}/status").read_text(encoding="utf-8")
    return int(re.search(field + r":\s*(\d+) kB", status)[1]) * 1024 / 1e6


def memory(node):
    return f"{status_megabytes(node, 'VmRSS'):.0f} MB resident, {status_megabytes(node, 'VmHWM'):.0f} MB at most"


def processor_seconds(node):
    fields = pathlib.Path(f"/proc/{node.process.pid}/stat").read_text(encoding="utf-8").rpartition(")")[2].split()
    return (int(fields[11]) + int(fields[12])) / os.sysconf("SC_CLK_TCK")


def wait_healthy(node):
    deadline = time.monotonic() + faults.READY_SECONDS
    while True:
        try:
            with urllib.request.urlopen(node.url(node.client) + "/health", timeout=faults.READY_SECONDS):
                return
        except OSError:
            node.keep_waiting(deadline)
            time.sleep(0.02)


def measure(cluster, arguments):
    cluster.start()
    print(f"writing {arguments.keys:,} keys ...", file=sys.stderr)
    endpoints = ",".join(f"127.0.0.1:{node.client}" for node in cluster.nodes)
    subprocess.run(
        [arguments.synod, "bench", "get", "--fill", "--requests", "1", "--clients", "256", "--value-bytes", "64",
         "--keys", str(arguments.keys), "--endpoints", endpoints], check=True, stdout=subprocess.DEVNULL)
    for node in cluster.nodes:
        print(f"{node.name} written: {processor_seconds(node):.1f} s of processor time, {memory(node)}", flush=True)
    for node in cluster.nodes:
        node.process.kill()
        node.process.wait()
        start = time.monotonic()
        node.start(cluster.text)
        wait_healthy(node)
        print(f"{node.name} healthy after {time.monotonic() - start:.2f} s: "
              f"{processor_seconds(node):.2f} s of processor time, {memory(node)}", flush=True)


def main():
    parser = harness.parser(__doc__, port_base=24900, ports=23)
    parser.add_argument("--keys", type=harness.positive, default=1_000_000, help="how many (default: %(default)s)")
    parser.add_argument("--etcd", action="store_true", help="measure three etcd nodes instead")
    arguments = parser.parse_args()
    system, program = "synod", [arguments.synod, "serve"]
    if arguments.etcd:
        harness.need("etcd", "etcd-server")
        system, program = "etcd", ["etcd"]
    with harness.data_folder(arguments.data) as data:
        cluster = faults.Cluster(system, arguments.port_base, data, program)
        try:
            measure(cluster, arguments)
        finally:
            cluster.end()


if __name__ == "__main__":
    harness.run(main)

#!/usr/bin/env python3
"""Measures how long a member with a wiped disk takes until it votes again, and how long writes pause meanwhile.

The time runs from the start of the process. Eight clients write to the other two nodes. See bench/README.md.
"""

import pathlib
import re
import shutil
import statistics
import subprocess
import sys
import time

import faults
import harness


def wipe(node):
    """Kills a node, and deletes its data and its log."""
    node.process.kill()
    node.process.wait()
    shutil.rmtree(node.data)
    pathlib.Path(node.log).unlink()


def refill(cluster, node):
    """Starts a wiped node. Returns when it is a voter again and has served a linearizable read."""
    node.start(cluster.text)
    deadline = time.monotonic() + faults.READY_SECONDS
    while not re.search(r"\(joining\).*members of configuration \d+: [^(\n]*\n", pathlib.Path(node.log).read_text(), re.S):
        if time.monotonic() > deadline:
            sys.exit(f"{node.name} does not vote again:\n{pathlib.Path(node.log).read_text()}")
        time.sleep(0.05)
    cluster.wait_ready()


def main():
    parser = harness.parser(__doc__, port_base=25900, ports=23)
    parser.add_argument("--megabytes", type=harness.positive, default=100,
                        help="the data, in values of 1,000 bytes (default: %(default)s)")
    parser.add_argument("--rounds", type=harness.positive, default=5,
                        help="how often a member is wiped (default: %(default)s)")
    arguments = parser.parse_args()
    times, gaps = [], []
    with harness.data_folder(arguments.data) as data:
        cluster = faults.Cluster("synod", arguments.port_base, data, [arguments.synod, "serve"])
        try:
            cluster.start()
            subprocess.run(
                [arguments.synod, "bench", "get", "--fill", "--keys", str(arguments.megabytes * 1000), "--seconds", "1",
                 "--value-bytes", "1000", "--endpoints", f"127.0.0.1:{cluster.leader().client}"],
                check=True, stdout=subprocess.DEVNULL)
            for number in range(arguments.rounds):
                victim = cluster.nodes[number % faults.NODES]
                wipe(victim)
                with faults.Load(faults.survivors(cluster, victim)) as load:
                    time.sleep(1)
                    begun = time.monotonic()
                    refill(cluster, victim)
                    times.append(time.monotonic() - begun)
                    time.sleep(1)
                    gaps.append(load.gap(begun, time.monotonic()))
        finally:
            cluster.end()
    print("| what | median | worst |\n|---|---:|---:|")
    for what, values in ("until the member votes again (s)", times), ("longest time without a write (s)", gaps):
        print(f"| {what} | {statistics.median(values):.2f} | {max(values):.2f} |")


if __name__ == "__main__":
    harness.run(main)

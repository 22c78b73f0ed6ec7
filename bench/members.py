#!/usr/bin/env python3
"""Measures how long a member with a wiped disk takes until it votes again, and how long writes pause meanwhile.

The time runs from the start of the process. Eight clients write to the other two nodes. See bench/README.md.
"""

import argparse
import pathlib
import re
import shutil
import statistics
import subprocess
import sys
import tempfile
import time

import faults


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
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--synod", required=True, help="a published synod executable")
    parser.add_argument("--megabytes", type=int, default=100, help="the data, in values of 1,000 bytes")
    parser.add_argument("--rounds", type=int, default=5)
    parser.add_argument("--port-base", type=int, default=25900)
    parser.add_argument("--data", help="a folder on a real disk (default: a new temporary one)")
    arguments = parser.parse_args()
    times, gaps = [], []
    with tempfile.TemporaryDirectory(prefix="synod-members-", dir=arguments.data) as data:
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
    main()

#!/usr/bin/env python3
"""The pause of writes when a leader fails or is drained, and the elections under a full load, beside another build.

Each round has a new cluster, and each member a network namespace. A client of a follower puts short values, and gives
up each one after half a second. The pause is the longest time without an answer. Linux only, and it needs root.
"""
# mypy: allow-untyped-calls
import argparse
import concurrent.futures
import contextlib
import os
import signal
import statistics
import subprocess
import threading
import time
from collections.abc import Iterator

import faults
import harness
from lines import Line, Network
from networks import FAILURES, Member, patiently

# The seconds for which each fault is watched.
SECONDS = {"kill": 4, "freeze": 5, "disk": 8, "line": 20, "drain": 4}
REQUEST_SECONDS = 0.5
REQUESTS_MAX = 200

# The long puts bring twice as much as the narrow line carries.
NARROW = Line(bytes_per_second=250_000, queue_seconds=0.25)
LONG_BYTES, LONG_EVERY_SECONDS = 100_000, 0.2


def call(*command: str) -> None:
    subprocess.run(command, check=True, capture_output=True, text=True)


class Round:
    """One fault on a new cluster."""

    def __init__(self, synod: str, network: Network, root: str, running: contextlib.ExitStack) -> None:
        self.synod, self.network, self.running = synod, network, running
        self.members = [Member(argparse.Namespace(synod=synod, zeromq=False), network, root, host, False)
                        for host in range(3)]
        self.answered = list[float]()
        self.is_over = threading.Event()
        # The threads end after the members, because only then all their requests have ended.
        self.threads = running.enter_context(concurrent.futures.ThreadPoolExecutor(REQUESTS_MAX))

    def mount(self, member: Member) -> None:
        os.mkdir(member.directory)
        call("mkfs.ext4", "-q", f"{member.directory}.img", "2G")
        call("mount", "-o", "loop", f"{member.directory}.img", member.directory)
        self.running.callback(call, "umount", "--lazy", member.directory)
        os.rmdir(f"{member.directory}/lost+found")

    def start(self, has_own_disks: bool) -> None:
        for member in self.members:
            if has_own_disks:
                self.mount(member)
            member.start()
            self.running.callback(member.kill)
        for member in self.members:
            patiently(lambda: member.http("client", "GET", "/readyz"))
        self.members.sort(key=lambda member: not member.leads())
        self.running.callback(self.is_over.set)

    def put(self, key: str, length: int) -> None:
        began = time.monotonic()
        with contextlib.suppress(*FAILURES):  # A put that fails is part of the pause.
            self.members[-1].put(key, os.urandom(length))
            if key == "short" and time.monotonic() - began < REQUEST_SECONDS:
                self.answered.append(time.monotonic())

    def put_short_values(self) -> None:
        while not self.is_over.wait(0.005):
            concurrent.futures.wait([self.threads.submit(self.put, "short", 100)], REQUEST_SECONDS)

    def put_long_values(self) -> None:
        while not self.is_over.wait(LONG_EVERY_SECONDS):
            self.threads.submit(self.put, "long", LONG_BYTES)

    def begin(self, fault: str) -> None:
        leader = self.members[0]
        if fault == "kill":
            leader.kill()
        elif fault == "freeze":
            leader.process.send_signal(signal.SIGSTOP)
        elif fault == "disk":
            call("fsfreeze", "--freeze", leader.directory)
            self.running.callback(call, "fsfreeze", "--unfreeze", leader.directory)
        elif fault == "line":
            self.network.use(NARROW, only=leader.host)
            self.running.callback(self.network.use, Line())
            self.threads.submit(self.put_long_values)
        else:
            with self.network.inside(leader.host):
                call(self.synod, "member", "drain", f"n{leader.host}")

    def pause_after(self, fault: str) -> float:
        self.start(has_own_disks=fault == "disk")
        self.threads.submit(self.put_short_values)
        time.sleep(6)  # A stall during the start counts against a member for five seconds.
        began = time.monotonic()
        self.begin(fault)
        time.sleep(SECONDS[fault])
        times = [began, *sorted(each for each in self.answered if each > began), time.monotonic()]
        return max(later - earlier for earlier, later in zip(times, times[1:]))


def measure_pauses(options: argparse.Namespace, builds: list[str], cases: list[str]) -> None:
    try:
        network = Network(3, "cubic")
    except OSError as problem:
        harness.fail(problem)
    for fault in cases:
        pauses = [list[float]() for _ in builds]
        for _ in range(options.rounds):
            for build, own in zip(builds, pauses):
                with harness.data_folder(options.data) as root, contextlib.ExitStack() as running:
                    own.append(Round(build, network, root, running).pause_after(fault))
        print_row(f"{fault}: pause in s, median (range)",
                  [f"{statistics.median(own):.2f} ({min(own):.2f} to {max(own):.2f})" for own in pauses])


@contextlib.contextmanager
def cluster_on_loopback(options: argparse.Namespace, synod: str) -> Iterator[faults.Cluster]:
    with harness.data_folder(options.data) as root:
        cluster = faults.Cluster("synod", options.port_base, root, [synod, "serve"])
        try:
            cluster.start()
            yield cluster
        finally:
            cluster.end()


def count_elections(options: argparse.Namespace, synod: str) -> str:
    """The load runs on loopback, because the lines between the namespaces would limit it."""
    with cluster_on_loopback(options, synod) as cluster:
        endpoints = ",".join(f"127.0.0.1:{node.client}" for node in cluster.nodes)
        end = time.monotonic() + options.load_seconds
        while (left := round(end - time.monotonic())) > 0:
            # The generator ends early if a request times out, which is no reason to end the load.
            subprocess.run(
                [options.synod, "bench", "put", "--endpoints", endpoints, "--seconds", str(left), "--keys", "100",
                 "--clients", str(options.clients), "--value-bytes", str(options.value_bytes)], capture_output=True)
            for node in cluster.nodes:
                node.keep_waiting(deadline=float("inf"))
        leaderships = 0
        for node in cluster.nodes:
            with open(node.log, encoding="utf-8", errors="replace") as log:
                leaderships += sum(" leading ballot=" in line for line in log)
        return str(leaderships - 1)


def print_row(name: str, cells: list[str]) -> None:
    print(f"| {name} | {' | '.join(cells)} |", flush=True)


def main() -> None:
    parser = harness.parser(__doc__, port_base=24700, ports=23)
    parser.add_argument("--before", type=harness.executable, metavar="PATH", help="the other build (default: none)")
    parser.add_argument("--cases", nargs="+", choices=[*SECONDS, "load"], default=list(SECONDS))
    for name, default, meaning in (
            ("rounds", 3, "the rounds of each fault"), ("load-seconds", 600, "the time of the load for each build"),
            ("clients", 256, "its clients"), ("value-bytes", 256, "the length of its values")):
        parser.add_argument(f"--{name}", type=harness.positive, default=default, help=f"{meaning} (default: {default})")
    options = parser.parse_args()
    builds = [options.synod, *filter(None, [options.before])]
    print_row("case", ["--synod", "--before"][:len(builds)])
    print("|---" * (1 + len(builds)) + "|")
    if cases := [case for case in options.cases if case in SECONDS]:
        harness.need("ip", "iproute2")
        measure_pauses(options, builds, cases)
    if "load" in options.cases:
        print_row(f"load: elections in {options.load_seconds} s", [count_elections(options, each) for each in builds])


if __name__ == "__main__":
    harness.run(main)

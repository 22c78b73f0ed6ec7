#!/usr/bin/env python3
"""Measures commands on several keys, on three Synod nodes and on one redis-server that syncs every write.

The rates are redis-benchmark's, with 50 connections. In the bank, clients of all nodes move money between ten accounts
with MULTI, and others check the sum with MGET. --kills N kills a node of the bank N times. See bench/README.md.
"""
# mypy: allow-untyped-calls

import argparse
import random
import socket
import statistics
import threading
import time
from typing import Any

import faults
import harness
import registers
from two_builds import processes, processor_seconds
from warm_up import until_compiled

ACCOUNTS = [f"account:{number}" for number in range(10)]
TELLERS_PER_NODE = 4
ANSWER_SECONDS = 15
AROUND_KILL_SECONDS = 1.5
KEY, VALUE = "key:__rand_int__", "x" * registers.VALUE_BYTES
SWAP = "redis.call('set', KEYS[2], redis.call('getset', KEYS[1], ARGV[1]) or '')"
LOADS = {
    "SET": ["SET", KEY, VALUE],
    "MSET of 2 keys": ["MSET", KEY, VALUE, KEY, VALUE],
    "script on 2 keys": ["EVAL", SWAP, "2", KEY, KEY, VALUE],
    "GET": ["GET", KEY],
    "MGET of 2 keys": ["MGET", KEY, KEY],
    "SET, pipelines of 16": ["-P", "16", "SET", KEY, VALUE],
    "GET, pipelines of 16": ["-P", "16", "GET", KEY],
}


class Bank:
    """Runs tellers and one auditor for each port. A client ends when its node dies."""

    def __init__(self, ports: list[int], tellers: int = TELLERS_PER_NODE) -> None:
        self.transfers: dict[int, list[tuple[float, float]]] = {port: [] for port in ports}
        self.problems: list[str] = []
        self.audits = 0
        self.ended = threading.Event()
        self.threads = [threading.Thread(target=self.serve, args=(port, number == 0), daemon=True)
                        for port in ports for number in range(1 + tellers)]
        for thread in self.threads:
            thread.start()

    def serve(self, port: int, audits: bool) -> None:
        try:
            with socket.create_connection(("127.0.0.1", port), ANSWER_SECONDS) as connection:
                answers = connection.makefile("rb")
                while not self.ended.is_set():
                    begun, (source, target) = time.monotonic(), random.sample(ACCOUNTS, 2)
                    connection.sendall((f"MGET {' '.join(ACCOUNTS)}\r\n" if audits else
                                        f"MULTI\r\nDECRBY {source} 7\r\nINCRBY {target} 7\r\nEXEC\r\n").encode())
                    head = [answers.readline() for _ in range(1 if audits else 4)][-1]
                    if not head:
                        return
                    if not head.startswith(b"*"):
                        self.problems.append(head.decode())
                    elif audits:
                        values = [b"0" if answers.readline() == b"$-1\r\n" else answers.readline() for _ in ACCOUNTS]
                        total = sum(map(int, values)) if all(values) else 0
                        self.problems += [f"the sum of the accounts is {total}"] if total else []
                        self.audits += 1
                        time.sleep(0.01)
                    elif answers.readline() and answers.readline():
                        self.transfers[port].append((begun, time.monotonic()))
        except ConnectionError:
            return
        except TimeoutError:
            self.problems.append(f"no answer from port {port}")

    def end(self) -> None:
        self.ended.set()
        for thread in self.threads:
            thread.join()
        if self.problems or not self.audits:
            harness.fail(f"the bank has failed after {self.audits} audits: {self.problems[:3]}")


def compare_rates(synod: Any, redis_port: int, arguments: argparse.Namespace) -> None:
    ports = [node.redis for node in synod.nodes]
    until_compiled(processes(synod), lambda: [registers.benchmark(ports, 0.2, *load) for load in LOADS.values()])
    rates: dict[str, list[tuple[float, float, float]]] = {name: [] for name in LOADS}
    for number in range(arguments.rounds):
        for name, load in LOADS.items():
            before, begun = processor_seconds(synod), time.monotonic()
            ours, _ = registers.benchmark([ports[number % len(ports)]], arguments.seconds, *load)
            cost = (processor_seconds(synod) - before) / (time.monotonic() - begun) / ours * 1e6
            rates[name].append((ours, cost, registers.benchmark([redis_port], arguments.seconds, *load)[0]))
    print("| load | Synod, commands/s | of its SET | server CPU (µs) | redis-server |\n|---|---:|---:|---:|---:|")
    for name, results in rates.items():
        ours, cost, theirs = map(statistics.median, zip(*results))
        share = statistics.median(result[0] / of_set[0] for result, of_set in zip(results, rates["SET"]))
        print(f"| {name} | {ours:,.0f} | {share:.2f} | {cost:.0f} | {theirs:,.0f} |", flush=True)


def run_bank(system: str, ports: list[int], seconds: int, tellers: int) -> None:
    bank = Bank(ports, tellers)
    time.sleep(seconds)
    bank.end()
    rates = " + ".join(f"{len(done) / seconds:,.0f}" for done in bank.transfers.values())
    times = sorted(end - begun for done in bank.transfers.values() for begun, end in done)
    print(f"| {system} | {tellers * len(ports)} | {rates} | {times[len(times) * 99 // 100] * 1e3:.0f} "
          f"| {bank.audits} |", flush=True)


def pause_after_kill(synod: Any, victim: Any) -> float:
    """The longest time in which one of the other nodes commits no transfer, in milliseconds."""
    bank = Bank([node.redis for node in synod.nodes])
    time.sleep(AROUND_KILL_SECONDS)
    killed = time.monotonic()
    victim.process.kill()
    time.sleep(AROUND_KILL_SECONDS)
    ended = time.monotonic()
    bank.end()
    victim.process.wait()
    victim.start(synod.text)
    synod.wait_ready()
    ends = [sorted([killed, ended, *(end for _, end in done if killed < end < ended)])
            for port, done in bank.transfers.items() if port != victim.redis]
    return max(later - earlier for times in ends for earlier, later in zip(times, times[1:])) * 1e3


def main() -> None:
    parser = harness.parser(__doc__, port_base=25800, ports=51)
    parser.add_argument("--rounds", type=int, default=3, help="measurements of each rate (default: %(default)s)")
    parser.add_argument("--seconds", type=harness.positive, default=2, help="of each (default: %(default)s)")
    parser.add_argument("--kills", type=int, default=9, help="how often a node is killed (default: %(default)s)")
    arguments = parser.parse_args()
    harness.need("redis-benchmark", "redis-tools")
    with harness.data_folder(arguments.data) as data:
        synod: Any = registers.SynodCluster(arguments.port_base, data, arguments.synod)
        redis_port = arguments.port_base + 50
        redis = registers.start_redis(data, redis_port)
        try:
            synod.start()
            if arguments.rounds:
                compare_rates(synod, redis_port, arguments)
            print("\n| bank | clients | transfers/s of each node | p99 (ms) | audits |\n|---|---:|---:|---:|---:|")
            for tellers in (TELLERS_PER_NODE, 4 * TELLERS_PER_NODE):
                run_bank("Synod", [node.redis for node in synod.nodes], 3 * arguments.seconds, tellers)
                run_bank("redis-server", [redis_port] * faults.NODES, 3 * arguments.seconds, tellers)
            pauses = [pause_after_kill(synod, synod.nodes[number % faults.NODES]) for number in range(arguments.kills)]
            if pauses:
                print(f"\npause after kill -9: median {statistics.median(pauses):.0f} ms, worst {max(pauses):.0f} ms")
        finally:
            synod.end()
            redis.kill()
            redis.wait()


if __name__ == "__main__":
    harness.run(main)

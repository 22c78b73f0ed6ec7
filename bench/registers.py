#!/usr/bin/env python3
"""Compares the registers of three Synod nodes with three etcd nodes and with one redis-server that syncs every write.

All systems run at the same time and are measured in turns. The load is redis-benchmark's, with 50 connections to one
node after the other; etcd gets the same load from "synod bench". --kills N also measures how long one client that uses
all nodes cannot write while nodes are killed. See bench/README.md.
"""

import csv
import http.client
import json
import os
import shutil
import signal
import socket
import statistics
import subprocess
import sys
import threading
import time
from concurrent.futures import ThreadPoolExecutor

import faults
import harness
from warm_up import until_compiled

CLIENTS = 50
VALUE_BYTES = 64
KEYS = 100_000
WRITE_SECONDS = 0.25
WRITES_AROUND_FAULT = 200


class SynodNode(faults.Node):
    """A node that also serves Redis clients."""

    def __init__(self, number, port_base, data, program):
        self.redis = port_base + 40 + number
        super().__init__("synod", number, port_base, data,
                         [program, "serve", "--listen-redis-urls", f"redis://127.0.0.1:{self.redis}"])


class SynodCluster(faults.Cluster):
    def __init__(self, port_base: int, data: str, program: str, nodes: int = faults.NODES) -> None:
        self.system = "synod"
        self.nodes = [SynodNode(number, port_base, data, program) for number in range(nodes)]
        self.text = ",".join(f"{node.name}={node.url(node.peer)}" for node in self.nodes)

    def start(self) -> None:
        harness.need_ports(node.redis for node in self.nodes)
        super().start()


def start_redis(data, port):
    """Debian's redis-tools contains the server; it runs under this name."""
    harness.need_ports([port])
    program = os.path.join(data, "redis-server")
    os.symlink(shutil.which("redis-server") or "/usr/bin/redis-check-rdb", program)
    process = subprocess.Popen(
        [program, "--port", str(port), "--bind", "127.0.0.1", "--save", "", "--appendonly", "yes",
         "--appendfsync", "always", "--dir", data], stdout=subprocess.DEVNULL)
    deadline = time.monotonic() + 30
    while time.monotonic() < deadline:
        try:
            socket.create_connection(("127.0.0.1", port), 1).close()
            return process
        except OSError:
            time.sleep(0.05)
    process.kill()
    harness.fail("redis-server does not start")


def benchmark(ports, seconds, *command):
    """Requests per second and p99 in ms of redis-benchmark; with several ports, of all together."""

    def run(port):
        # A short run tells how many requests fill the time.
        count = 5000
        for _ in range(2):
            begun = time.monotonic()
            output = subprocess.run(
                ["redis-benchmark", "-p", str(port), "-c", str(max(1, CLIENTS // len(ports))), "-n", str(count),
                 "-r", str(KEYS), "--csv", *command], check=True, capture_output=True, text=True).stdout
            row = list(csv.reader(output.splitlines()))[-1]
            count = max(1000, int(count / (time.monotonic() - begun) * seconds))
        return float(row[1]), float(row[6])

    with ThreadPoolExecutor(len(ports)) as pool:
        rates, late = zip(*pool.map(run, ports))
    return sum(rates), max(late)


def etcd_benchmark(program, node, seconds, mode):
    output = subprocess.run(
        [program, "bench", mode, "--clients", str(CLIENTS), "--connections", str(CLIENTS), "--seconds", str(seconds),
         "--value-bytes", str(VALUE_BYTES), "--keys", str(KEYS), "--endpoints", f"127.0.0.1:{node.client}", "--json"],
        check=True, capture_output=True, text=True).stdout
    report = json.loads(output)
    return report["throughput"], report["p99Microseconds"] / 1000


def put_redis(node, number, timeout=WRITE_SECONDS):
    with socket.create_connection(("127.0.0.1", node.redis), timeout) as connection:
        connection.sendall(f"SET kill:{number % 1000} {number}\r\n".encode())
        return connection.recv(100) == b"+OK\r\n"


def put_etcd(node, number):
    connection = http.client.HTTPConnection("127.0.0.1", node.client, timeout=WRITE_SECONDS)
    try:
        connection.request("POST", "/v3/kv/put", json.dumps({"key": "a2lsbA==", "value": "eA=="}))
        return connection.getresponse().status == 200
    finally:
        connection.close()


def interrupt(cluster, put, round_number, how):
    """One client keeps a write open at each node. Returns its longest time without a write after a node got a signal."""
    victim = cluster.leader() if round_number % 2 == 0 else cluster.nodes[round_number % faults.NODES]
    times, ended = [], threading.Event()

    def write(node):
        number = 0
        while not ended.is_set():
            number += 1
            try:
                if put(node, number):
                    times.append(time.monotonic())
            except (OSError, http.client.HTTPException):
                ended.wait(0.01)

    def wait_for_writes():
        count, deadline = len(times) + WRITES_AROUND_FAULT, time.monotonic() + faults.READY_SECONDS
        while len(times) < count:
            if time.monotonic() > deadline:
                harness.fail(f"{cluster.system} takes no writes")
            time.sleep(0.02)

    threads = [threading.Thread(target=write, args=(node,), daemon=True) for node in cluster.nodes]
    for thread in threads:
        thread.start()
    wait_for_writes()
    begun = time.monotonic()
    victim.process.send_signal(how)
    wait_for_writes()
    during = [begun] + sorted(t for t in times if t > begun)
    ended.set()
    if how == signal.SIGKILL:
        victim.process.wait()
        victim.start(cluster.text)
    else:
        victim.process.send_signal(signal.SIGCONT)
    for thread in threads:
        thread.join()
    cluster.wait_ready()
    return max(b - a for a, b in zip(during, during[1:])) * 1000


def fill(program, port_base, data, count):
    """Writes small registers to a single node, and prints the peak memory of its process."""
    cluster = SynodCluster(port_base, data, program, nodes=1)
    node = cluster.nodes[0]
    try:
        cluster.start()
        while not put_redis(node, 0, faults.READY_SECONDS):
            time.sleep(0.05)
        with socket.create_connection(("127.0.0.1", node.redis), faults.READY_SECONDS) as connection:
            answers, value = connection.makefile("rb"), b"x" * VALUE_BYTES
            for first in range(0, count, 1000):
                numbers = range(first, min(count, first + 1000))
                connection.sendall(b"".join(
                    b"*3\r\n$3\r\nSET\r\n$16\r\nkey:%012d\r\n$%d\r\n%s\r\n" % (n, VALUE_BYTES, value) for n in numbers))
                if answers.read(5 * len(numbers)) != b"+OK\r\n" * len(numbers):
                    harness.fail(f"a write after {first} keys has failed")
        with open(f"/proc/{node.process.pid}/status") as status:
            peak = next(int(line.split()[1]) for line in status if line.startswith("VmHWM"))
        print(f"{count:,} registers: at most {peak // 1024} MiB resident")
    finally:
        cluster.end()


def compare(arguments, data):
    harness.need("etcd", "etcd-server")
    harness.need("redis-benchmark", "redis-tools")
    synod = SynodCluster(arguments.port_base, data, arguments.synod)
    etcd = faults.Cluster("etcd", arguments.port_base + 100, data, ["etcd"])
    redis_port = arguments.port_base + 200
    set_value = ["SET", "key:__rand_int__", "x" * VALUE_BYTES]
    get_value = ["GET", "key:__rand_int__"]
    increment, increment_hot = ["INCR", "n:__rand_int__"], ["INCR", "hot"]
    measured = {}

    def note(what, system, result):
        measured.setdefault(what, {}).setdefault(system, []).append(result)
        text = f"{result[0]:,.0f}/s, p99 {result[1]:.2f} ms" if isinstance(result, tuple) else f"{result:.0f}"
        print(f"{what}: {system}: {text}", file=sys.stderr)

    redis = None
    try:
        synod.start()
        etcd.start()
        redis = start_redis(data, redis_port)
        every = [node.redis for node in synod.nodes]
        if arguments.rounds:
            print("warming up synod ...", file=sys.stderr)
            # Other keys than those that are measured, so that only the compiler gains from it.
            until_compiled([node.process.pid for node in synod.nodes], lambda: (
                benchmark(every, 1, "SET", "warm:__rand_int__", "x"), benchmark(every, 1, "GET", "warm:__rand_int__")))
            etcd_benchmark(arguments.synod, etcd.nodes[0], 3, "put")
        for number in range(arguments.rounds):
            place = number % faults.NODES
            for what, command, mode in ("SET", set_value, "put"), ("GET", get_value, "get"):
                note(what, "synod", benchmark([every[place]], arguments.seconds, *command))
                note(what, "etcd", etcd_benchmark(arguments.synod, etcd.nodes[place], arguments.seconds, mode))
                note(what, "redis", benchmark([redis_port], arguments.seconds, *command))
            note("INCR, many keys, all nodes", "synod", benchmark(every, arguments.seconds, *increment))
            note("INCR, one key, all nodes", "synod", benchmark(every, arguments.seconds, *increment_hot))
        for how, count in (signal.SIGKILL, arguments.kills), (signal.SIGSTOP, arguments.stops):
            for number in range(count):
                note("gap (ms)", f"synod, {how.name}", interrupt(synod, put_redis, number, how))
                note("gap (ms)", f"etcd, {how.name}", interrupt(etcd, put_etcd, number, how))
    finally:
        synod.end()
        etcd.end()
        if redis is not None:
            redis.kill()
            redis.wait()
    print("| load | system | requests/s | Synod divided by it | p99 (ms) |\n|---|---|---:|---:|---:|")
    for what, systems in measured.items():
        if what == "gap (ms)":
            continue
        ours = statistics.median(rate for rate, _ in systems["synod"])
        for system, results in systems.items():
            rate, late = (statistics.median(column) for column in zip(*results))
            print(f"| {what} | {system} | {rate:,.0f} | {ours / rate:.2f} | {late:.2f} |")
    if "gap (ms)" in measured:
        print("\n| longest time without a write after a signal (ms) | median | worst |\n|---|---:|---:|")
        for system, gaps in measured["gap (ms)"].items():
            print(f"| {system} | {statistics.median(gaps):.0f} | {max(gaps):.0f} |")


def main():
    parser = harness.parser(__doc__, port_base=25300, ports=201)
    parser.add_argument("--rounds", type=int, default=5,
                        help="measurements of each load and system (default: %(default)s)")
    parser.add_argument("--seconds", type=harness.positive, default=4,
                        help="the length of each measurement (default: %(default)s)")
    parser.add_argument("--kills", type=int, default=0, help="how often a node of each cluster is killed")
    parser.add_argument("--stops", type=int, default=0, help="how often a node of each cluster gets SIGSTOP")
    parser.add_argument("--fill", type=harness.positive,
                        help="only measure the memory of one node with this many registers")
    arguments = parser.parse_args()
    with harness.data_folder(arguments.data) as data:
        if arguments.fill:
            fill(arguments.synod, arguments.port_base, data, arguments.fill)
        else:
            compare(arguments, data)


if __name__ == "__main__":
    harness.run(main)

#!/usr/bin/env python3
"""Measures how long a client that uses all nodes cannot write while one is killed or frozen: Synod's registers, and etcd.

With --fill, it measures the memory of one node instead. See bench/README.md.
"""

import http.client
import json
import signal
import socket
import statistics
import threading
import time

import faults
import harness

VALUE_BYTES = 64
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
    systems = [(SynodCluster(arguments.port_base, data, arguments.synod), put_redis),
               (faults.Cluster("etcd", arguments.port_base + 100, data, ["etcd"]), put_etcd)]
    try:
        for cluster, _ in systems:
            cluster.start()
        print("| longest time without a write after a signal (ms) | median | worst |\n|---|---:|---:|")
        for how in signal.SIGKILL, signal.SIGSTOP:
            for cluster, put in systems:
                gaps = [interrupt(cluster, put, number, how) for number in range(arguments.rounds)]
                print(f"| {cluster.system}, {how.name} | {statistics.median(gaps):.0f} | {max(gaps):.0f} |", flush=True)
    finally:
        for cluster, _ in systems:
            cluster.end()


def main():
    parser = harness.parser(__doc__, port_base=25300, ports=150)
    parser.add_argument("--rounds", type=harness.positive, default=6,
                        help="how often a node of each cluster gets each signal (default: %(default)s)")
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

#!/usr/bin/env python3
"""Compares three Synod nodes with ZEO's own server and a FileStorage: reads of one object, and commits of 1 and 8 clients.

Both get the same requests by turns, from a raw client and from ZEO's own. Every sync takes 5 ms longer on both
sides, as on a disk that is not on the same machine. Needs ZEO and msgpack for Python. See bench/README.md.
"""

import importlib
import itertools
import multiprocessing
import os
import socket
import statistics
import struct
import subprocess
import sys
import threading
import time

import harness
from warm_up import until_compiled

with harness.packages("msgpack"):
    import msgpack

NODES = 3
OBJECTS = 1000
OBJECT_BYTES = 1000
READY_SECONDS = 60
ZERO = b"\0" * 8

REFERENCE = """
import sys
from ZEO.StorageServer import StorageServer
from ZODB.FileStorage import FileStorage
server = StorageServer(("127.0.0.1", int(sys.argv[1])), {"1": FileStorage(sys.argv[2])}, msgpack=True)
server.loop()
"""


class Client:
    """Sends raw calls of the ZEO protocol, so that the client costs as little as possible."""

    def __init__(self, port):
        self.socket = socket.create_connection(("127.0.0.1", port), timeout=30)
        self.socket.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        self.file = self.socket.makefile("rb")
        self.last = 0
        self.read()
        self.write(b"M5")
        # Reads see the state at this transaction, as in ZODB's connections.
        self.start = struct.pack(">Q", struct.unpack(">Q", self.call("register", "1", False))[0] + 1)

    def write(self, message):
        self.socket.sendall(struct.pack(">I", len(message)) + message)

    def read(self):
        header = self.file.read(4)
        if len(header) < 4:
            raise OSError("the server has closed the connection")
        return self.file.read(struct.unpack(">I", header)[0])

    def tell(self, method, *arguments):
        self.write(msgpack.packb((0, True, method, arguments), use_bin_type=True))

    def call(self, method, *arguments):
        self.last += 1
        self.write(msgpack.packb((self.last, False, method, arguments), use_bin_type=True))
        while True:
            number, flag, name, value = msgpack.unpackb(self.read(), raw=False, strict_map_key=False)
            if number == self.last and name == ".reply":
                if flag == 2:
                    raise OSError(f"{method}: {value}")
                return value

    def commit(self, number, oids, seen, size=OBJECT_BYTES):
        self.tell("tpc_begin", number, b"", b"", {}, None, " ")
        for oid in oids:
            self.tell("storea", struct.pack(">Q", oid), seen, os.urandom(size), number)
        conflicts = self.call("vote", number)
        if conflicts:
            raise OSError(f"conflicts: {conflicts}")
        return self.call("tpc_finish", number)


def connect(port):
    deadline = time.monotonic() + READY_SECONDS
    while True:
        try:
            return Client(port)
        except OSError:
            if time.monotonic() > deadline:
                raise
            time.sleep(0.2)


def commit_rate(ports, clients, seconds, first_oid):
    """Commits per second of clients that each write an object of their own."""
    done = [0] * clients
    stop = time.monotonic() + seconds

    def run(index):
        client, seen = connect(ports[index % len(ports)]), ZERO
        oid = first_oid + index
        while time.monotonic() < stop:
            seen = client.commit(done[index], [oid], seen)
            done[index] += 1
        client.socket.close()

    threads = [threading.Thread(target=run, args=(index,)) for index in range(clients)]
    for thread in threads:
        thread.start()
    for thread in threads:
        thread.join()
    return sum(done) / seconds


def application_rate(port, seconds):
    """Commits per second of an application with the unmodified client, which changes one object."""
    import ZEO  # Other scripts use the raw client without it.
    database, done = ZEO.DB(("127.0.0.1", port)), 0
    stop = time.monotonic() + seconds
    while time.monotonic() < stop:
        with database.transaction() as connection:
            connection.root.value = os.urandom(OBJECT_BYTES)
        done += 1
    database.close()
    return done / seconds


def warm_up(ports, pids):
    oids = itertools.count(1 << 32, 64)

    def load():
        commit_rate(ports, 24, 1.5, next(oids))
        for port in ports:
            load_times(port, 0.3)

    until_compiled(pids, load)


def load_times(port, seconds):
    """Microseconds of each read of a random object."""
    client, times, stop = connect(port), [], time.monotonic() + seconds
    number = 0
    while time.monotonic() < stop:
        number = (number * 1103515245 + 12345) % 2**31
        begin = time.perf_counter()
        if client.call("loadBefore", struct.pack(">Q", 1 + number // 65536 % OBJECTS), client.start) is None:
            raise OSError("an object is missing")
        times.append((time.perf_counter() - begin) * 1e6)
    client.socket.close()
    return times


def with_children(pid):
    return [pid, *subprocess.run(["pgrep", "-P", str(pid)], capture_output=True, text=True, check=False).stdout.split()]


def main():
    parser = harness.parser(__doc__, port_base=24800, ports=13)
    parser.add_argument("--rounds", type=harness.positive, default=3,
                        help="measurements of each load and system (default: %(default)s)")
    parser.add_argument("--seconds", type=float, default=3, help="the length of each (default: %(default)s)")
    parser.add_argument("--no-delay", action="store_true", help="syncs take as long as they take")
    options = parser.parse_args()
    harness.need_ports(range(options.port_base, options.port_base + 13))
    with harness.packages("ZEO"):
        importlib.import_module("ZEO")
    slow = [] if options.no_delay else [sys.executable, os.path.join(os.path.dirname(__file__), "slow_syncs.py"), "5"]
    processes = []
    with harness.data_folder(options.data) as data:
        try:
            cluster = ",".join(f"n{i}=http://127.0.0.1:{options.port_base + 10 + i}" for i in range(NODES))
            for i in range(NODES):
                processes.append(subprocess.Popen(
                    slow + [options.synod, "serve", "--name", f"n{i}", "--data-dir", f"{data}/n{i}",
                            "--listen-client-urls", f"http://127.0.0.1:{options.port_base + i}",
                            "--listen-peer-urls", f"http://127.0.0.1:{options.port_base + 10 + i}",
                            "--initial-cluster", cluster,
                            "--listen-zeo-urls", f"zeo://127.0.0.1:{options.port_base + 5 + i}"],
                    stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL))
            processes.append(subprocess.Popen(
                slow + [sys.executable, "-c", REFERENCE, str(options.port_base + 9), f"{data}/Data.fs"],
                stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL))
            systems = {"ZEO": [options.port_base + 9], "Synod": [options.port_base + 5 + i for i in range(NODES)]}
            for ports in systems.values():
                connect(ports[0]).commit(1, range(1, OBJECTS + 1), ZERO)
            warm_up(systems["Synod"], [pid for process in processes[:NODES] for pid in with_children(process.pid)])
            load_times(systems["ZEO"][0], 1)
            compare(systems, options)
        finally:
            for process in processes:
                process.terminate()
            for process in processes:
                process.wait()


def compare(systems, options):
    rows = ("reads, p50", "reads, p99", "reads during commits, p50", "reads during commits, p99",
            "commits of 1 client", "commits of 8 clients", "commits of 1 ZODB application")
    results = {name: {row: [] for row in rows} for name in systems}
    oid = OBJECTS + 1
    for round_number in range(options.rounds):
        for name, ports in sorted(systems.items(), reverse=round_number % 2 == 1):
            result = results[name]
            print(f"\rround {round_number + 1} of {options.rounds}: {name}   ", end="", file=sys.stderr, flush=True)
            port = ports[round_number % len(ports)]
            for kind in ("reads", "reads during commits"):
                # A process, because a thread would delay the reader through the lock of the interpreter.
                writers = multiprocessing.Process(target=commit_rate, args=(ports, 2, options.seconds, oid))
                if kind != "reads":
                    writers.start()
                times = sorted(load_times(port, options.seconds))
                if kind != "reads":
                    writers.join()
                    oid += 2
                result[f"{kind}, p50"].append(times[len(times) // 2])
                result[f"{kind}, p99"].append(times[len(times) * 99 // 100])
            for clients in (1, 8):
                plural = "s" if clients > 1 else ""
                result[f"commits of {clients} client{plural}"].append(commit_rate(ports, clients, options.seconds, oid))
                oid += clients
            result["commits of 1 ZODB application"].append(application_rate(port, options.seconds))
    print("\r" + " " * 40 + "\r", end="", file=sys.stderr)
    print("| | ZEO | Synod | ratio |\n|---|---:|---:|---:|")
    for row in rows:
        zeo, synod = (statistics.median(results[name][row]) for name in ("ZEO", "Synod"))
        unit = "/s" if row.startswith("commits") else " µs"
        print(f"| {row} | {zeo:,.0f}{unit} | {synod:,.0f}{unit} | {synod / zeo:.2f} |")


if __name__ == "__main__":
    harness.run(main)

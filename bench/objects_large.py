#!/usr/bin/env python3
"""Fills the database of one node with 10 million objects (20 GB), and reports memory and the time of a restart.

It also commits one large transaction and a blob of 4 GB, and reads the blob again. The data cannot be compressed.
Needs msgpack for Python, Linux, and 35 GB of free disk. --scale 0.01 is a short trial.
"""

import os
import random
import struct
import subprocess
import time
import zlib

import harness
from zeo_client import ZERO, connect

with harness.packages("msgpack"):
    import msgpack

OBJECTS = 10_000_000
OBJECT_BYTES = 2000
OBJECTS_PER_BATCH = 500
BATCHES_AHEAD = 4
LARGE_TRANSACTION_OBJECTS = 125_000
BLOB_BYTES = 4 << 30
CHUNK_BYTES = 59_000
RECORDS = [os.urandom(OBJECT_BYTES) for _ in range(1009)]


def number(value):
    return struct.pack(">Q", value)


def record(oid):
    return RECORDS[oid % len(RECORDS)]


def expect(condition, problem):
    if not condition:
        raise SystemExit(problem)


def answer(client, take_push=lambda name, value: None):
    while True:
        _, flag, name, value = msgpack.unpackb(client.read())
        if name == ".reply":
            expect(not flag, f"the server answers {value}")
            return value
        take_push(name, value)


def fill(client, batches):
    for batch in range(batches + BATCHES_AHEAD):
        if batch < batches:
            oids = range(batch * OBJECTS_PER_BATCH, (batch + 1) * OBJECTS_PER_BATCH)
            transaction = (number(batch + 1), " ", b"", b"", {}, [(number(oid), record(oid), None) for oid in oids])
            client.write(msgpack.packb((batch, False, "restoreTransactions", (number(batch), [transaction]))))
        if batch >= BATCHES_AHEAD:
            expect(answer(client), "a batch was refused")


def store_and_load_blob(client, oid, chunks):
    noise, sums = os.urandom(2 * CHUNK_BYTES), [0, 0]
    client.tell("tpc_begin", 2, b"", b"", {}, None, " ")
    for index in range(chunks):
        chunk = noise[index % CHUNK_BYTES:][:CHUNK_BYTES]
        sums[0] = zlib.crc32(chunk, sums[0])
        client.tell("storeBlobChunk", chunk)
    client.tell("storeBlobEnd", number(oid), ZERO, b"blob", 2)
    client.call("vote", 2)
    tid = client.call("tpc_finish", 2)

    def take_push(name, value):
        if name == "receiveBlobChunk":
            sums[1] = zlib.crc32(value[2], sums[1])

    client.write(msgpack.packb((0, False, "sendBlob", (number(oid), tid))))
    answer(client, take_push)
    expect(sums[0] == sums[1], "the blob has changed")


def check(client, oids):
    for oid in oids:
        expect(client.call("loadBefore", number(oid), client.start)[0] == record(oid), f"object {oid} has changed")


class Node:
    def __init__(self, options, data):
        self.options, self.data, self.process, self.begun = options, data, None, 0

    def start(self):
        port, self.begun = self.options.port_base, time.monotonic()
        self.process = subprocess.Popen(
            [self.options.synod, "serve", "--name", "n", "--data-dir", self.data, "--log-level", "warn",
             "--listen-client-urls", f"http://127.0.0.1:{port}", "--listen-peer-urls", f"http://127.0.0.1:{port + 1}",
             "--initial-cluster", f"n=http://127.0.0.1:{port + 1}", "--listen-zeo-urls", f"zeo://127.0.0.1:{port + 2}"])
        return connect(port + 2)

    def kill(self):
        if self.process:
            self.process.kill()
            self.process.wait()

    def report(self, step):
        seconds = time.monotonic() - self.begun
        with open(f"/proc/{self.process.pid}/status", encoding="ascii") as status:
            peak = next(int(line.split()[1]) for line in status if line.startswith("VmHWM")) // 1024
        with open(f"/proc/{self.process.pid}/stat", encoding="ascii") as stat:
            cpu = sum(map(int, stat.read().split()[13:15])) / os.sysconf("SC_CLK_TCK")
        disk = int(subprocess.run(["du", "-sm", self.data], capture_output=True, check=False).stdout.split()[0])
        print(f"| {step} | {seconds:.1f} s | {cpu:.1f} s | {peak:,} MiB | {disk:,} MiB |", flush=True)
        self.begun = time.monotonic()


def measure(node, options):
    batches = max(1, int(OBJECTS * options.scale) // OBJECTS_PER_BATCH)
    objects = batches * OBJECTS_PER_BATCH
    print("| step | time | CPU since the start | peak memory | disk |\n|---|---:|---:|---:|---:|", flush=True)
    fill(node.start(), batches)
    node.report(f"write {objects:,} objects")
    node.kill()
    client = node.start()
    check(client, [objects - 1])
    node.report("start after kill -9, until the first load")
    check(client, random.choices(range(objects), k=2000))
    node.report("load 2,000 random objects")
    scale = options.scale if options.large_scale is None else options.large_scale
    count, chunks = int(LARGE_TRANSACTION_OBJECTS * scale), int(BLOB_BYTES * scale) // CHUNK_BYTES
    client.commit(1, range(objects, objects + count), ZERO, OBJECT_BYTES)
    node.report(f"commit {count:,} objects at once")
    store_and_load_blob(client, objects + count, chunks)
    node.report(f"store and load a blob of {chunks * CHUNK_BYTES >> 20:,} MiB")


def main():
    parser = harness.parser(__doc__, port_base=24830, ports=3)
    parser.add_argument("--scale", type=float, default=1, help="the part of the full size")
    parser.add_argument("--large-scale", type=float, help="the same for the large transaction and the blob")
    options = parser.parse_args()
    harness.need_ports(range(options.port_base, options.port_base + 3))
    with harness.data_folder(options.data) as data:
        node = Node(options, f"{data}/n")
        try:
            measure(node, options)
        finally:
            node.kill()


if __name__ == "__main__":
    harness.run(main)

#!/usr/bin/env python3
"""The object store on three nodes, beside MinIO, Garage and a plain copy to three files. About three minutes.

Requests are signed, and every put has a new key and new content. The stores take turns in each round.
conda-forge has the peers: micromamba create -p DIR -c conda-forge minio-server garage
Needs Linux, and 5 GiB of free disk.
"""
# mypy: allow-untyped-calls
import contextlib
import functools
import itertools
import mmap
import os
import re
import selectors
import socket
import statistics
import time
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor

import harness
import s3_stores
from s3_stores import BUCKET, NODES, Store
from warm_up import until_compiled

MIB = 1 << 20
CONNECTIONS = 48
LARGE_OBJECTS = 12
RANDOM_BYTES = 16
CONTENT_LENGTH = re.compile(rb"(?i)\r\ncontent-length: *(\d+)")

Rounds = dict[str, list[tuple[float, float]]]

numbers = itertools.count()


def small(store: Store, method: str, size: int, seconds: float, count_max: int = 1 << 60) -> int:
    """Returns the number of requests. Gets read the objects of prepare()."""
    selector, filler, sent = selectors.DefaultSelector(), os.urandom(size - RANDOM_BYTES), 0
    end = time.monotonic() + seconds

    def send(connection: socket.socket, port: int) -> None:
        nonlocal sent
        is_put = method == "PUT"
        target = f"{BUCKET}/{next(numbers):09}" if is_put else f"{BUCKET}/read-{sent % CONNECTIONS}"
        body = os.urandom(RANDOM_BYTES) + filler if is_put else b""
        lines = "".join(f"{name}: {value}\r\n" for name, value in store.headers(port, method, target).items())
        connection.sendall(f"{method} {target} HTTP/1.1\r\n{lines}content-length: {len(body)}\r\n\r\n".encode() + body)
        sent += 1

    for port in itertools.islice(itertools.cycle(store.ports), min(CONNECTIONS, count_max)):
        connection = socket.create_connection(("127.0.0.1", port))
        selector.register(connection, selectors.EVENT_READ, (connection, port, bytearray()))
        send(connection, port)
    while selector.get_map():
        for ready, _ in selector.select(120) or harness.fail(f"{store.name} does not answer"):
            connection, port, received = ready.data
            received += connection.recv(65536) or harness.fail(f"{store.name} has closed a connection")
            head, separator, body = received.partition(b"\r\n\r\n")
            if separator and len(body) == (int(length[1]) if (length := CONTENT_LENGTH.search(head)) else 0):
                if not head.startswith(b"HTTP/1.1 200") or len(body) != (size if method == "GET" else 0):
                    harness.fail(f"{store.name} answers {bytes(received[:1000])!r}")
                received.clear()
                if time.monotonic() < end and sent < count_max:
                    send(connection, port)
                else:
                    selector.unregister(connection)
                    connection.close()
    return sent


def prepare(store: Store) -> None:
    for number in range(CONNECTIONS):
        store.request(number, "PUT", f"{BUCKET}/read-{number}", os.urandom(4096))


def three_at_once(work: Callable[[int], object]) -> int:
    with ThreadPoolExecutor(len(NODES)) as pool:
        return len(list(pool.map(work, range(LARGE_OBJECTS))))


def large(store: Store, method: str, contents: list[bytes], turn: int) -> int:
    """A get uses another node than the put."""
    return three_at_once(lambda n: store.request(
        n + (method == "GET"), method, f"{BUCKET}/large-{turn}-{n}", contents[n] if method == "PUT" else b""))


def plain_copy(root: str, contents: list[bytes], flags: int) -> float:
    """Objects per second that reach three synced files, without a network and without a checksum."""
    def write(number: int) -> None:
        for node in NODES:
            file = os.open(f"{root}/plain-{node}-{number}", os.O_WRONLY | os.O_CREAT | flags)
            os.write(file, aligned[number])
            os.fsync(file)
            os.close(file)

    aligned = [mmap.mmap(-1, len(content)) for content in contents]
    for memory, content in zip(aligned, contents):
        memory.write(content)
    start = time.monotonic()
    rate = three_at_once(write) / (time.monotonic() - start)
    for node, number in itertools.product(NODES, range(LARGE_OBJECTS)):
        os.remove(f"{root}/plain-{node}-{number}")
    return rate


def measure(store: Store, load: Callable[[], int]) -> tuple[float, float]:
    """Requests per second, and milliseconds of processor time for each. The time includes the late third copy."""
    start, before = time.monotonic(), store.processor_seconds()
    count = load()
    rate = count / (time.monotonic() - start)
    time.sleep(0.5)
    return rate, 1000 * (store.processor_seconds() - before) / count


def report(title: str, rounds: Rounds) -> None:
    medians = {name: [statistics.median(each) for each in zip(*results)] for name, results in rounds.items()}
    peers = [rate for name, (rate, _) in medians.items() if name != "Synod"]
    print(f"{title}: " + ", ".join(f"{name} {rate:.1f}/s ({ms:.2f} ms)" for name, (rate, ms) in medians.items())
          + (f"; ratio to the faster peer {medians['Synod'][0] / max(peers):.2f}" if peers else ""), flush=True)


def main() -> None:
    parser = harness.parser(__doc__, port_base=19100, ports=27)
    parser.add_argument("--before", type=harness.executable, metavar="PATH", help="measure this earlier Synod too")
    parser.add_argument("--minio", type=harness.executable, metavar="PATH", help="measure this MinIO too")
    parser.add_argument("--garage", type=harness.executable, metavar="PATH", help="measure this Garage too")
    parser.add_argument("--seconds", type=float, default=3,
                        help="of each load with small objects (default: %(default)s)")
    parser.add_argument("--megabytes", type=harness.positive, default=16,
                        help="of a large object (default: %(default)s)")
    options = parser.parse_args()
    base = options.port_base
    harness.need_ports(range(base, base + 27))
    s3_stores.enter_namespace()
    with harness.data_folder(options.data) as root, contextlib.ExitStack() as stack:
        stores = [stack.enter_context(s3_stores.synod(options.synod, root, base))]
        if options.before:
            stores.append(stack.enter_context(s3_stores.synod(options.before, f"{root}/before", base + 18)))
            stores[-1].name = "Synod before"
        if options.minio:
            stores.append(stack.enter_context(s3_stores.minio(options.minio, root, base + 9)))
        if options.garage:
            stores.append(stack.enter_context(s3_stores.garage(options.garage, root, base + 12)))
        print("Medians of three rounds: requests per second (processor time of the nodes for each request)")
        for store in stores:
            prepare(store)
        for method, size in ("PUT", 4096), ("GET", 4096), ("PUT", 65536):
            for store in stores[:2 if options.before else 1]:
                until_compiled([node.pid for node in store.nodes], functools.partial(small, store, method, size, 1))
            rounds: Rounds = {store.name: [] for store in stores}
            for _, store in itertools.product(range(3), stores):
                load = functools.partial(small, store, method, size, options.seconds)
                rounds[store.name].append(measure(store, load))
            report(f"{method} of {size >> 10} KiB", rounds)
        results: dict[str, Rounds] = {method: {store.name: [] for store in stores} for method in ("PUT", "GET")}
        plain = []
        for turn in range(3):
            contents = [os.urandom(options.megabytes * MIB) for _ in range(LARGE_OBJECTS)]
            plain.append([plain_copy(root, contents, flags) for flags in (0, os.O_DIRECT)])
            for store, method in itertools.product(stores, results):
                results[method][store.name].append(
                    measure(store, functools.partial(large, store, method, contents, turn)))
        for method, rounds in results.items():
            report(f"{method} of {options.megabytes} MiB", rounds)
        cached, direct = map(statistics.median, zip(*plain))
        print(f"plain copy of {options.megabytes} MiB to three files: {cached:.1f}/s, with O_DIRECT {direct:.1f}/s")


if __name__ == "__main__":
    harness.run(main)

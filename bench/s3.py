#!/usr/bin/env python3
"""The object store through three nodes, beside a plain copy to the same three directories. About two minutes.

Authentication is off and the client sends no digests, so that it leaves the processors to the nodes.
Needs 5 GiB of free disk.
"""
import http.client
import os
import selectors
import socket
import statistics
import subprocess
import time
from concurrent.futures import ThreadPoolExecutor

import harness
from warm_up import until_compiled

MIB = 1 << 20
NODES = range(3)
CONNECTIONS = 48


def request(port, method, path, body=None):
    connection = http.client.HTTPConnection("127.0.0.1", port, timeout=60)
    connection.request(method, path, body)
    answer = connection.getresponse()
    if answer.status != 200:
        raise OSError(answer.read())
    buffer = bytearray(MIB)
    while answer.readinto(buffer):
        pass
    connection.close()


def wait_until_serving(port):
    deadline = time.monotonic() + 60
    while True:
        try:
            return request(port, "PUT", "/bench")
        except OSError:
            if time.monotonic() > deadline:
                raise
            time.sleep(0.1)


def small(ports, method, size, seconds):
    """Requests per second. Every put has a new key and a new content; gets read the first keys."""
    selector, filler, sent = selectors.DefaultSelector(), os.urandom(size - 16), 0

    def send(connection):
        nonlocal sent
        body, key = (os.urandom(16) + filler, f"{start}-{sent}") if method == "PUT" else (b"", sent % CONNECTIONS)
        connection.sendall(f"{method} /bench/{key} HTTP/1.1\r\nHost: s3\r\nContent-Length: {len(body)}\r\n\r\n".encode() + body)
        sent += 1

    for key in range(CONNECTIONS):
        request(ports[0], "PUT", f"/bench/{key}", bytes(size))
    start = time.monotonic()
    for number in range(CONNECTIONS):
        connection = socket.create_connection(("127.0.0.1", ports[number % len(ports)]))
        selector.register(connection, selectors.EVENT_READ, bytearray())
        send(connection)
    while selector.get_map():
        assert time.monotonic() < start + seconds + 60, "a node does not answer"
        for ready, _ in selector.select(1):
            ready.data.extend(ready.fileobj.recv(65536))
            head, end, body = ready.data.partition(b"\r\n\r\n")
            assert not end or head.startswith(b"HTTP/1.1 200"), ready.data
            if end and len(body) == (size if method == "GET" else 0):
                ready.data.clear()
                if time.monotonic() < start + seconds:
                    send(ready.fileobj)
                else:
                    selector.unregister(ready.fileobj).fileobj.close()
    return sent / (time.monotonic() - start)


def large(ports, root, megabytes, turn):
    """MiB per second of three objects at once: plain copy to every directory, put, get."""
    contents = [os.urandom(megabytes * MIB) for _ in NODES]

    def copy(node):
        with open(f"{root}/n{node}/plain-{turn}", "wb", buffering=0) as file:
            file.writelines(contents)
            os.fsync(file.fileno())

    def rate(work):
        start = time.monotonic()
        with ThreadPoolExecutor(len(NODES)) as pool:
            list(pool.map(work, NODES))
        return len(NODES) * megabytes / (time.monotonic() - start)

    return (rate(copy), rate(lambda n: request(ports[n], "PUT", f"/bench/large-{n}", contents[n])),
            rate(lambda n: request(ports[n - 1], "GET", f"/bench/large-{n}")))


def main():
    parser = harness.parser(__doc__, port_base=19100, ports=9)
    parser.add_argument("--seconds", type=float, default=3,
                        help="of each load with small objects (default: %(default)s)")
    parser.add_argument("--megabytes", type=harness.positive, default=64,
                        help="of a large object (default: %(default)s)")
    options = parser.parse_args()
    harness.need_ports(range(options.port_base, options.port_base + 9))
    ports = [options.port_base + n for n in NODES]
    url = lambda offset: f"http://127.0.0.1:{options.port_base + offset}"
    with harness.data_folder(options.data) as root:
        nodes = [subprocess.Popen([
            options.synod, "serve", "--name", f"n{n}", "--data-dir", f"{root}/n{n}", "--log-level", "error",
            "--listen-s3-urls", url(n), "--listen-client-urls", url(3 + n), "--listen-peer-urls", url(6 + n),
            "--initial-cluster", ",".join(f"n{m}={url(6 + m)}" for m in NODES)]) for n in NODES]
        try:
            for port in ports:
                wait_until_serving(port)
            print(f"PUT of 4096 bytes, new processes: {small(ports, 'PUT', 4096, options.seconds):.0f}/s", flush=True)
            for method, size in ("PUT", 4096), ("GET", 4096), ("PUT", 16384):
                until_compiled([node.pid for node in nodes], lambda: small(ports, method, size, 2))
                rates = sorted(round(small(ports, method, size, options.seconds)) for _ in range(3))
                print(f"{method} of {size} bytes: {rates[1]}/s ({rates[0]} to {rates[2]})", flush=True)
            plain, put, get = map(statistics.median, zip(*(large(ports, root, options.megabytes, t) for t in range(3))))
            print(f"large objects: plain copy {plain:.0f} MiB/s, put {put:.0f} MiB/s (ratio {put / plain:.2f}), "
                  f"get from the page cache {get:.0f} MiB/s")
        finally:
            for node in nodes:
                node.kill()
                node.wait()


if __name__ == "__main__":
    harness.run(main)

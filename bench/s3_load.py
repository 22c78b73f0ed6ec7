"""Many requests for small objects, for the scripts that fill an object store."""
# mypy: allow-untyped-calls
import itertools
import os
import re
import selectors
import socket
import time

import harness
from s3_stores import BUCKET, Store

CONNECTIONS = 48
RANDOM_BYTES = 16
CONTENT_LENGTH = re.compile(rb"(?i)\r\ncontent-length: *(\d+)")

numbers = itertools.count()


def small(store: Store, method: str, size: int, seconds: float, count_max: int = 1 << 60) -> int:
    """Returns the number of requests. Gets read one object for each connection: read-0, read-1 and so on."""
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

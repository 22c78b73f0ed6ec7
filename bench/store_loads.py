"""Loads of ZooKeeper, ZODB and S3 clients for bench/two_builds.py. Each returns the seconds of each request."""
# mypy: allow-untyped-calls
import asyncio
import contextlib
import functools
import http.client
import itertools
import os
import time
from collections.abc import Callable, Iterator
from concurrent.futures import ThreadPoolExecutor
from typing import Any

import zookeeper

CLIENTS = 8
TREE_NODES = 1000
TREE_REQUESTS_IN_FLIGHT = 64
S3_OBJECT_BYTES = 4096

# It takes the port and the number of requests.
Load = Callable[[int, int], list[float]]

# A client prepares itself until its first yield, and then yields after each request.
Client = Callable[[int], Iterator[None]]

numbers = itertools.count(1)


def in_threads(client: Client, port: int, requests: int) -> list[float]:
    def run(_: int) -> list[float]:
        times = [time.monotonic() for _ in itertools.islice(client(port), 1 + requests // CLIENTS)]
        return [end - start for start, end in itertools.pairwise(times)]

    with ThreadPoolExecutor(CLIENTS) as pool:
        return list(itertools.chain.from_iterable(pool.map(run, range(CLIENTS))))


def tree(request: zookeeper.Request, port: int, requests: int) -> list[float]:
    seconds: list[float] = []

    async def run() -> None:
        session = zookeeper.Session([port], 0)
        await session.connect()
        keys = itertools.islice(itertools.cycle(range(TREE_NODES)), requests)
        await session.pipeline(request, keys, TREE_REQUESTS_IN_FLIGHT, seconds)
        session.writer.close()

    asyncio.run(run())
    return seconds


def fill_tree(port: int) -> None:
    tree(lambda key: zookeeper.create(f"/{key}"), port, TREE_NODES)


def zodb_writer(port: int) -> Iterator[None]:
    import objects  # Only this load needs msgpack.
    client: Any = objects.connect(port)
    oid = next(numbers)
    seen = objects.ZERO
    with client.socket:
        for transaction in itertools.count():
            yield
            seen = client.commit(transaction, [oid], seen)


def s3_connection(port: int) -> contextlib.closing[http.client.HTTPConnection]:
    return contextlib.closing(http.client.HTTPConnection("127.0.0.1", port, timeout=60))


def s3_request(connection: http.client.HTTPConnection, method: str, target: str, body: bytes = b"") -> None:
    connection.request(method, target, body)
    answer = connection.getresponse()
    content = answer.read()
    if answer.status != 200:
        raise OSError(f"{method} {target}: {answer.status} {content!r}")


def fill_bucket(port: int) -> None:
    with s3_connection(port) as connection:
        s3_request(connection, "PUT", "/bench")
        s3_request(connection, "PUT", "/bench/read", os.urandom(S3_OBJECT_BYTES))


def s3_writer(port: int) -> Iterator[None]:
    with s3_connection(port) as connection:
        while True:
            yield
            s3_request(connection, "PUT", f"/bench/{next(numbers)}", os.urandom(S3_OBJECT_BYTES))


def s3_reader(port: int) -> Iterator[None]:
    with s3_connection(port) as connection:
        while True:
            yield
            s3_request(connection, "GET", "/bench/read")


tree_writes = functools.partial(tree, zookeeper.write)
tree_reads = functools.partial(tree, zookeeper.read)
zodb_commits = functools.partial(in_threads, zodb_writer)
s3_puts = functools.partial(in_threads, s3_writer)
s3_gets = functools.partial(in_threads, s3_reader)

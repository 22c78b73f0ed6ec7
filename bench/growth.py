#!/usr/bin/env python3
"""Counts the bytes between the members for work that should not grow with the store, at a size and at ten times it.

The counts include the heartbeats of that time. See bench/README.md.
"""

import concurrent.futures
import http.client
import re
import socket
import subprocess
import time
from collections.abc import Callable
from typing import Any

import faults as untyped_faults
import harness as untyped_harness

# These modules have no annotations.
faults: Any = untyped_faults
harness: Any = untyped_harness

REDIS_OFFSET = 40
S3_OFFSET = 50
CLIENTS = 4
ATTEMPTS = 5
PIPELINE = 250
KEY_BYTES = 12
VALUE = "v" * 38
OBJECT_BYTES = 5000  # A shorter object would have no chunk.
REPETITIONS = 100
SECONDS_MAX = 120
QUIET_BYTES_PER_SECOND = 50_000


def request(port: int, method: str, path: str, body: bytes = b"") -> str:
    connection = http.client.HTTPConnection("127.0.0.1", port, timeout=SECONDS_MAX)
    try:
        connection.request(method, path, body)
        response = connection.getresponse()
        text = response.read().decode()
        if response.status != 200:
            raise OSError(f"{method} {path}: {response.status} {text}")
        return text
    finally:
        connection.close()


def redis(node: Any, commands: list[str], expected: str) -> None:
    """Repeats the commands after an error, because a busy machine can make one time out."""
    for _ in range(ATTEMPTS):
        with socket.create_connection(("127.0.0.1", node.client + REDIS_OFFSET), SECONDS_MAX) as connection:
            connection.sendall("".join(f"{command}\r\n" for command in commands).encode())
            with connection.makefile() as answers:
                wrong = {answers.readline().strip() for _ in commands} - {expected}
        if not wrong:
            return
        if not all(answer.startswith("-") for answer in wrong):
            break
    harness.fail(f"{commands[0]}: {', '.join(wrong)} instead of {expected}")


def wait_ready(node: Any) -> None:
    deadline = time.monotonic() + SECONDS_MAX
    while True:
        try:
            request(node.client, "GET", "/readyz")
            return
        except OSError:
            node.keep_waiting(deadline)
            time.sleep(0.1)


def sent_bytes(cluster: Any) -> dict[int, float]:
    """The count of each process."""
    pattern = re.compile(r"^synod_peer_sent_bytes_total\{.*\} (\S+)", re.MULTILINE)
    return {node.process.pid: sum(map(float, pattern.findall(request(node.client, "GET", "/metrics"))))
            for node in cluster.nodes}


def traffic(cluster: Any, action: Callable[[], object]) -> float:
    before = sent_bytes(cluster)
    action()
    return sum(count - before.get(process, 0) for process, count in sent_bytes(cluster).items())


def settle(cluster: Any) -> None:
    for _ in range(SECONDS_MAX):
        if traffic(cluster, lambda: time.sleep(1)) < QUIET_BYTES_PER_SECOND:
            return
    harness.fail("the cluster does not become idle")


def restart(cluster: Any) -> None:
    node = cluster.nodes[-1]
    node.process.terminate()
    node.process.wait()
    node.start(cluster.text)
    wait_ready(node)
    settle(cluster)


def join(cluster: Any, node: Any) -> None:
    first = cluster.nodes[0]
    subprocess.run(
        [first.program[0], "member", "add", node.name, node.url(node.peer), "--endpoints", first.url(first.client)],
        check=True, capture_output=True, text=True)
    cluster.nodes.append(node)
    node.start(f"{cluster.text},{node.name}={node.url(node.peer)}", "existing")
    wait_ready(node)
    settle(cluster)


def measure_keys(cluster: Any, added: range) -> dict[str, float]:
    node = cluster.nodes[0]

    def fill(first: int) -> None:
        redis(node, [f"SET key:{number:08} {VALUE} EX 3600" for number in added[first:first + PIPELINE]], "+OK")

    def count() -> None:
        redis(node, ["DBSIZE"] * REPETITIONS, f":{added.stop}")

    with concurrent.futures.ThreadPoolExecutor(CLIENTS) as pool:
        list(pool.map(fill, range(0, len(added), PIPELINE)))
    settle(cluster)
    began = time.monotonic()
    count()
    return {
        "`DBSIZE`, microseconds": (time.monotonic() - began) * 1e6 / REPETITIONS,
        "`DBSIZE`, bytes": traffic(cluster, count) / REPETITIONS,
        "restart with keys that expire, bytes": traffic(cluster, lambda: restart(cluster)),
    }


def measure_objects(cluster: Any, added: range) -> dict[str, float]:
    port = cluster.nodes[0].client + S3_OFFSET

    def put(number: int) -> None:
        request(port, "PUT", f"/bucket/{number}", number.to_bytes(OBJECT_BYTES, "little"))

    def list_uploads() -> None:
        for _ in range(REPETITIONS):
            request(port, "GET", "/bucket?uploads")

    if added.start == 0:
        request(port, "PUT", "/bucket")
    with concurrent.futures.ThreadPoolExecutor(CLIENTS) as pool:
        list(pool.map(put, added))
    settle(cluster)
    return {
        "list of open uploads, bytes": traffic(cluster, list_uploads) / REPETITIONS,
        "restart with objects, bytes": traffic(cluster, lambda: restart(cluster)),
    }


def compare(cluster: Any, measure: Callable[[Any, range], dict[str, float]], size: int) -> None:
    cluster.start()
    for node in cluster.nodes:
        wait_ready(node)
    small = measure(cluster, range(size))
    large = measure(cluster, range(size, 10 * size))
    for what, cost in small.items():
        print(f"| {what} | {size:,} | {cost:,.0f} | {large[what]:,.0f} | {large[what] / cost:.1f} |", flush=True)


def listen(nodes: list[Any], api: str, scheme: str, offset: int) -> None:
    harness.need_ports(port for node in nodes for port in (node.client, node.peer, node.client + offset))
    for node in nodes:
        node.program = [*node.program, f"--listen-{api}-urls", f"{scheme}://127.0.0.1:{node.client + offset}"]


def main() -> None:
    parser = harness.parser(__doc__, port_base=26900, ports=53)
    parser.add_argument("--keys", type=harness.positive, default=30_000, metavar="N",
                        help="the smaller number of Redis keys (default: %(default)s)")
    parser.add_argument("--objects", type=harness.positive, default=500, metavar="N",
                        help="the smaller number of S3 objects (default: %(default)s)")
    arguments = parser.parse_args()
    program = [arguments.synod, "serve"]
    print("| what | size | at that size | at ten times | ratio |\n|---|---:|---:|---:|---:|", flush=True)
    with harness.data_folder(arguments.data) as data:
        objects = faults.Cluster("objects", arguments.port_base, data, program)
        keys = faults.Cluster("keys", arguments.port_base, data, program)
        fourth = faults.Node("keys", faults.NODES, arguments.port_base, data, program)
        listen(objects.nodes, "s3", "http", S3_OFFSET)
        listen([*keys.nodes, fourth], "redis", "redis", REDIS_OFFSET)
        try:
            compare(objects, measure_objects, arguments.objects)
            objects.end()
            compare(keys, measure_keys, arguments.keys)
            moved = traffic(keys, lambda: join(keys, fourth))
            redis(fourth, ["DBSIZE"], f":{10 * arguments.keys}")
        finally:
            objects.end()
            keys.end()
    stored = 10 * arguments.keys * (KEY_BYTES + len(VALUE))
    print(f"\nA fourth voter: {moved:,.0f} bytes for {stored:,} bytes of keys and values, {moved / stored:.1f} times.")


if __name__ == "__main__":
    harness.run(main)

#!/usr/bin/env python3
"""Measures what one command on a long Redis collection costs three nodes, and divides it by the cost of a SET.

The costs are the bytes between the nodes, and the processor time of all three. One client sends one command at a time
to the first node. Then three clients, one for each node, use the same key. It needs Linux. See bench/README.md.
"""

import ctypes
import socket
import time
import urllib.request
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from typing import Any

import harness
import registers

VALUE = "v" * 32
FILLED_AT_ONCE = 500
SCRIPT = "redis.call('hincrby', KEYS[1], 'count', 1) return redis.call('hset', KEYS[1], ARGV[1], ARGV[2])"

Words = list[str]


def member(number: int) -> str:
    return f"member:{number:08}"


ELEMENTS: dict[str, Callable[[int], Words]] = {
    "HSET": lambda n: [member(n), VALUE],
    "SADD": lambda n: [member(n)],
    "ZADD": lambda n: [str(n * 7919 % 10007), member(n)],
    "LPUSH": lambda n: [member(n) + VALUE],
}


def add(command: str, number: int) -> Words:
    """Each collection has the name of the command that fills it."""
    return [command, command, *ELEMENTS[command](number)]


# The commands of one request. They get the number of a new member; half of it is that of an old one.
LOADS: dict[str, Callable[[int], list[Words]]] = {
    "SET": lambda n: [["SET", "string", member(n) + VALUE]],
    "HSET": lambda n: [add("HSET", n)],
    "SADD": lambda n: [add("SADD", n)],
    "ZADD": lambda n: [add("ZADD", n)],
    "LPUSH": lambda n: [add("LPUSH", n)],
    "HGET": lambda n: [["HGET", "HSET", member(n // 2)]],
    "SISMEMBER": lambda n: [["SISMEMBER", "SADD", member(n // 2)]],
    "ZSCORE": lambda n: [["ZSCORE", "ZADD", member(n // 2)]],
    "HSET, HGET in turns": lambda n: [add("HSET", n) if n % 2 else ["HGET", "HSET", member(n // 2)]],
    "script: HINCRBY, HSET": lambda n: [["EVAL", SCRIPT, "1", "HSET", member(n), VALUE]],
    "MULTI: LPUSH, RPOP": lambda n: [["MULTI"], add("LPUSH", n), ["RPOP", "LPUSH"], ["EXEC"]],
    "MULTI: two SETs": lambda n: [["MULTI"], ["SET", "a", member(n)], ["SET", "b", member(n)], ["EXEC"]],
    "MULTI: HSET, SADD": lambda n: [["MULTI"], add("HSET", n), add("SADD", n), ["EXEC"]],
}


class Client:
    def __init__(self, port: int) -> None:
        self.connection = socket.create_connection(("127.0.0.1", port), timeout=60)
        self.answers = self.connection.makefile("rb")

    def call(self, commands: list[Words]) -> None:
        self.connection.sendall("".join(
            f"*{len(words)}\r\n" + "".join(f"${len(word)}\r\n{word}\r\n" for word in words)
            for words in commands).encode())
        for _ in commands:
            self.skip_answer()

    def skip_answer(self) -> None:
        line = self.answers.readline()
        if not line or line.startswith(b"-"):
            raise SystemExit(f"a command has failed: {line!r}")
        if line.startswith(b"$") and int(line[1:]) >= 0:
            self.answers.read(int(line[1:]) + 2)
        if line.startswith(b"*"):
            for _ in range(int(line[1:])):
                self.skip_answer()


def fill(client: Client, command: str, members: int) -> None:
    client.call([["DEL", command]])
    for first in range(0, members, FILLED_AT_ONCE):
        numbers = range(first, min(members, first + FILLED_AT_ONCE))
        client.call([[command, command, *(word for number in numbers for word in ELEMENTS[command](number))]])


def sent_bytes(node: Any) -> float:
    with urllib.request.urlopen(f"{node.url(node.client)}/metrics", timeout=60) as page:
        return sum(float(line.split()[-1]) for line in page if line.startswith(b"synod_peer_sent_bytes_total"))


def processor_seconds(node: Any) -> float:
    clock = ctypes.c_int()
    if ctypes.CDLL(None).clock_getcpuclockid(node.process.pid, ctypes.byref(clock)) != 0:
        raise SystemExit(f"{node.name} has ended")
    return time.clock_gettime(clock.value)


def measure(nodes: list[Any], clients: list[Client], name: str, members: int, count: int) -> tuple[float, float]:
    """The bytes and the microseconds of one request."""
    requests = [LOADS[name](members + number) for number in range(count + len(clients))]
    for key in ELEMENTS:
        if any(key in words[1:] for words in requests[0]):
            fill(clients[0], key, members)

    # A node forwards its changes of a key only after its first one. Until then, the nodes would outbid each other.
    for client in clients:
        client.call(requests.pop())

    def run(place: int) -> None:
        for request in requests[place::len(clients)]:
            clients[place].call(request)

    sent = sum(map(sent_bytes, nodes))
    seconds = sum(map(processor_seconds, nodes))
    with ThreadPoolExecutor(len(clients)) as pool:
        list(pool.map(run, range(len(clients))))
    seconds = sum(map(processor_seconds, nodes)) - seconds
    return (sum(map(sent_bytes, nodes)) - sent) / count, seconds * 1e6 / count


def report(nodes: list[Any], members: int, count: int) -> None:
    clients = [Client(node.redis) for node in nodes]
    measure(nodes, clients, "SET", members, count)  # The first requests wait for the registers, and are not shown.
    print("| request | clients | bytes | divided by SET | processor µs | divided by SET |\n|---|---|---|---|---|---|")
    for used in clients[:1], clients:
        costs = {}
        for name in LOADS:
            sent, spent = costs[name] = measure(nodes, used, name, members, count)
            set_bytes, set_time = costs["SET"]
            print(f"| {name} | {len(used)} | {sent:.0f} | {sent / set_bytes:.1f} | {spent:.0f} "
                  f"| {spent / set_time:.1f} |", flush=True)


def main() -> None:
    parser = harness.parser(__doc__, 27400, 43)
    parser.add_argument("--members", type=harness.positive, default=10_000, metavar="N",
                        help="the members of each collection (default: %(default)s)")
    parser.add_argument("--requests", type=harness.positive, default=1000, metavar="N",
                        help="the requests for each row (default: %(default)s)")
    options = parser.parse_args()
    with harness.data_folder(options.data) as data:
        cluster = registers.SynodCluster(options.port_base, data, options.synod)
        try:
            cluster.start()
            report(cluster.nodes, options.members, options.requests)
        finally:
            cluster.end()


if __name__ == "__main__":
    harness.run(main)

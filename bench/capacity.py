#!/usr/bin/env python3
"""The object store with three copies, while it grows from three members to nine, beside Garage. About eight minutes.

Clients never repeat a request, and avoid only the member that leaves or is killed.
Garage enforces no limit and moves content late, so its capacity and its moves are those that it computes itself.
conda-forge has the peer: micromamba create -p DIR -c conda-forge garage
Needs Linux, and 6 GiB of free disk.
"""
# mypy: allow-untyped-calls
import abc
import contextlib
import functools
import http.client
import itertools
import json
import os
import pathlib
import re
import secrets
import subprocess
import sys
import threading
import time
import urllib.request
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor

import harness
import s3_load
import s3_stores
from s3_stores import BUCKET, Store, output_of, until_done

SHORT_BYTES = 64 << 10
LONG_BYTES = 260 << 10  # Both stores keep such content in a file of its own.
PORTS = 16
SETTLE_SECONDS_MAX = 300
MEGABYTES_MIN = 160  # Smaller members are full before the last one has joined.
BEGAN = time.monotonic()


class Cluster(abc.ABC):
    """Members are numbered from 0, and store.nodes has their processes in that order."""

    def __init__(self, store: Store, root: str, base: int, member_bytes: int) -> None:
        self.store, self.root, self.base, self.member_bytes = store, root, base, member_bytes
        self.stored_bytes = 0
        self.names = itertools.count()

    @abc.abstractmethod
    def grow(self, members: int) -> float | None:
        """Returns the part of all copies that the store says it moves."""

    @abc.abstractmethod
    def drain(self, member: int) -> None: ...

    @abc.abstractmethod
    def settle(self) -> None: ...

    @abc.abstractmethod
    def usable_bytes(self) -> int: ...

    @abc.abstractmethod
    def disk_bytes(self) -> list[int]: ...

    def start(self, command: list[str]) -> None:
        self.store.ports.append(self.base + len(self.store.nodes))
        self.store.commands.append(command)
        self.store.nodes.append(self.run(command))

    def run(self, command: list[str]) -> subprocess.Popen[bytes]:
        return subprocess.Popen(command, env=os.environ | self.store.environment, stdout=subprocess.DEVNULL,
                                stderr=subprocess.DEVNULL)

    def put(self, member: int) -> tuple[str, bytes]:
        target, content = f"{BUCKET}/long-{next(self.names)}", os.urandom(LONG_BYTES)
        self.store.request(member, "PUT", target, content)
        self.stored_bytes += LONG_BYTES
        return target, content


class Synod(Cluster):
    def __init__(self, program: str, root: str, base: int, member_bytes: int) -> None:
        super().__init__(Store("Synod", [], [], key="any", secret="any"), root, base, member_bytes)
        self.program = program

    def url(self, kind: int, member: int) -> str:
        return f"http://127.0.0.1:{self.base + kind * PORTS + member}"

    def member(self, *words: str) -> str:
        return output_of(self.program, "member", *words, "--endpoints", self.url(1, 0))

    def add(self, n: int) -> None:
        """An attempt that has timed out can have added the member."""
        if self.url(2, n) not in self.member("list"):
            self.member("add", f"n{n}", self.url(2, n), "--learner")

    def grow(self, members: int) -> None:
        for n in range(len(self.store.nodes), members):
            if n >= 3:
                until_done(functools.partial(self.add, n))
            self.start([self.program, "serve", "--name", f"n{n}", "--data-dir", f"{self.root}/synod{n}",
                        "--listen-s3-urls", self.url(0, n), "--listen-client-urls", self.url(1, n),
                        "--listen-peer-urls", self.url(2, n), "--s3-copies", "3",
                        "--s3-capacity", str(self.member_bytes),
                        "--initial-cluster-state", "new" if n < 3 else "existing",
                        "--initial-cluster", ",".join(f"n{m}={self.url(2, m)}" for m in range(max(3, n + 1)))])
        if members == 3:
            until_done(lambda: self.store.request(0, "PUT", BUCKET))

    def drain(self, member: int) -> None:
        self.member("remove", f"n{member}")

    def settled_shares(self) -> list[int]:
        with urllib.request.urlopen(f"{self.url(1, 0)}/state") as page:
            shares = json.load(page).get("content", {}).get("shares", [])
        settled = [share["usedBytes"] for share in shares if share["state"] in ("complete", "full") and share["share"]]
        if len(settled) < len(self.store.ports):
            raise OSError(f"the content does not settle: {shares}")
        return settled

    def settle(self) -> None:
        until_done(self.settled_shares)

    def usable_bytes(self) -> int:
        def fill(member: int) -> None:
            try:
                while True:
                    self.put(member)
            except OSError as refusal:
                if "InsufficientStorage" not in str(refusal):
                    raise

        with ThreadPoolExecutor(len(self.store.ports)) as pool:
            list(pool.map(fill, range(len(self.store.ports))))
        return self.stored_bytes

    def disk_bytes(self) -> list[int]:
        time.sleep(8)  # Packs are written again some seconds after a deletion.
        return [bytes_below(f"{self.root}/synod{n}/chunks") for n in range(len(self.store.ports))]


class Garage(Cluster):
    def __init__(self, program: str, root: str, base: int, member_bytes: int) -> None:
        super().__init__(Store("Garage", [], [], {"RUST_LOG": "error"}, f"GK{secrets.token_hex(12)}",
                               secrets.token_hex(32)), root, base, member_bytes)
        self.program, self.secret, self.version = program, secrets.token_hex(32), itertools.count(1)
        self.ids: list[str] = []
        self.plan = ""

    def tool(self, *words: str, member: int = 0) -> str:
        return until_done(functools.partial(output_of, self.program, "-c", f"{self.root}/garage{member}.toml", *words))

    def grow(self, members: int) -> float | None:
        """One zone and one assignment, because every node solves a flow problem for each change that it hears of."""
        first = len(self.store.nodes)
        for n in range(first, members):
            config = s3_stores.configure_garage(self.root, n, self.base + n, self.base + PORTS + n, self.secret)
            self.start([self.program, "-c", config, "server"])
            node = self.tool("node", "id", "-q", member=n).strip()
            if n > 0:
                self.tool("node", "connect", node)
            self.ids.append(node.partition("@")[0])
        self.tool("layout", "assign", "-z", "zone", "-c", str(self.member_bytes), *self.ids[first:])
        self.plan = self.tool("layout", "apply", "--version", str(next(self.version)))
        moved = re.search(r"total of (\d+) new copies", self.plan)
        if members == 3:
            self.tool("key", "import", "--yes", self.store.key, self.store.secret)
            self.tool("bucket", "create", BUCKET[1:])
            self.tool("bucket", "allow", "--read", "--write", BUCKET[1:], "--key", self.store.key)
        return int(moved[1]) / (3 * 256) if moved else None

    def drain(self, member: int) -> None:
        self.tool("layout", "remove", self.ids[member])
        self.plan = self.tool("layout", "apply", "--version", str(next(self.version)))
        self.settle()

    def settle(self) -> None:
        """Until the metadata has moved, Garage writes to the old owners and the new ones."""
        deadline = time.monotonic() + SETTLE_SECONDS_MAX
        while "stable state" not in (history := self.tool("layout", "history")):
            if time.monotonic() > deadline:
                harness.fail(f"Garage does not settle: {history}")
            time.sleep(1)
        for member in range(len(self.store.ports)):
            until_done(functools.partial(self.store.request, member, "PUT", f"{BUCKET}/ready"))

    def usable_bytes(self) -> int:
        if self.stored_bytes < self.member_bytes:
            self.fill()  # The next members then have content to fetch.
        found = re.search(r"Effective capacity.*?([\d.]+) (\w)(i?)B", self.plan)
        assert found
        return int(float(found[1]) * (1024 if found[3] else 1000) ** (" KMG".index(found[2])))

    def fill(self) -> None:
        with ThreadPoolExecutor(len(self.store.ports)) as pool:
            list(pool.map(self.put, range(self.member_bytes // 2 // LONG_BYTES)))

    def disk_bytes(self) -> list[int]:
        """Only new content counts, because old members keep what they have given away for ten minutes."""
        folders = [f"{self.root}/garage{n}/data" for n in range(len(self.store.ports))]
        before = [bytes_below(folder) for folder in folders]
        self.fill()
        self.fill()
        return [bytes_below(folder) - old for folder, old in zip(folders, before)]


def progress(step: str) -> None:
    print(f"    {time.monotonic() - BEGAN:4.0f} s: {step}", file=sys.stderr, flush=True)


def bytes_below(folder: str) -> int:
    return sum(path.stat().st_size for path in pathlib.Path(folder).rglob("*") if path.is_file())


def bytes_on_loopback() -> int:
    return int(pathlib.Path("/proc/net/dev").read_text().partition("lo:")[2].split()[0])


def processor_times(cluster: Cluster) -> tuple[float, float]:
    """The milliseconds of all members for a put and for a get of 64 KiB, through all members in turn."""
    store, times = cluster.store, []
    puts = cluster.member_bytes // SHORT_BYTES * 3 // 10
    progress("measuring puts and gets")
    for number in range(s3_load.CONNECTIONS):
        store.request(number, "PUT", f"{BUCKET}/read-{number}", os.urandom(SHORT_BYTES))
    for method, count in ("PUT", puts), ("GET", 4 * puts):
        s3_load.small(store, method, SHORT_BYTES, 600, count // 5)
        before = store.processor_seconds()
        s3_load.small(store, method, SHORT_BYTES, 600, count)
        times.append(1000 * (store.processor_seconds() - before) / count)
    cluster.stored_bytes += (s3_load.CONNECTIONS + puts + puts // 5) * SHORT_BYTES
    return times[0], times[1]


def errors_during(cluster: Cluster, step: Callable[[], object]) -> str:
    """Eight clients put an object and read it back through the next member, 20 times a second together."""
    members, has_ended, outcomes = [0, *range(2, 9)], threading.Event(), []

    def client(member: int, reader: int) -> None:
        while not has_ended.wait(0.4):
            try:
                target, content = cluster.put(member)
                outcomes.append(cluster.store.request(reader, "GET", target) == content)
            except (OSError, http.client.HTTPException) as error:
                print(f"  {error}"[:300])
                outcomes.append(False)

    with ThreadPoolExecutor(len(members)) as pool:
        clients = pool.map(client, members, members[1:] + members[:1])
        try:
            time.sleep(1)
            step()
            time.sleep(3)
        finally:
            has_ended.set()
        list(clients)
    return f"{outcomes.count(False)} of {len(outcomes)}"


def measure(cluster: Cluster) -> dict[str, str]:
    store, rows = cluster.store, {}

    def grow(members: int) -> float | None:
        progress(f"growing to {members} members")
        moved = cluster.grow(members)
        cluster.settle()
        return moved

    def drain() -> None:
        progress("draining a member")
        store.ports.pop()  # First, because a removed node of Garage serves no request.
        cluster.drain(9)

    grow(3)
    small_times = processor_times(cluster)
    progress("filling the disks")
    small_bytes = cluster.usable_bytes()
    grow(8)
    sent = bytes_on_loopback()
    moved = grow(9) or (bytes_on_loopback() - sent) / (3 * cluster.stored_bytes)
    rows["the ninth member's join moves, divided by the least"] = f"{9 * moved:.2f}"
    for name, small, large in zip(("put", "get"), small_times, processor_times(cluster)):
        rows[f"processor time of a {name}, 3 and 9 members"] = f"{small:.2f} and {large:.2f} ms: {large / small:.2f}"
    progress("measuring the disks")
    disks = cluster.disk_bytes()
    rows["fullest disk, divided by the mean"] = f"{max(disks) * len(disks) / sum(disks):.2f}"
    rows["errors while a member joins"] = errors_during(cluster, lambda: grow(10))
    rows["errors while it is drained"] = errors_during(cluster, drain)
    progress("killing a member")
    rows["errors while one of the first three is killed"] = errors_during(cluster, store.nodes[1].kill)
    store.nodes[1].wait()
    store.nodes[1] = cluster.run(store.commands[1])
    until_done(lambda: cluster.put(1))
    cluster.settle()
    progress("filling the disks")
    large_bytes = cluster.usable_bytes()
    rows["usable capacity, 3 and 9 members"] = (
        f"{small_bytes >> 20} and {large_bytes >> 20} MiB: {large_bytes / small_bytes:.2f}")
    return rows


def main() -> None:
    parser = harness.parser(__doc__, 24000, 3 * PORTS)
    parser.add_argument("--garage", type=harness.executable, metavar="PATH", help="the executable of Garage")
    parser.add_argument("--megabytes", type=harness.positive, default=320,
                        help="the capacity of a member; the loads follow it (default: %(default)s)")
    parser.add_argument("--only-garage", action="store_true", help="leave Synod out")
    options = parser.parse_args()
    if options.megabytes < MEGABYTES_MIN:
        parser.error(f"--megabytes must be at least {MEGABYTES_MIN}")
    s3_stores.enter_namespace()
    for kind, program in (Synod, None if options.only_garage else options.synod), (Garage, options.garage):
        with harness.data_folder(options.data) as root, contextlib.ExitStack() as stack:
            if program:
                cluster = kind(program, root, options.port_base, options.megabytes << 20)
                stack.callback(cluster.store.stop)
                print(cluster.store.name, flush=True)
                for name, figure in measure(cluster).items():
                    print(f"  {name:55} {figure}", flush=True)


if __name__ == "__main__":
    harness.run(main)

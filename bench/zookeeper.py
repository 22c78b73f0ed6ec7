#!/usr/bin/env python3
"""Compares three members of Debian's ZooKeeper with three of Synod, one cluster after the other.

It measures the memory with many nodes, and the longest pause of writes after kill -9 of the leader, while many
sessions have a watch each. Both servers sync their logs. The client reconnects without a pause.
"""

import argparse
import asyncio
import contextlib
import itertools
import os
import resource
import struct
import subprocess
import time
from collections.abc import Callable, Iterator
from typing import Any

import harness as untyped_harness

harness: Any = untyped_harness

JAR = "/usr/share/java/zookeeper.jar"
PORTS = 9
CONNECTIONS = 8
TIMEOUT_MS = 30_000
PATIENCE = 300
CREATE, EXISTS, SET_DATA, PING = 1, 3, 5, 11
EVENT_XID, PING_XID = -1, -2
Request = Callable[[int], bytes]


def sized(data: bytes) -> bytes:
    return struct.pack(">i", len(data)) + data


VALUE = sized(b"v" * 256)
OPEN_ACL = struct.pack(">ii", 1, 31) + sized(b"world") + sized(b"anyone")


def frame(op: int, path: str, rest: bytes) -> bytes:
    return sized(struct.pack(">ii", 1, op) + sized(path.encode()) + rest)


def create(path: str) -> bytes:
    return frame(CREATE, path, VALUE + OPEN_ACL + bytes(4))


def write(key: int) -> bytes:
    return frame(SET_DATA, f"/{key}", VALUE + struct.pack(">i", -1))


class SessionExpired(Exception):
    pass


class Session:
    """A session that resumes at the next member when its connection ends."""

    def __init__(self, ports: list[int], first: int) -> None:
        self.ports = itertools.islice(itertools.cycle(ports), first % len(ports), None)
        self.id, self.password, self.rest = 0, bytes(16), b""

    async def connect(self) -> None:
        for port in self.ports:
            with contextlib.suppress(OSError, EOFError):
                self.reader, self.writer = await asyncio.open_connection("127.0.0.1", port)
                self.writer.write(sized(struct.pack(">iqiq", 0, 0, TIMEOUT_MS, self.id) + sized(self.password) + b"\0"))
                answer = await asyncio.wait_for(self.reader.readexactly(41), 10)
                self.id, self.password, self.rest = struct.unpack_from(">q", answer, 12)[0], answer[24:40], b""
                if self.id == 0:
                    raise SessionExpired
                return
            await asyncio.sleep(0.01)

    async def receive(self) -> list[int]:
        """The xids of the next frames."""
        data, at, xids = await self.reader.read(1 << 18), 0, []
        if not data:
            raise EOFError
        data = self.rest + data
        while len(data) - at >= 20:
            length, xid, _, error = struct.unpack_from(">iiqi", data, at)
            if len(data) - at < 4 + length:
                break
            if error:
                raise RuntimeError(f"a request has failed with the error {error}")
            xids.append(xid)
            at += 4 + length
        self.rest = data[at:]
        return xids

    async def pipeline(self, request: Request, keys: Iterator[int], window: int) -> None:
        unanswered = 0
        while (frames := [request(key) for key in itertools.islice(keys, window - unanswered)]) or unanswered:
            self.writer.write(b"".join(frames))
            unanswered += len(frames) - len(await self.receive())

    async def watch(self, watching: asyncio.Event) -> bool:
        """Keeps the session and a watch on /watched until the event. Returns False if the session expires before."""
        while True:
            try:
                await self.connect()
            except SessionExpired:
                watching.set()
                return False
            self.writer.write(frame(EXISTS, "/watched", b"\1"))
            with contextlib.suppress(OSError, EOFError):
                watching.clear()
                while True:
                    try:
                        if EVENT_XID in await asyncio.wait_for(self.receive(), TIMEOUT_MS / 3000):
                            return True
                        watching.set()
                    except asyncio.TimeoutError:
                        self.writer.write(sized(struct.pack(">ii", PING_XID, PING)))
            watching.clear()
            self.writer.close()


async def load(ports: list[int], request: Request, keys: Iterator[int], in_flight: int) -> None:
    sessions = [Session(ports, number) for number in range(CONNECTIONS)]
    await asyncio.gather(*(session.connect() for session in sessions))
    await asyncio.gather(*(session.pipeline(request, keys, in_flight // CONNECTIONS) for session in sessions))
    for session in sessions:
        session.writer.close()


async def leader_among(ports: list[int]) -> int:
    while True:
        for number, port in enumerate(ports):
            with contextlib.suppress(OSError, asyncio.TimeoutError):
                reader, writer = await asyncio.open_connection("127.0.0.1", port)
                writer.write(b"srvr")
                if b"Mode: leader" in await asyncio.wait_for(reader.read(), 5):
                    return number
        await asyncio.sleep(0.2)


async def fail_over(ports: list[int], members: list["subprocess.Popen[bytes]"], count: int) -> str:
    leader = await leader_among(ports)
    flags, watchers = [asyncio.Event() for _ in range(count)], []
    for number, flag in enumerate(flags):
        watchers.append(asyncio.create_task(Session(ports, number).watch(flag)))
        if number % 100 == 99:
            await flag.wait()
    session = Session(ports, leader + 1)
    await session.connect()
    asyncio.get_running_loop().call_later(1, members[leader].kill)
    longest, last, end = 0.0, time.monotonic(), time.monotonic() + 6
    while last < end or not all(flag.is_set() for flag in flags):
        try:
            await session.pipeline(write, iter([0]), 1)
            longest, last = max(longest, time.monotonic() - last), time.monotonic()
        except (OSError, EOFError):
            session = Session(ports, leader + 1)
            await session.connect()
    await session.pipeline(lambda _: frame(SET_DATA, "/watched", VALUE + struct.pack(">i", -1)), iter([0]), 1)
    alive = sum(await asyncio.gather(*watchers))
    return f"{longest * 1000:,.0f} ms; {alive:,} of {count:,} sessions stayed alive and got their event"


def resident_megabytes(member: "subprocess.Popen[bytes]") -> int:
    with open(f"/proc/{member.pid}/statm") as figures:
        return int(figures.read().split()[1]) * resource.getpagesize() // 1_000_000


async def measure(name: str, members: list["subprocess.Popen[bytes]"], options: argparse.Namespace) -> None:
    ports = [options.port_base + number for number in range(3)]
    await asyncio.wait_for(leader_among(ports), PATIENCE)
    await load(ports, lambda key: create(f"/{key}" if key >= 0 else "/watched"), iter(range(-1, 1000)), 64)
    await load(ports, lambda key: create(f"/{key % 1000}/{key}"), iter(range(options.nodes)), 256)
    print(f"{name}: resident MB with {options.nodes:,} nodes: {[resident_megabytes(each) for each in members]}")
    result = await asyncio.wait_for(fail_over(ports, members, options.sessions), PATIENCE)
    print(f"{name}: longest pause after kill -9 of the leader: {result}", flush=True)


def zookeeper_command(folder: str, number: int, options: argparse.Namespace) -> list[str]:
    base = options.port_base
    os.mkdir(folder)
    with open(f"{folder}/myid", "w") as file:
        file.write(f"{number + 1}\n")
    with open(f"{folder}/zoo.cfg", "w") as file:
        file.write(f"dataDir={folder}\nclientPort={base + number}\nclientPortAddress=127.0.0.1\ntickTime=2000\n")
        file.write("initLimit=10\nsyncLimit=5\nmaxClientCnxns=0\nadmin.enableServer=false\n")
        file.writelines(f"server.{n + 1}=127.0.0.1:{base + 3 + n}:{base + 6 + n}\n" for n in range(3))
    return ["java", f"-Xmx{options.heap}", "-cp", JAR, "org.apache.zookeeper.server.quorum.QuorumPeerMain", file.name]


def synod_command(folder: str, number: int, options: argparse.Namespace) -> list[str]:
    base = options.port_base
    return [
        options.synod, "serve", f"--name=n{number}", f"--data-dir={folder}",
        f"--listen-zookeeper-urls=zookeeper://127.0.0.1:{base + number}",
        f"--listen-peer-urls=http://127.0.0.1:{base + 3 + number}",
        f"--listen-client-urls=http://127.0.0.1:{base + 6 + number}",
        "--initial-cluster=" + ",".join(f"n{n}=http://127.0.0.1:{base + 3 + n}" for n in range(3)),
    ]


def main() -> None:
    parser = harness.parser(__doc__, 27400, PORTS)
    parser.add_argument("--nodes", type=harness.positive, default=1_000_000, help="(default: %(default)s)")
    parser.add_argument("--sessions", type=harness.positive, default=10_000, help="(default: %(default)s)")
    parser.add_argument("--heap", default="1500m", help="of each ZooKeeper server (default: %(default)s)")
    parser.add_argument("--only", choices=["ZooKeeper", "Synod"], help="measure one of the two")
    options = parser.parse_args()
    if options.only != "Synod" and not os.path.exists(JAR):
        harness.fail(f"{JAR} is missing: apt-get install zookeeper")
    files = resource.getrlimit(resource.RLIMIT_NOFILE)[1]
    resource.setrlimit(resource.RLIMIT_NOFILE, (files, files))
    harness.need_ports(range(options.port_base, options.port_base + PORTS))
    for name, command in ("ZooKeeper", zookeeper_command), ("Synod", synod_command):
        if options.only not in (None, name):
            continue
        with harness.data_folder(options.data) as folder, contextlib.ExitStack() as running:
            members = []
            for number in range(3):
                members.append(running.enter_context(subprocess.Popen(
                    command(f"{folder}/{number}", number, options), stdout=subprocess.DEVNULL,
                    stderr=subprocess.DEVNULL)))
                running.callback(members[-1].kill)
            asyncio.run(measure(name, members, options))


if __name__ == "__main__":
    harness.run(main)

#!/usr/bin/env python3
"""Instances with discovery behind a name server on loopback: deployments, scaling and kills under writes and locks.

It prints the longest pauses of writes, the time to join and the leader's idle processor time. It exits with 1 if an
acknowledged write is lost, a lock has two holders, or a token falls. Each instance has a new name, address and disk.

With --restarts it instead restarts members that keep their disks, with discovery and with fixed members. It exits with
1 if discovery takes more than twice as long until the member is ready.
"""
import argparse
import base64
import concurrent.futures
import contextlib
import http.client
import ipaddress
import json
import os
import random
import shutil
import socket
import statistics
import struct
import subprocess
import sys
import tempfile
import threading
import time
from typing import Any, Callable, Dict, List, Optional

PEER_PORT, CLIENT_PORT, REDIS_PORT, S3_PORT = 23800, 23790, 23791, 23792
KEYS_PER_BATCH, KEYS_PER_OBJECT = 1000, 100
RESTART_RATIO_MAX = 2
PATIENCE_SECONDS = 120
Json = Dict[str, Any]


def wait(what: str, condition: Callable[[], object]) -> None:
    deadline = time.monotonic() + PATIENCE_SECONDS
    while not condition():
        if time.monotonic() > deadline:
            raise TimeoutError(what)
        time.sleep(0.02)


def host_of(number: int) -> str:
    return str(ipaddress.IPv4Address("127.9.0.0") + number)


class Instance:
    def __init__(self, command: List[str], number: int, root: str) -> None:
        self.number, self.host = number, host_of(number)
        self.directory = os.path.join(root, f"i{number}")
        self.began = time.monotonic()
        secret = {"SYNOD_CLUSTER_SECRET": root + " is a secret"} if "--discover" in command else {}
        with open(self.directory + ".log", "ab") as log:
            self.process = subprocess.Popen(
                [*(word.replace("{host}", self.host) for word in command),
                 "--name", f"i{number}", "--data-dir", self.directory, "--stop-with-stdin",
                 "--listen-peer-urls", f"{'https' if secret else 'http'}://{self.host}:{PEER_PORT}",
                 "--listen-client-urls", f"http://{self.host}:{CLIENT_PORT}"],
                stdin=subprocess.PIPE, stderr=log, env={**os.environ, **secret})

    def call(self, path: str, body: Optional[Json] = None) -> Optional[bytes]:
        """None if the request has failed, or its outcome is unknown."""
        connection = http.client.HTTPConnection(self.host, CLIENT_PORT, timeout=15)
        try:
            connection.request("GET" if body is None else "POST", path, None if body is None else json.dumps(body))
            answer = connection.getresponse()
            return answer.read() if answer.status == 200 else None
        except (OSError, http.client.HTTPException):
            return None
        finally:
            connection.close()

    def processor_seconds(self) -> float:
        with open(f"/proc/{self.process.pid}/stat", encoding="ascii") as stat:
            return sum(map(int, stat.read().split()[13:15])) / os.sysconf("SC_CLK_TCK")


class Platform:
    """The name server lists all instances. Clients use those that are ready, and not yet told to stop."""

    def __init__(self, command: List[str], root: str) -> None:
        self.root, self.started = root, 0
        self.listed: List[Instance] = []
        self.ready: List[Instance] = []
        self.joins: List[float] = []
        self.names = socket.socket(socket.AF_INET, socket.SOCK_DGRAM)
        self.names.bind(("127.0.0.1", 0))
        self.command = [*command, "--discover", f"dns://127.0.0.1:{self.names.getsockname()[1]}/synod.test:{PEER_PORT}"]
        threading.Thread(target=self.answer, daemon=True).start()

    def answer(self) -> None:
        while True:
            question, sender = self.names.recvfrom(4096)
            end = question.index(0, 12) + 5
            hosts = [each.host for each in self.listed] if question[end - 3] == 1 else []
            records = [struct.pack(">HHHIH", 0xC00C, 1, 1, 1, 4) + socket.inet_aton(host) for host in hosts]
            head = question[:2] + struct.pack(">5H", 0x8580, 1, len(records), 0, 0)
            self.names.sendto(head + question[12:end] + b"".join(records), sender)

    def add(self, count: int = 1) -> None:
        new = [Instance(self.command, self.started + 1 + i, self.root) for i in range(count)]
        self.started += count
        self.listed = self.listed + new
        for instance in new:
            self.await_ready(instance)

    def await_ready(self, instance: Instance) -> None:
        wait(f"{instance.directory} is not ready", lambda: instance.call("/readyz"))
        self.joins.append(time.monotonic() - instance.began)
        self.ready = self.ready + [instance]

    def remove(self, instances: List[Instance], kills: bool = False) -> None:
        self.ready = [each for each in self.ready if each not in instances]
        for instance in instances:
            (instance.process.kill if kills else instance.process.terminate)()
        for instance in instances:
            instance.process.communicate()
            shutil.rmtree(instance.directory, ignore_errors=True)
        self.listed = [each for each in self.listed if each not in instances]

    def call(self, path: str, body: Json) -> Json:
        """Repeats a request through any ready instance."""
        deadline = time.monotonic() + PATIENCE_SECONDS
        while (answer := random.choice(self.ready).call(path, body)) is None:
            if time.monotonic() > deadline:
                raise TimeoutError(path)
            time.sleep(0.005)
        result: Json = json.loads(answer)
        return result


def encoded(text: str) -> str:
    return base64.b64encode(text.encode()).decode()


class Clients:
    """One writer, and two clients that compete for a lock."""

    def __init__(self, platform: Platform) -> None:
        self.platform, self.writes, self.locks, self.token = platform, 0, 0, 0
        self.longest_write = 0.0
        self.errors: List[str] = []
        self.holder, self.stop = threading.Lock(), threading.Event()
        self.threads = [threading.Thread(target=self.repeat, args=[step], daemon=True)
                        for step in (self.write, self.lock, self.lock)]
        for thread in self.threads:
            thread.start()

    def repeat(self, step: Callable[[], None]) -> None:
        try:
            while not self.stop.wait(0.01):
                step()
        except TimeoutError as silence:
            self.errors.append(f"no answer to {silence}")

    def write(self) -> None:
        began = time.monotonic()
        self.platform.call("/v3/kv/put", {"key": encoded(f"w/{self.writes}")})
        self.writes += 1
        self.longest_write = max(self.longest_write, time.monotonic() - began)

    def lock(self) -> None:
        lease = self.platform.call("/v3/lease/grant", {"TTL": 10 * PATIENCE_SECONDS})["ID"]
        key = self.platform.call("/v3/lock/lock", {"name": encoded("lock"), "lease": lease})["key"]
        if not self.holder.acquire(blocking=False):
            self.errors.append("the lock has two holders")
            return
        token = int(self.platform.call("/v3/kv/range", {"key": key})["kvs"][0]["create_revision"])
        if token <= self.token:
            self.errors.append(f"the token {token} follows {self.token}")
        self.token, self.locks = token, self.locks + 1
        self.holder.release()
        self.platform.call("/v3/lock/unlock", {"key": key})
        random.choice(self.platform.ready).call("/v3/lease/revoke", {"ID": lease})

    def pause_of(self, step: Callable[[], None]) -> float:
        self.longest_write = 0
        step()
        writes = self.writes
        wait("writes do not go on", lambda: self.writes > writes)
        return self.longest_write

    def finish(self) -> List[str]:
        self.stop.set()
        for thread in self.threads:
            thread.join()
        written = {"key": encoded("w/"), "range_end": encoded("w0"), "count_only": True}
        kept = self.platform.call("/v3/kv/range", written)
        print(f"{self.writes} writes, {kept['count']} kept; {self.locks} locks; {self.platform.started} instances")
        return self.errors + ([] if int(kept["count"]) == self.writes else ["writes are lost"])


def report(what: str, seconds: List[float]) -> None:
    if seconds:
        print(f"{what}: median {statistics.median(seconds):.2f} s, longest {max(seconds):.2f} s, "
              f"{sum(each > 0.5 for each in seconds)} of {len(seconds)} above 0.5 s", flush=True)


def deploy(platform: Platform, count: int) -> List[str]:
    """Every second deployment starts the new instance first. Every tenth kills one."""
    clients = Clients(platform)
    pauses: Dict[bool, List[float]] = {False: [], True: []}

    def replace(adds_first: bool, kills: bool) -> None:
        platform.add(int(adds_first))
        platform.remove(platform.ready[:1], kills)
        platform.add(int(not adds_first))

    for step in range(3 * count):
        adds_first, kills = step // 3 % 2 == 0, step % 30 == 1 + step // 30 % 2 * 3
        pauses[kills].append(clients.pause_of(lambda: replace(adds_first, kills)))  # noqa: B023
        print(f"deployment {step // 3 + 1} of {count}", end="\r", file=sys.stderr, flush=True)
    report("pause at a graceful step", pauses[False])
    report("pause at a kill", pauses[True])
    report("time to join", platform.joins[3:])
    report("pause while scaling to 1, 10 and 1", [
        clients.pause_of(lambda: platform.remove(platform.ready[1:])), clients.pause_of(lambda: platform.add(9)),
        clients.pause_of(lambda: platform.remove(platform.ready[:-1]))])
    return clients.finish()


def crowd(platform: Platform, count: int) -> None:
    while len(platform.ready) < count:
        platform.add()
    report(f"time to join, the last five of {count}", platform.joins[-5:])
    time.sleep(5)
    leader = next(each for each in platform.ready if b"etcd_server_is_leader 1" in (each.call("/metrics") or b""))
    before = leader.processor_seconds()
    time.sleep(10)
    print(f"idle leader of {count}: {(leader.processor_seconds() - before) * 10:.1f} % of a core")


def fill(instances: List[Instance], keys: int) -> None:
    """Writes Redis keys, and one S3 object for each hundred."""
    def put(host: str, path: str, body: bytes) -> bool:
        with contextlib.closing(http.client.HTTPConnection(host, S3_PORT, timeout=PATIENCE_SECONDS)) as connection:
            connection.request("PUT", path, body)
            return connection.getresponse().status == 200

    def set_all(host: str, numbers: range) -> bool:
        with socket.create_connection((host, REDIS_PORT), PATIENCE_SECONDS) as link, link.makefile("rb") as file:
            link.sendall(b"".join(b"SET key:%d %d\r\n" % (number, number) for number in numbers))
            return {file.readline() for _ in numbers} == {b"+OK\r\n"}

    def batch(first: int) -> None:
        host = instances[first // KEYS_PER_BATCH % len(instances)].host
        numbers = range(first, min(keys, first + KEYS_PER_BATCH))
        wait(f"{host} takes no keys", lambda: set_all(host, numbers))
        for number in numbers[::KEYS_PER_OBJECT]:
            wait(f"{host} takes no object", lambda: put(host, f"/bucket/{number}", os.urandom(4096)))  # noqa: B023

    wait("no bucket", lambda: put(instances[0].host, "/bucket", b""))
    with concurrent.futures.ThreadPoolExecutor(6) as pool:
        list(pool.map(batch, range(0, keys, KEYS_PER_BATCH)))


def time_restart(platform: Platform, place: int, kind: str) -> float:
    """The time from the signal that stops a member until that member is ready again."""
    began, old = time.monotonic(), platform.listed[place]
    old.process.terminate()
    old.process.communicate()
    platform.listed[place] = new = Instance(platform.command, old.number, platform.root)
    wait(f"{new.directory} is not ready", lambda: new.call("/readyz"))
    seconds = time.monotonic() - began
    print(f"{kind}: stopped after {new.began - began:.2f} s, ready after {seconds:.2f} s, "
          f"with {new.processor_seconds():.2f} s of processor time", flush=True)
    return seconds


def compare_restarts(command: List[str], root: str, count: int, keys: int) -> List[str]:
    """The two clusters take turns, so other work on the machine delays both alike."""
    command = [*command, "--listen-redis-urls", f"redis://{{host}}:{REDIS_PORT}",
               "--redis-ordered-pipelines=false", "--listen-s3-urls", f"http://{{host}}:{S3_PORT}"]
    discovered, fixed = Platform(command, root), Platform(command, root)
    members = ",".join(f"i{number}=http://{host_of(number)}:{PEER_PORT}" for number in (4, 5, 6))
    fixed.command, fixed.started = [*command, "--initial-cluster", members], 3
    try:
        for platform in discovered, fixed:
            platform.add(3)
            fill(platform.ready, keys)
        pairs = [(time_restart(discovered, turn % 3, "discovery"), time_restart(fixed, turn % 3, "fixed members"))
                 for turn in range(count)]
    finally:
        for platform in discovered, fixed:
            platform.remove(platform.listed, kills=True)
    with_discovery, with_fixed = (statistics.median(pair[side] for pair in pairs) for side in (0, 1))
    print(f"{keys} Redis keys and {keys // KEYS_PER_OBJECT} objects: "
          f"median {with_discovery:.2f} s with discovery, {with_fixed:.2f} s with fixed members")
    return ["a restart with discovery is too slow"] if with_discovery > RESTART_RATIO_MAX * with_fixed else []


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("synod", help="the executable")
    parser.add_argument("--deployments", type=int, default=100, help="each replaces three instances")
    parser.add_argument("--instances", type=int, default=50, help="the size of the idle cluster at the end")
    parser.add_argument("--heartbeat", type=int, default=100, help="milliseconds; an election waits ten times as long")
    parser.add_argument("--restarts", type=int, default=0, help="compare this many restarts, and do nothing else")
    parser.add_argument("--keys", type=int, default=1_000_000, help="the Redis keys for --restarts")
    arguments = parser.parse_args()
    timing = ["--heartbeat-interval", str(arguments.heartbeat), "--election-timeout", str(10 * arguments.heartbeat)]
    root = tempfile.mkdtemp(prefix="synod-deployments-")
    command = [arguments.synod, "serve", *timing]
    print(f"the logs are in {root} until the run has passed", flush=True)
    if arguments.restarts:
        errors = compare_restarts(command, root, arguments.restarts, arguments.keys)
        print(*errors or ["discovery takes at most twice as long"], sep="\n")
    else:
        platform = Platform(command, root)
        try:
            platform.add(3)
            errors = deploy(platform, arguments.deployments) if arguments.deployments else []
            if arguments.instances and not errors:
                crowd(platform, arguments.instances)
        finally:
            platform.remove(platform.listed, kills=True)
        print(*errors or ["nothing was lost, and the lock had one holder"], sep="\n")
    if not errors:
        shutil.rmtree(root)
    return 1 if errors else 0


if __name__ == "__main__":
    sys.exit(main())

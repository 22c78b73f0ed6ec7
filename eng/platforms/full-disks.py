#!/usr/bin/env python3
"""Three nodes lose power under load on full disks. They must start again, and serve reads and deletions.

  eng/platforms/full-disks.py                    ext4, xfs and btrfs
  eng/platforms/full-disks.py btrfs --synod EXECUTABLE

Needs root, loop devices, and the packages e2fsprogs, xfsprogs and btrfs-progs. Each disk is an image file. A copy of it
while it is mounted has only what has reached the device, as after a power failure.
"""
import argparse
import base64
import errno
import http.client
import json
import os
import pathlib
import signal
import socket
import subprocess
import sys
import tempfile
import threading
import time
from collections.abc import Callable
from typing import Any

ROOT = pathlib.Path(__file__).resolve().parents[2]
MEGABYTES = {"ext4": 300, "xfs": 400, "btrfs": 600}
NODES = 3
PATIENCE_SECONDS = 120
WRITES_ON_A_FULL_DISK = 100


class Refused(Exception):
    """A node has answered with an error."""


def run(*command: object) -> None:
    subprocess.run([str(word) for word in command], check=True, stdout=subprocess.DEVNULL)


def free_ports(count: int) -> list[int]:
    listeners = [socket.create_server(("127.0.0.1", 0)) for _ in range(count)]
    ports = [listener.getsockname()[1] for listener in listeners]
    for listener in listeners:
        listener.close()
    return ports


class Node:
    """A server on a file system of its own."""

    def __init__(self, name: str, folder: pathlib.Path, ports: list[int]) -> None:
        self.name = name
        self.client, self.peer, self.redis_port, self.zeo, self.s3 = ports
        self.disk = folder / name
        self.image = folder / f"{name}.image"
        self.log = folder / f"{name}.log"
        self.process: subprocess.Popen[bytes] | None = None

    def make_disk(self, file_system: str) -> None:
        self.disk.mkdir()
        run("truncate", "-s", f"{MEGABYTES[file_system]}M", self.image)
        run(f"mkfs.{file_system}", "-q", self.image)
        run("mount", "-o", "loop", self.image, self.disk)

    def fill_disk(self) -> None:
        """Uses ever smaller files, because a failed write leaves some space."""
        for size in (1 << 20, 1 << 16, 1 << 12):
            try:
                with tempfile.NamedTemporaryFile(dir=self.disk, buffering=0, delete=False) as ballast:
                    while True:
                        ballast.write(bytes(size))
                        os.fsync(ballast.fileno())
            except OSError as error:
                if error.errno != errno.ENOSPC:
                    raise

    def start(self, synod: str, cluster: str) -> None:
        with self.log.open("a") as log:
            self.process = subprocess.Popen([
                synod, "serve", "--name", self.name, "--data-dir", str(self.disk / "data"),
                "--initial-cluster", cluster,
                "--listen-client-urls", f"http://127.0.0.1:{self.client}",
                "--listen-peer-urls", f"http://127.0.0.1:{self.peer}",
                "--listen-redis-urls", f"redis://127.0.0.1:{self.redis_port}",
                "--listen-zeo-urls", f"zeo://127.0.0.1:{self.zeo}",
                "--listen-s3-urls", f"http://127.0.0.1:{self.s3}"], stdout=log, stderr=log)

    def kill(self) -> None:
        if self.process:
            self.process.kill()
            self.process.wait()

    def lose_power(self) -> None:
        self.kill()
        copy = self.image.with_suffix(".copy")
        run("cp", self.image, copy)
        run("umount", self.disk)
        copy.replace(self.image)
        run("mount", "-o", "loop", self.image, self.disk)

    def etcd(self, method: str, key: str) -> Any:
        connection = http.client.HTTPConnection("127.0.0.1", self.client, timeout=10)
        try:
            connection.request("POST", f"/v3/kv/{method}", json.dumps({"key": base64.b64encode(key.encode()).decode()}))
            response = connection.getresponse()
            if response.status != 200:
                raise Refused(response.read())
            return json.load(response)
        finally:
            connection.close()

    def redis(self, command: str) -> str:
        with socket.create_connection(("127.0.0.1", self.redis_port), timeout=10) as connection:
            connection.sendall(f"{command}\r\n".encode())
            answer = connection.makefile().readline().strip()
        if answer[:1] in ("-", ""):
            raise Refused(answer)
        return answer


class Writer(threading.Thread):
    """Writes one key after the other to both stores."""

    def __init__(self, node: Node) -> None:
        super().__init__(daemon=True)
        self.node = node
        self.acknowledged: list[str] = []
        self.is_stopped = False

    def run(self) -> None:
        while not self.is_stopped:
            key = f"{self.node.name}-{len(self.acknowledged)}"
            try:
                self.node.etcd("put", key)
                self.node.redis(f"SET {key} x")
                self.acknowledged.append(key)
            except (OSError, Refused, http.client.HTTPException):
                time.sleep(0.1)  # The node does not serve yet, or has lost power.


def wait(what: str, nodes: list[Node], condition: Callable[[], bool]) -> None:
    problem = "the condition is false"
    end = time.monotonic() + PATIENCE_SECONDS
    while time.monotonic() < end:
        for node in nodes:
            if node.process and node.process.poll() is not None:
                sys.exit(f"{what}: {node.name} has ended: {node.log.read_text()[-600:]}")
        try:
            if condition():
                return
        except (OSError, Refused) as error:
            problem = repr(error)
        time.sleep(0.1)
    sys.exit(f"{what}: {problem}: {nodes[0].log.read_text()[-600:]}")


def check(synod: str, nodes: list[Node]) -> None:
    cluster = ",".join(f"{node.name}=http://127.0.0.1:{node.peer}" for node in nodes)
    writers = [Writer(node) for node in nodes]
    for node, writer in zip(nodes, writers):
        node.start(synod, cluster)
        writer.start()
    wait("first writes", nodes, lambda: all(writer.acknowledged for writer in writers))
    for node in nodes:
        node.fill_disk()
    wanted = len(writers[0].acknowledged) + WRITES_ON_A_FULL_DISK
    wait("writes into the present segments", nodes, lambda: len(writers[0].acknowledged) >= wanted)
    for node, writer in zip(nodes, writers):
        assert node.process
        node.process.send_signal(signal.SIGSTOP)
        writer.is_stopped = True
    for node in nodes:
        node.lose_power()
        node.fill_disk()
    for node in nodes:
        node.start(synod, cluster)
    for node, writer in zip(nodes, writers):
        key = writer.acknowledged[-1]
        wait("read of the store", nodes, lambda: "kvs" in node.etcd("range", key))
        wait("read of a register", nodes, lambda: node.redis(f"EXISTS {key}") == ":1")
        wait("deletion in the store", nodes, lambda: "header" in node.etcd("deleterange", key))
        wait("deletion of a register", nodes, lambda: node.redis(f"DEL {key}") in (":0", ":1"))


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("file_systems", nargs="*", default=list(MEGABYTES))
    parser.add_argument("--synod", default=str(ROOT / "artifacts/synod/synod"), help="an executable")
    options = parser.parse_args()
    for file_system in options.file_systems:
        with tempfile.TemporaryDirectory(prefix="synod-disks-") as folder:
            ports = free_ports(5 * NODES)
            nodes = [Node(f"n{i + 1}", pathlib.Path(folder), ports[i::NODES]) for i in range(NODES)]
            try:
                for node in nodes:
                    node.make_disk(file_system)
                check(options.synod, nodes)
            finally:
                for node in nodes:
                    node.kill()
                    if node.disk.is_mount():
                        run("umount", node.disk)
        print(f"{file_system}: all nodes serve again", flush=True)


if __name__ == "__main__":
    main()

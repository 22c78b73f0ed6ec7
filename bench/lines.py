"""Network namespaces whose packets pass lines with a rate, a delay, a queue and loss. Linux only, and it needs root.

Each host has a TUN device, and one process carries the packets between them. So it needs no netem in the kernel.
"""
import contextlib
import ctypes
import fcntl
import heapq
import multiprocessing
import os
import random
import select
import signal
import struct
import subprocess
import time
from collections.abc import Iterator
from dataclasses import dataclass

CLONE_NEWNET = 0x40000000
TUNSETIFF, TUN_WITHOUT_HEADER = 0x400454CA, 0x1001
OWN_NAMESPACE = "/proc/thread-self/ns/net"
LIBC = ctypes.CDLL(None, use_errno=True)


@dataclass(frozen=True)
class Line:
    """One direction between two hosts. It drops a packet that would wait longer than its queue allows."""
    bytes_per_second: float = float("inf")
    delay_seconds: float = 0
    queue_seconds: float = 1
    loss: float = 0


def checked(result: int) -> None:
    if result != 0:
        raise OSError(ctypes.get_errno(), "a network namespace is not available; run as root")


class Network:
    """Create it before any thread starts, because it forks."""

    def __init__(self, hosts: int, congestion_control: str) -> None:
        self.home = os.open(OWN_NAMESPACE, os.O_RDONLY)
        self.namespaces, self.devices = list[int](), list[int]()
        self.lines = multiprocessing.RawArray(ctypes.c_double, 4 * hosts * hosts)
        self.counts = multiprocessing.RawArray(ctypes.c_int64, hosts * hosts)
        for host in range(hosts):
            self.add(host, congestion_control)
        self.use(Line())
        self.carrier = multiprocessing.get_context("fork").Process(target=self.carry, daemon=True)
        self.carrier.start()

    @staticmethod
    def address(host: int) -> str:
        return f"10.77.0.{host + 1}"

    def add(self, host: int, congestion_control: str) -> None:
        checked(LIBC.unshare(CLONE_NEWNET))
        self.namespaces.append(os.open(OWN_NAMESPACE, os.O_RDONLY))
        self.devices.append(os.open("/dev/net/tun", os.O_RDWR | os.O_NONBLOCK))
        fcntl.ioctl(self.devices[-1], TUNSETIFF, struct.pack("16sH22x", b"line", TUN_WITHOUT_HEADER))
        subprocess.run(["ip", "-batch", "-"], check=True, text=True, input=(
            f"link set lo up\naddress add {self.address(host)}/24 dev line\nlink set line up txqueuelen 20000\n"
            f"route change 10.77.0.0/24 dev line congctl {congestion_control}\n"))
        checked(LIBC.setns(self.home, CLONE_NEWNET))

    @contextlib.contextmanager
    def inside(self, host: int) -> Iterator[None]:
        """The sockets and processes that this thread creates meanwhile belong to the host."""
        with open(OWN_NAMESPACE, "rb") as before:  # It can be that of another host.
            checked(LIBC.setns(self.namespaces[host], CLONE_NEWNET))
            try:
                yield
            finally:
                checked(LIBC.setns(before.fileno(), CLONE_NEWNET))

    def use(self, line: Line, only: int | None = None) -> None:
        """Sets all lines, or only those from and to one host."""
        for pair in range(len(self.counts)):
            if only is None or only in divmod(pair, len(self.devices)):
                self.lines[4 * pair:4 * pair + 4] = [
                    line.bytes_per_second, line.delay_seconds, line.queue_seconds, line.loss]

    def bytes_sent(self) -> int:
        """All bytes that the hosts have sent, with the headers of TCP and IP."""
        return int(sum(self.counts))

    def carry(self) -> None:
        signal.signal(signal.SIGTERM, signal.SIG_DFL)
        signal.signal(signal.SIGINT, signal.SIG_IGN)  # The benchmark ends this process.
        hosts, chance = len(self.devices), random.Random(1)
        free_at = [0.0] * len(self.counts)
        flying = list[tuple[float, int, int, bytes]]()
        number = 0
        while True:
            wait = max(0.0, flying[0][0] - time.monotonic()) if flying else None
            for device in select.select(self.devices, [], [], wait)[0]:
                packet, now = os.read(device, 2048), time.monotonic()
                if packet[0] >> 4 != 4 or not 0 <= (target := packet[19] - 1) < hosts:
                    continue
                pair = self.devices.index(device) * hosts + target
                rate, delay, queue, loss = self.lines[4 * pair:4 * pair + 4]
                self.counts[pair] += len(packet)
                if free_at[pair] - now <= queue and chance.random() >= loss:
                    free_at[pair] = max(now, free_at[pair]) + len(packet) / rate
                    heapq.heappush(flying, (free_at[pair] + delay, number := number + 1, target, packet))
            while flying and flying[0][0] <= time.monotonic():
                _, _, target, packet = heapq.heappop(flying)
                os.write(self.devices[target], packet)

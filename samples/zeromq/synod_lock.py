"""Runs a command while holding a lock.

    python3 synod_lock.py tcp://127.0.0.1:5555,tcp://127.0.0.1:25555 locks/report sh -c 'echo token $SYNOD_TOKEN'
"""
import os
import signal
import subprocess
import sys
import threading
import time

from synod_clone import Clone
from synod_keys import Refused, Synod


class Lease:
    """Keys and locks with this lease end when this process dies, or loses all servers for some seconds."""

    def __init__(self, servers, seconds=10):
        self.synod, self.keeper, self.seconds = Synod(servers), Synod(servers), seconds
        self.servers = servers
        self.lost, self.ended = threading.Event(), threading.Event()

    def __enter__(self):
        asked, self.renewed_at = time.monotonic(), time.time()
        self.lease = self.synod.call("grant", self.seconds)[0]
        threading.Thread(target=self.keep, args=[asked], daemon=True).start()
        threading.Thread(target=self.notice_sleep, daemon=True).start()
        return self

    def __exit__(self, *_):
        self.ended.set()
        try:
            with self.synod:
                self.synod.call("revoke", self.lease)
        except (Refused, TimeoutError):
            pass  # The lease has ended already, or ends by itself.

    def put(self, key: str, value: str) -> None:
        """Writes a key that ends with the lease. Its deletion sets `lost`."""
        self.synod.call("put", key, value, self.lease)
        self.watch(key.encode())

    def watch(self, key: bytes) -> None:
        """Another client can delete a key while its lease goes on. The thread ends with the key."""
        def follow() -> None:
            try:
                clone = Clone(self.servers, key)
                changes = clone.changes()
                while key in clone.keys:
                    next(changes)
            finally:  # Also after a failure, because a deletion would then go unnoticed.
                if not self.ended.is_set():
                    self.lost.set()
        threading.Thread(target=follow, daemon=True).start()

    def keep(self, asked):
        """The lease can begin when it is asked for, long before the answer. A tenth of it is left to stop the work."""
        while not self.ended.wait(max(0, asked + self.seconds / 3 - time.monotonic())):
            now, wall = time.monotonic(), time.time()
            self.keeper.patience = asked + 0.9 * self.seconds - now
            try:
                self.keeper.call("keep", self.lease)
                asked, self.renewed_at = now, wall
            except (Refused, TimeoutError):
                return self.lost.set()  # Another client can have the lock now.

    def notice_sleep(self) -> None:
        """The monotonic clock stands still while the machine sleeps, but the wall clock and the lease go on."""
        while not self.ended.wait(0.25) and not self.lost.is_set():
            if time.time() > self.renewed_at + 0.9 * self.seconds:
                self.lost.set()


class Lock(Lease):
    """Clients get the lock in the order in which they came. The token grows with each holder: give it to the resource
    that the lock protects, which then refuses a smaller token than it has seen.
    The mode is "shared" or the most holders. With a value the lock is an election, and others can read the value."""

    def __init__(self, servers, name, mode=1, value=None, seconds=10):
        super().__init__(servers, seconds)
        self.request = ("lock", name, mode) if value is None else ("campaign", name, value)

    def __enter__(self):
        super().__enter__()
        try:
            while not self.enter():
                pass
            return self
        except BaseException:
            self.__exit__()  # Otherwise this process would keep its place, and get the lock without knowing it.
            raise

    def enter(self):
        command, name, argument = self.request
        try:
            token, key = self.synod.call(command, name, self.lease, argument)
            self.token = int(token)
            self.watch(key)
            return True
        except Refused as refused:
            if refused.args[1] != "waiting":
                raise


if __name__ == "__main__":
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(143))
    with Lock(sys.argv[1], sys.argv[2]) as lock:
        process = subprocess.Popen(
            sys.argv[3:], env={**os.environ, "SYNOD_TOKEN": str(lock.token)}, start_new_session=True)
        try:
            while process.poll() is None and not lock.lost.wait(0.05):
                pass
        finally:  # The command and its children must not go on without the lock.
            if process.poll() is None:
                os.killpg(process.pid, signal.SIGKILL)
    sys.exit(process.wait())

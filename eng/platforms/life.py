#!/usr/bin/env python3
"""The life of a cluster, for a build on any system.

One member is interrupted at its first start, killed, copied, damaged, emptied and replaced. Then a new cluster begins
from a backup. After each step, all stores get a write, and that member must return all writes. A command may have
several words, such as "wine synod.exe"; write its paths in full, and with forward slashes.
"""
import argparse
import collections.abc
import hashlib
import pathlib
import shlex
import shutil
import signal
import subprocess
import sys
import tempfile
import time
import typing

import stores

STEP_SECONDS = 300
VALUE_BYTES = 200_000  # Keys and objects keep a value of this length in files of their own.
PORTS_PER_PROCESS = 10
Result = typing.TypeVar("Result")


class Failure(Exception):
    pass


def value_of(name: str) -> bytes:
    return hashlib.shake_128(name.encode()).digest(VALUE_BYTES)


class Process:
    """A member or an instance of an application. Its paths are relative, so that they hold under an emulator too."""

    def __init__(self, name: str, command: list[str], folder: pathlib.Path, port: int) -> None:
        self.name, self.command, self.folder, self.port = name, command, folder, port
        self.peer_url = f"http://{stores.HOST}:{port + 1}"
        self.data = folder / f"{name}.synod"
        self.running: subprocess.Popen[bytes] | None = None

    def start(self, *arguments: str) -> None:
        with open(self.folder / f"{self.name}.log", "ab") as log:
            self.running = subprocess.Popen(
                [*self.command, *arguments], cwd=self.folder, stdin=subprocess.DEVNULL, stdout=log, stderr=log)

    def kill(self) -> None:
        if self.running:
            self.running.kill()
            self.running.wait()
            self.running = None

    def tool(self, *arguments: str, exit_code: int = 0) -> str:
        ended = subprocess.run([*self.command, *arguments], cwd=self.folder, stdin=subprocess.DEVNULL, text=True,
                               stdout=subprocess.PIPE, stderr=subprocess.STDOUT, timeout=STEP_SECONDS)
        if ended.returncode != exit_code:
            raise Failure(f"exit code {ended.returncode} of {' '.join(arguments)}: {ended.stdout}")
        return ended.stdout

    def until_answered(self, call: collections.abc.Callable[..., Result], *arguments: object) -> Result:
        deadline = time.monotonic() + STEP_SECONDS
        while True:
            try:
                return call(*arguments)
            except OSError as problem:
                if self.running and self.running.poll() is not None:
                    raise Failure(f"{self.name} has ended with the code {self.running.returncode}") from problem
                if time.monotonic() > deadline:
                    raise Failure(f"{self.name} does not answer: {problem}") from problem
            time.sleep(0.2)

    def expect_in_log(self, text: str) -> None:
        if text not in (self.folder / f"{self.name}.log").read_text(errors="replace"):
            raise OSError(f"its log lacks '{text}'")

    def http(self, method: str, path: str) -> bytes:
        return self.until_answered(stores.request, self.port, method, path)


class Member(Process):
    def __init__(self, name: str, command: list[str], folder: pathlib.Path, port: int) -> None:
        super().__init__(name, command, folder, port)
        self.endpoint, self.zeo = f"http://{stores.HOST}:{port}", f"{stores.HOST}:{port + 5}"
        self.registers = stores.Registers(port + 2)
        self.stores: list[stores.Keys | stores.Registers | stores.Objects | stores.Tree] = [
            stores.Keys(port), self.registers, stores.Objects(port + 3), stores.Tree(port + 4)]

    def settings(self, members: list["Member"], state: str) -> list[str]:
        host, port = stores.HOST, self.port
        return ["--name", self.name, "--data-dir", self.data.name, "--initial-cluster-state", state,
                "--initial-cluster", ",".join(f"{member.name}={member.peer_url}" for member in members),
                "--listen-client-urls", self.endpoint, "--listen-peer-urls", self.peer_url,
                "--listen-redis-urls", f"redis://{host}:{port + 2}", "--listen-s3-urls", f"http://{host}:{port + 3}",
                "--listen-zookeeper-urls", f"zookeeper://{host}:{port + 4}", "--listen-zeo-urls", f"zeo://{self.zeo}"]

    def serve(self, members: list["Member"], state: str = "existing") -> None:
        self.start("serve", *self.settings(members, state))


class Life:
    def __init__(self, folder: pathlib.Path, port: int) -> None:
        self.folder, self.port = folder, port
        self.processes: list[Process] = []
        self.written: list[str] = []
        self.began = time.monotonic()

    def add(self, kind: collections.abc.Callable[..., Result], name: str, command: list[str]) -> Result:
        process = kind(name, command, self.folder, self.port + PORTS_PER_PROCESS * len(self.processes))
        self.processes.append(typing.cast(Process, process))
        return process

    def report(self, step: str) -> None:
        print(f"{time.monotonic() - self.began:4.0f} s  {step}", flush=True)

    def write(self, name: str, member: Member, helper: Member) -> None:
        self.written.append(name)
        for store in member.stores:
            member.until_answered(store.write, name, value_of(name))
        (self.folder / "Data.fs").write_bytes(stores.file_storage([value_of(each) for each in self.written]))
        helper.tool("objects", "import", "Data.fs", "--endpoints", member.zeo)

    def check(self, step: str, members: list[Member]) -> None:
        """The first member is the tested one. The last one gives the command for tools, because it is faster."""
        tested, helper = members[0], members[-1]
        for member in members:
            member.http("GET", "/readyz")
        self.write(step, tested, helper)
        helper.tool("objects", "export", f"{step}.fs", "--endpoints", tested.zeo)
        database = (self.folder / f"{step}.fs").read_bytes()
        for name in self.written:
            lacking = [type(store).__name__ for store in tested.stores
                       if tested.until_answered(store.read, name) != value_of(name)]
            if lacking := lacking + ["ZODB"] * (value_of(name) not in database):
                raise Failure(f"{step}: {tested.name} lacks the write '{name}' in {', '.join(lacking)}")
        self.report(step)

    def of_servers(self, tested: list[str], others: list[str]) -> None:
        members = [self.add(Member, "n1", tested), self.add(Member, "n2", others), self.add(Member, "n3", others)]
        n1, n2, n3 = members
        n1.serve(members, "new")
        n1.http("GET", "/version")
        if "in use by another process" not in (text := n1.tool("serve", *n1.settings(members, "new"), exit_code=1)):
            raise Failure(f"a second process is refused for another reason: {text}")
        n1.kill()
        for member in members:
            member.serve(members, "new")
        self.check("founded", members)

        n1.kill()
        self.write("absent", n2, n3)
        n1.serve(members)
        self.check("killed", members)

        n3.kill()
        n1.kill()
        n1.serve(members)
        n1.until_answered(n1.stores[0].read, "killed")  # The original directory needs only a majority.
        n1.kill()
        original = n1.until_answered(n1.data.rename, self.folder / "original")
        shutil.copytree(original, n1.data)  # It keeps the times that it can set.
        n1.serve(members)
        n1.until_answered(n1.expect_in_log, "the data directory is a copy")
        n3.serve(members)
        self.check("copied", members)

        n1.kill()
        for file in "identity", "identity-copy":
            (n1.data / file).write_bytes(b"damaged")
        n1.serve(members)
        self.check("repaired", members)

        n1.kill()
        n1.until_answered(shutil.rmtree, n1.data)
        n1.serve(members)
        self.check("refilled", members)

        n4 = self.add(Member, "n4", tested)
        n3.tool("member", "add", n4.name, n4.peer_url, "--endpoints", n2.endpoint)
        n4.serve([*members, n4])
        n3.tool("member", "replace", n1.name, n4.name, n4.peer_url, "--endpoints", n2.endpoint)
        members = [n4, n2, n3]
        self.check("replaced", members)
        for member in members:
            if "stores no change" in (self.folder / f"{member.name}.log").read_text(errors="replace"):
                raise Failure(f"{member.name} has not saved the list of members")

        n3.tool("backup", "life.backup", "--endpoints", n4.endpoint)
        for process in self.processes:
            process.kill()
        members = [self.add(Member, "r1", tested), self.add(Member, "r2", others), self.add(Member, "r3", others)]
        for member in members:
            shutil.copy(self.folder / "life.backup", self.folder / f"{member.name}.backup")
            member.tool("restore", f"{member.name}.backup", *member.settings(members, "new"))
        for member in members:
            member.serve(members, "new")
        self.check("restored", members)

        if (answer := members[0].until_answered(members[0].registers.call, b"EVAL", b"return 'n'..1", b"0")) != b"n1":
            raise Failure(f"a script returns {answer!r}")
        self.report("a script has run")
        for member in members:
            member.kill()

    def of_application(self, tested: list[str], others: list[str]) -> None:
        instances = [self.add(Process, "a1", tested), self.add(Process, "a2", others), self.add(Process, "a3", others)]
        a1, a2, _ = instances

        def start(instance: Process) -> None:
            instance.start("--urls", f"http://{stores.HOST}:{instance.port}", f"--Synod:Name={instance.name}",
                           "--environment=Development",
                           *(f"--Synod:Members:{each.name}={each.peer_url}" for each in instances))

        for instance in instances:
            start(instance)
        a1.http("POST", "/stock/pen?count=5&delivery=first")
        a1.kill()
        a2.http("POST", "/stock/pen?count=7&delivery=second")
        start(a1)
        a1.http("POST", "/stock/pen?count=5&delivery=first")  # It counts once.
        if (stock := a1.http("GET", "/stock/pen")) != b"12":
            raise Failure(f"the application has {stock!r} pens instead of 12")
        self.report("an instance of the application was killed, and has caught up")


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--synod", nargs="+", type=shlex.split, default=[], metavar="COMMAND",
                        help="starts the tested member; a second command starts the two others")
    parser.add_argument("--application", nargs="+", type=shlex.split, default=[], metavar="COMMAND",
                        help="the same for Synod.Samples.Inventory")
    parser.add_argument("--port-base", type=int, default=27100, metavar="N", help="the first of 100 ports")
    arguments = parser.parse_args()
    if not arguments.synod and not arguments.application:
        parser.error("give --synod, --application, or both")
    signal.signal(signal.SIGTERM, signal.default_int_handler)  # Otherwise the members would outlive this script.
    with tempfile.TemporaryDirectory(prefix="synod-life-", ignore_cleanup_errors=True) as folder:
        life = Life(pathlib.Path(folder), arguments.port_base)
        try:
            if arguments.application:
                life.of_application(arguments.application[0], arguments.application[-1])
                for process in life.processes:
                    process.kill()
            if arguments.synod:
                life.of_servers(arguments.synod[0], arguments.synod[-1])
        except (Failure, OSError, subprocess.TimeoutExpired) as failure:
            print(f"life.py: {failure}")  # Before and after the logs, because a reader may show only one end.
            for log in sorted(life.folder.glob("*.log")):
                print(f"== {log.name}", *log.read_text(errors="replace").splitlines()[-6:], sep="\n")
            sys.exit(f"life.py: {failure}")
        finally:
            for process in life.processes:
                process.kill()


if __name__ == "__main__":
    main()

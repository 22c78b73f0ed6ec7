#!/usr/bin/env python3
"""Runs synod setup deploy against machines with the real sshd and systemd, while a client writes. It needs root."""
import argparse
import base64
import collections.abc
import http.client
import json
import os
import pathlib
import random
import re
import shutil
import signal
import ssl
import subprocess
import sys
import tempfile
import threading
import time

from machines import Machine, Network, wait_for

COMMAND_SECONDS = 600
PAUSE_SECONDS_MAX = 15  # Longer than a few elections on a busy machine, and shorter than any lost majority here.
ODD_NAME = "it's $(my) prod"
SETTINGS = "/etc/synod/synod.yaml"


class Writer(threading.Thread):
    """Writes numbered keys as the user shop. Each request is a new connection, with the files that shop has then."""

    def __init__(self, network: Network, folder: pathlib.Path) -> None:
        super().__init__(daemon=True)
        self.network = network
        self.take(folder)
        self.acknowledged: list[int] = []
        self.longest_pause = 0.0
        self.is_done = False
        self.start()
        self.await_write()

    def take(self, folder: pathlib.Path, reads_one_authority: bool = False) -> None:
        files = folder / "users/shop"
        authorities = (files / "ca.crt").read_text()
        if reads_one_authority:  # As keytool does.
            authorities = "".join(authorities.partition("-----END CERTIFICATE-----")[:2])
        context = ssl.create_default_context(cadata=authorities)
        context.load_cert_chain(files / "shop.crt", files / "shop.key")
        self.context = context

    def call(self, host: str, action: str, **fields: str) -> str | None:
        body = json.dumps({name: base64.b64encode(text.encode()).decode() for name, text in fields.items()})
        connection = http.client.HTTPSConnection(host, 2379, timeout=3, context=self.context)
        try:
            connection.request("POST", f"/v3/kv/{action}", body)
            answer = connection.getresponse()
            return answer.read().decode() if answer.status == 200 else None
        except (OSError, http.client.HTTPException):
            return None  # The caller tries another member.
        finally:
            connection.close()

    def run(self) -> None:
        number, last, place = 0, time.monotonic(), 0
        while not self.is_done:
            number += 1
            hosts = [machine.host for machine in list(self.network.machines.values())]
            is_written = self.call(hosts[place % len(hosts)], "put", key=f"shop/{number}", value="x") is not None
            self.longest_pause = max(self.longest_pause, time.monotonic() - last)
            if is_written:
                self.acknowledged.append(number)
                last = time.monotonic()
            else:
                place += 1
            time.sleep(0.05)

    def await_write(self) -> None:
        before = len(self.acknowledged)
        wait_for("a write is acknowledged", lambda: len(self.acknowledged) > before + 1)

    def finish(self, machines: list[Machine]) -> None:
        self.await_write()
        self.is_done = True
        self.join()
        print(f"{len(self.acknowledged)} writes, longest pause {self.longest_pause:.1f} s", flush=True)
        assert self.longest_pause < PAUSE_SECONDS_MAX
        self.verify(machines, self.acknowledged)

    def verify(self, machines: list[Machine], numbers: list[int]) -> None:
        for machine in machines:
            answer = self.call(machine.host, "range", key="shop/", range_end="shop0")
            assert answer is not None, f"{machine.host} does not serve shop"
            keys = {base64.b64decode(pair["key"]).decode() for pair in json.loads(answer)["kvs"]}
            assert keys >= {f"shop/{number}" for number in numbers}, f"{machine.host} has lost writes"


class Operator:
    def __init__(self, synod: str, released: str | None, network: Network) -> None:
        self.synod = os.path.abspath(synod)
        self.released = os.path.abspath(released) if released else ""
        self.network = network
        self.folder = network.work / ODD_NAME
        self.machines = network.boot(1, 2, 3)

    def start(self, *words: object, program: str = "") -> subprocess.Popen[str]:
        print("$ synod", *words, flush=True)
        return subprocess.Popen(
            [program or self.synod, *map(str, words)], stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True,
            stdin=subprocess.DEVNULL, env={**os.environ, "SYNOD_PROFILE": str(self.folder)})

    def end(self, process: subprocess.Popen[str]) -> str:
        try:
            output = process.communicate(timeout=COMMAND_SECONDS)[0]
        finally:
            process.kill()
        print(output, end="", flush=True)
        return output

    def run(self, *words: object, code: int = 0, says: str = "", program: str = "") -> str:
        process = self.start(*words, program=program)
        output = self.end(process)
        assert process.returncode == code, f"the exit code is {process.returncode}"
        assert re.search(says, output), f"the output lacks: {says}"
        return output

    def deploy(self, *words: object, code: int = 0, says: str = "") -> str:
        return self.run("setup", "deploy", *words, code=code, says=says)

    def new(self, *words: object, program: str = "") -> None:
        members = [f"n{number}={machine.host}" for number, machine in enumerate(self.machines, 1)]
        self.run("setup", "new", self.folder, *members, *words, program=program)

    def found(self, *words: object) -> Writer:
        self.new(*words)
        self.deploy(says="found the cluster")
        self.run("user", "add", "shop", "--prefix", "shop/")
        return Writer(self.network, self.folder)

    def install(self, number: int, program: str, flags: str = "") -> str:
        """Copies a program and a member's folder to its machine, and installs them there."""
        machine = self.machines[number - 1]
        sources = {"unpacked": pathlib.Path(program).parent, "folder": self.folder / f"members/n{number}"}
        for name, source in sources.items():
            shutil.rmtree(machine.disk / "opt" / name, ignore_errors=True)
            shutil.copytree(source, machine.disk / "opt" / name)
        return machine.shell(f"/opt/unpacked/synod setup install /opt/folder {flags} 2>&1")

    def starts(self) -> list[str]:
        return [machine.service("InvocationID") for machine in self.machines]

    def require_one_at_a_time(self) -> None:
        """The journals show that no member has begun to stop before the previous one was ready again."""
        events = sorted(
            (int(entry["__MONOTONIC_TIMESTAMP"]), entry["JOB_TYPE"], machine.host)
            for machine in self.machines
            for entry in map(json.loads, machine.shell("journalctl -q -o json UNIT=synod.service").splitlines())
            if (entry.get("JOB_TYPE"), entry.get("JOB_RESULT")) in (("stop", None), ("start", "done")))
        stopped: set[str] = set()
        assert any(kind == "stop" for _, kind, _ in events)
        for _, kind, host in events:
            stopped = stopped | {host} if kind == "stop" else stopped - {host}
            assert len(stopped) < 2, events

    def kill_until_done(self, chance: random.Random, *words: object) -> None:
        """Kills each deployment during its first or second step."""
        for _ in range(60):
            process = self.start("setup", "deploy", *words)
            assert process.stdout is not None
            steps = chance.choice([1, 2, 2])
            for line in process.stdout:
                print(line, end="", flush=True)
                steps -= re.match(r"n\d: (?!copy)|found", line) is not None
                if steps == 0:
                    time.sleep(chance.choice([0, 0.05, 0.3, 1]) * chance.random())
                    process.kill()
                    break
            if process.wait() >= 0:
                assert process.returncode == 0
                return
        raise AssertionError("the deployments make no progress")


def first_days(operator: Operator) -> None:
    """Founds a cluster, changes a setting, renews all certificates, and refuses an old copy of the folder."""
    writer = operator.found()
    old_copy = operator.folder.with_name("copy")
    shutil.copytree(operator.folder, old_copy)
    before = operator.starts()
    operator.run("setup", "update", "--renew", says="shop has a new certificate")
    operator.deploy(says="n3: install certificates")
    writer.take(operator.folder)
    operator.run("setup", "update", "--set", "backup-dir=/var/backups/$(id);x")
    operator.deploy("--dry-run", says="n2: drain, and restart for backup-dir")
    assert operator.starts() == before
    operator.deploy()
    assert not set(operator.starts()) & set(before)
    assert operator.machines[0].shell("stat -c %U '/var/backups/$(id);x'") == "synod"
    operator.require_one_at_a_time()
    operator.deploy(says="(?s)Connecting to .*No machine differs")
    operator.run("setup", "update", "--profile", old_copy, "--set", "log-level=warn")
    operator.deploy("--profile", old_copy, code=1, says="newer copy")
    writer.finish(operator.machines)


def kills(operator: Operator) -> None:
    """Kills the command while it founds, restarts, and replaces a member."""
    seed = random.randrange(1 << 32)
    print(f"seed {seed}")
    chance = random.Random(seed)
    operator.new("--serve", "redis,s3")
    operator.kill_until_done(chance)
    operator.run("user", "add", "shop", "--prefix", "shop/")
    writer = Writer(operator.network, operator.folder)
    operator.run("setup", "update", "--set", "log-format=json", "--renew")
    operator.kill_until_done(chance)
    operator.require_one_at_a_time()
    old = operator.machines.pop(0)
    operator.machines += operator.network.boot(4)
    operator.run("setup", "update", "--add", f"n4={operator.machines[2].host}", "--remove", "n1")
    operator.kill_until_done(chance)
    assert (old.service("MainPID"), old.service("NRestarts"), old.service("UnitFileState")) == ("0", "0", "disabled")
    assert old.service("ActiveState") == "inactive"
    old.shell("systemctl start synod")
    wait_for("the removed member ends", lambda: old.service("ExecMainStatus") != "0")
    assert old.service("ActiveState") == "failed", "a removed member must not be restarted"
    writer.finish(operator.machines)


def rivals(operator: Operator) -> None:
    """Two copies of a folder found and change the cluster at the same time."""
    operator.new()
    copy = operator.folder.with_name("copy")
    for setting in ("", "log-format=json"):
        if setting:
            operator.run("user", "add", "shop", "--prefix", "shop/")
            writer = Writer(operator.network, operator.folder)
            operator.run("setup", "update", "--set", setting)
        shutil.copytree(operator.folder, copy, dirs_exist_ok=True)
        both = [operator.start("setup", "deploy", "--profile", folder) for folder in (operator.folder, copy)]
        outputs = [operator.end(process) for process in both]
        assert sum("Plan:" in output for output in outputs) == 1
        assert all(re.search("full strength|another deployment", output) for output in outputs)
        operator.deploy(says="No machine differs")

    # A deployment whose machine sleeps loses its locks, and changes nothing when it wakes up.
    operator.run("setup", "update", "--set", "log-format=")
    sleeper = operator.start("setup", "deploy")
    assert sleeper.stdout is not None
    next(line for line in sleeper.stdout if line.startswith("n1: drain"))
    sleeper.send_signal(signal.SIGSTOP)
    operator.deploy(code=1, says="another deployment")
    wait_for("the locks are free", lambda: all(
        machine.shell("flock -n /run/synod-deploy.lock echo free") for machine in operator.machines))
    operator.deploy()
    before = operator.starts()
    sleeper.send_signal(signal.SIGCONT)
    operator.end(sleeper)
    assert sleeper.returncode == 1 and operator.starts() == before
    operator.deploy(says="No machine differs")
    operator.require_one_at_a_time()
    writer.finish(operator.machines)


def faults(operator: Operator) -> None:
    """An unknown host key, a cut, a setting that prevents the start, lost disks and a lost machine."""
    known = operator.network.known_hosts.read_text()
    operator.new()
    first_copy = operator.folder.with_name("copy")
    shutil.copytree(operator.folder, first_copy)
    operator.network.known_hosts.write_text("")
    operator.deploy(code=1, says="Host key verification failed")
    operator.network.known_hosts.write_text(known)
    operator.deploy()
    operator.run("user", "add", "shop", "--prefix", "shop/")
    writer = Writer(operator.network, operator.folder)
    first, second, third = operator.machines

    third.wipe()
    assert "founder" not in operator.deploy("--profile", first_copy, says="n3: install and start")

    operator.run("setup", "update", "--set", "log-format=json")
    before = operator.starts()
    process = operator.start("setup", "deploy", "--wait", 20)
    assert process.stdout is not None
    next(line for line in process.stdout if line.startswith("n1: drain"))
    wait_for("n1 restarts", lambda: first.service("InvocationID") != before[0])
    wait_for("n1 is ready", lambda: first.service("SubState") == "running")
    third.connect(False)
    operator.end(process)
    assert process.returncode == 1
    third.connect(True)
    operator.deploy()

    before = operator.starts()
    operator.run("setup", "update", "--set", "listen-metrics-urls=http://0.0.0.0:22")
    operator.deploy(code=1, says="(?s)n1 does not stay up.*22")
    assert operator.starts()[1:] == before[1:]
    operator.run("setup", "update", "--set", "listen-metrics-urls=")
    operator.deploy()
    assert operator.starts()[1:] == before[1:]

    second.switch_off()
    operator.deploy(code=1, says="n2 cannot be reached")
    operator.machines = [first, third, *operator.network.boot(4)]
    operator.run("setup", "update", "--add", f"n4={operator.machines[2].host}", "--remove", "n2")
    operator.deploy()
    writer.finish(operator.machines)

    for machine in operator.machines:
        machine.wipe()
    operator.deploy(code=1, says="no member has data")


def authority(operator: Operator) -> None:
    """Replaces the authority, loses the folder twice, and restores onto other machines."""
    writer = operator.found()
    before = operator.starts()
    operator.run("certs", "replace-authority", "--begin", code=4)
    operator.deploy(says="Step 3 of 4: the clients")
    operator.run("check", code=1, says="authority_open")
    writer.verify(operator.machines, [])
    writer.take(operator.folder, reads_one_authority=True)
    writer.verify(operator.machines, [])
    writer.await_write()
    operator.deploy("--clients-ready", says="The authority is replaced")
    writer.verify(operator.machines, [])

    old_copy = operator.folder.with_name("copy")
    shutil.copytree(operator.folder, old_copy)
    operator.run("setup", "update", "--renew")
    operator.deploy()
    operator.run("certs", "revoke", "n1", "root", "--earlier")
    operator.folder = old_copy
    operator.run("setup", "update", "--set", "log-level=warn")
    operator.deploy(code=1, says="synod setup recover")
    assert "newer copy" in operator.install(1, operator.synod)
    operator.run("setup", "recover", old_copy, operator.machines[1].host, says="keeps its authority")
    operator.deploy(says="No machine differs")

    operator.folder = old_copy.with_name("found")
    operator.run("setup", "recover", operator.folder, operator.machines[1].host)
    operator.deploy(says="Step 2 of 4: the clients")
    writer.verify(operator.machines, [])
    operator.run("setup", "update", "--renew", code=1, says="would refuse")
    operator.run("user", "add", "shop")
    writer.take(operator.folder)
    writer.await_write()
    operator.deploy("--clients-ready", says="The authority is replaced")
    assert operator.starts() == before
    writer.finish(operator.machines)

    backup, old = operator.folder.with_name("monday's backup"), operator.folder
    operator.run("backup", backup)
    operator.deploy("--restore", backup, code=1, says="founded before")
    operator.run("setup", "stop", old)
    assert all(machine.service("UnitFileState") == "disabled" for machine in operator.machines)
    operator.machines, operator.folder = operator.network.boot(4, 5, 6), old.with_name("restored")
    operator.new("--from", old)
    operator.deploy(code=1, says="--restore")
    operator.deploy("--restore", backup)
    operator.deploy("--restore", backup, says="No machine differs")
    writer.verify(operator.machines, writer.acknowledged)


def by_hand(operator: Operator) -> None:
    """A deployment goes on from synod setup install and synod member."""
    operator.new()
    assert all("is started" in operator.install(number, operator.synod, "--init") for number in (1, 2, 3))
    assert "founder" not in operator.deploy()
    operator.run("user", "add", "shop", "--prefix", "shop/")
    writer = Writer(operator.network, operator.folder)
    operator.run("setup", "update", "--set", "log-format=json")
    assert "settings have changed" in operator.install(1, operator.synod)
    wait_for("the check knows it", lambda: "restart_due" in operator.end(operator.start("check")))
    operator.deploy(says="n1: drain, and restart for settings that were installed earlier")
    operator.machines += operator.network.boot(4)
    operator.run("member", "add", "n4", f"https://{operator.machines[3].host}:2380")
    operator.run("check", code=1, says="Remedy: Run synod setup deploy --profile")
    operator.deploy(says="n4: install and start")
    operator.run("member", "remove", "n3")
    operator.deploy(says="n3: disable")
    old = operator.machines.pop(2)
    assert (old.service("UnitFileState"), old.service("ActiveState")) == ("disabled", "inactive")
    operator.machines += operator.network.boot(5)
    operator.run("member", "replace", "n4", "n5", f"https://{operator.machines[3].host}:2380", says="removes n4 when")
    operator.deploy(says="(?s)n5: install and start.*n4: disable")
    operator.machines.pop(2)
    writer.finish(operator.machines)


def broken_files(operator: Operator) -> None:
    """A deployment repairs settings that were broken by hand, whether their member runs or not."""
    first, second, third = operator.machines
    before = operator.starts()
    first.shell(f"echo 'no-such-setting: 1' >>{SETTINGS}")
    second.shell(f"echo 'name: [' >>{SETTINGS}")
    third.shell(f"systemctl stop synod; sed -i s/^name:/nme:/ {SETTINGS}")
    operator.deploy("--wait", 60, says="n1: install its settings again")
    assert operator.starts()[:2] == before[:2]
    first.shell(f"echo 'no-such-setting: 1' >>{SETTINGS}")
    operator.run("setup", "update", "--set", "log-format=json")
    operator.deploy("--wait", 60, says="n1: drain, and restart for settings that were installed earlier")
    operator.deploy(says="No machine differs")


def closed_port(operator: Operator) -> None:
    """A setting that shuts the clients out reaches one member, however often the command is repeated."""
    before = operator.starts()
    operator.run("setup", "update", "--set", "listen-client-urls=https://127.0.0.1:2379")
    for _ in range(2):
        operator.deploy("--wait", 20, code=1)
        assert operator.starts()[1:] == before[1:]
    operator.run("setup", "update", "--set", "listen-client-urls=")
    operator.deploy()


def moved_data(operator: Operator) -> None:
    """The operator does what each refusal says, and never has two stopped members."""
    operator.run("setup", "update", "--set", "data-dir=/var/moved")
    for number, machine in enumerate(operator.machines, 1):
        operator.deploy(code=1, says=f"n{number}.*move the data to /var/moved")
        assert all(each.service("SubState") == "running" for each in operator.machines)
        machine.shell("systemctl stop synod; mv /var/lib/synod /var/moved")
    operator.deploy()


def stop_with_old_copy(operator: Operator) -> None:
    """synod setup stop fails unless it has stopped every member. The copy lacks one."""
    copy = operator.folder.with_name("without n4")
    shutil.copytree(operator.folder, copy)
    operator.machines += operator.network.boot(4)
    operator.run("setup", "update", "--add", f"n4={operator.machines[3].host}")
    operator.deploy()
    operator.run("setup", "stop", copy, code=1, says="n4")
    operator.deploy("--start-again")


def stale_profile(operator: Operator) -> None:
    """Neither a reboot nor an ordinary deployment starts a stopped cluster, also from a copy without the mark."""
    copy = shutil.copytree(operator.folder, operator.folder.with_name("before the stop"))
    operator.run("setup", "stop", operator.folder)
    operator.machines[0].switch_off()
    operator.machines[0].boot()
    assert operator.machines[0].service("UnitFileState") == "disabled"
    for folder in (operator.folder, copy):
        operator.deploy("--profile", folder, code=1, says="--start-again")
    assert all(machine.service("MainPID") == "0" for machine in operator.machines)
    operator.deploy("--start-again", says="n1: install and start")
    operator.deploy(says="No machine differs")


def forgotten_stop(operator: Operator) -> None:
    """A restore onto the same machines goes on after its refusal. Its folder accepts their renewed certificates."""
    backup, old = operator.folder.with_name("backup"), operator.folder
    copy = shutil.copytree(old, old.with_name("before the renewal"))
    operator.run("setup", "update", "--renew")
    operator.deploy()
    operator.run("backup", backup)
    operator.folder = old.with_name("restored")
    operator.new("--from", copy, "--set", "data-dir=")
    operator.deploy("--restore", backup, code=1, says="another member or cluster")
    operator.run("setup", "stop", old)
    for machine in operator.machines:
        machine.shell("rm -rf /var/lib/synod /var/moved")
    operator.deploy("--restore", backup, says="found the cluster")


def mistakes(operator: Operator) -> None:
    """Mistakes of an operator, each with the way out."""
    writer = operator.found()
    for mistake in (broken_files, closed_port, moved_data):
        mistake(operator)
    writer.finish(operator.machines)
    stale_profile(operator)
    stop_with_old_copy(operator)
    forgotten_stop(operator)
    writer.verify(operator.machines, writer.acknowledged)


def silent_copy(operator: Operator) -> None:
    """A deployment that falls silent in the middle of a file frees its locks, too."""
    operator.new()
    backup = operator.folder.with_name("backup")
    with backup.open("wb") as file:
        file.truncate(2 << 30)
    first = operator.machines[0]
    sleeper = operator.start("setup", "deploy", "--restore", backup)
    wait_for("the copy has begun", (first.disk / "var/lib/synod-restore/backup").exists)
    sleeper.send_signal(signal.SIGSTOP)
    wait_for("the lock is free", lambda: first.shell("flock -n /run/synod-deploy.lock echo free"))
    sleeper.send_signal(signal.SIGCONT)
    operator.end(sleeper)
    assert sleeper.returncode == 1
    operator.deploy(says="found the cluster")
    assert not (first.disk / "var/lib/synod-restore").exists()


def upgrade(operator: Operator) -> None:
    """Upgrades a cluster that the last release has installed by hand. One member goes ahead, and back."""
    operator.new("--serve", "redis,s3", program=operator.released)
    assert all("is started" in operator.install(number, operator.released, "--init") for number in (1, 2, 3))
    wait_for("the cluster serves", lambda: operator.start("put", "a", "b", program=operator.released).wait() == 0)
    operator.run("user", "add", "shop", "--prefix", "shop/", program=operator.released)
    writer = Writer(operator.network, operator.folder)
    first = operator.machines[0]
    version = operator.run("--version").strip()

    assert "runs another program" in operator.install(1, operator.synod)
    wait_for("n1 is drained", lambda: operator.start("member", "drain", "n1").wait() == 0)
    first.shell("systemctl stop synod")
    assert "is started" in operator.install(1, operator.synod)
    assert first.shell("synod --version") == version
    wait_for("both versions read each other's reports", lambda: not re.search(
        "unchecked|not checked|down", operator.end(operator.start("check"))))
    released = pathlib.Path(operator.released).parent
    operator.deploy("--program", released, says=f"n1: drain, and restart for the program from {re.escape(version)} to")
    assert first.shell("synod --version") != version

    operator.deploy(says="n3: drain, and restart for the program.*the way back")
    assert all(machine.shell("synod --version") == version for machine in operator.machines)
    wait_for("the new format begins", lambda: first.shell("head -1 /var/lib/synod/identity").endswith("9"))
    operator.deploy("--program", released, code=1, says="the way back to .* has ended")
    operator.require_one_at_a_time()
    writer.finish(operator.machines)


SCENARIOS: dict[str, collections.abc.Callable[[Operator], None]] = {
    each.__name__.replace("_", "-"): each
    for each in (first_days, kills, rivals, faults, authority, by_hand, mistakes, silent_copy, upgrade)}


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("synod", help="the executable")
    parser.add_argument("scenario", choices=SCENARIOS)
    parser.add_argument("--released", help="the executable of the last release, for upgrade")
    arguments = parser.parse_args()
    if os.getpid() != 1:  # When this process ends, so do all machines.
        os.execvp("unshare", ["unshare", "--mount", "--net", "--pid", "--kill-child", "--mount-proc",
                              sys.executable, "-B", *sys.argv])
    with tempfile.TemporaryDirectory(prefix="synod-deploy-") as work:
        network = Network(pathlib.Path(work))
        try:
            SCENARIOS[arguments.scenario](Operator(arguments.synod, arguments.released, network))
        except AssertionError:
            for machine in network.machines.values():
                if machine.process is not None:
                    print(machine.host, machine.shell("journalctl -q -n 15 -u synod"))
            raise
        finally:
            network.close()


if __name__ == "__main__":
    main()

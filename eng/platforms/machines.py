"""Machines for tests of deployments: each has its own network, files, systemd and sshd. They need root."""
import collections.abc
import json
import os
import pathlib
import shutil
import subprocess
import sys
import time

STEP_SECONDS = 120
NETWORK = "10.77.0"


def run(*words: object) -> str:
    return subprocess.run([str(word) for word in words], check=True, stdout=subprocess.PIPE, text=True,
                          stdin=subprocess.DEVNULL, timeout=STEP_SECONDS).stdout


def wait_for(what: str, condition: collections.abc.Callable[[], object]) -> None:
    deadline = time.monotonic() + STEP_SECONDS
    while not condition():
        if time.monotonic() > deadline:
            raise AssertionError(f"in vain: {what}")
        time.sleep(0.1)


def own_control_group() -> pathlib.Path:
    mount = run("findmnt", "--types", "cgroup2", "--output", "TARGET", "--noheadings", "--first-only").strip()
    lines = pathlib.Path("/proc/self/cgroup").read_text().splitlines()
    return pathlib.Path(mount + next(line[3:] for line in lines if line.startswith("0::")))


class Machine:
    def __init__(self, work: pathlib.Path, number: int) -> None:
        self.host = f"{NETWORK}.{number}"
        self.disk = work / f"machine-{number}"
        self.hardware_address = f"02:00:00:00:01:{number:02x}"  # The neighbours remember it across a boot.
        self.link = f"link{number}"
        self.group = own_control_group() / f"{work.name}-{number}"
        self.process: subprocess.Popen[bytes] | None = None
        self.init = ""

    def boot(self) -> None:
        self.group.mkdir()
        script = pathlib.Path(__file__).with_name("machine.sh")
        self.process = subprocess.Popen(
            ["sh", "-c", 'echo $$ >"$0/cgroup.procs" && exec "$@"', self.group, "unshare", "--mount", "--net", "--pid",
             "--uts", "--ipc", "--cgroup", "--kill-child", "--mount-proc", script, self.disk], stdin=subprocess.DEVNULL)
        children = pathlib.Path(f"/proc/{self.process.pid}/task/{self.process.pid}/children")
        wait_for("the machine has a process", children.read_text)
        self.init = children.read_text().strip()
        run("ip", "link", "add", self.link, "type", "veth", "peer", "name", "eth0", "address", self.hardware_address,
            "netns", self.init)
        run("ip", "link", "set", self.link, "master", "lan", "up")
        for words in (["link", "set", "lo", "up"], ["address", "add", f"{self.host}/24", "dev", "eth0"],
                      ["link", "set", "eth0", "up"]):
            run("nsenter", "--target", self.init, "--net", "ip", *words)
        wait_for("sshd listens", lambda: run("nsenter", "--target", self.init, "--net", "ss", "-Hlt", "sport = 22"))

    def shell(self, line: str) -> str:
        """Runs a line as root, and returns its output whatever its exit code is."""
        return run("nsenter", "--target", self.init, "--all", "sh", "-c", f"{line}; true").strip()

    def service(self, name: str) -> str:
        return self.shell(f"systemctl show synod --value --property {name}")

    def connect(self, is_connected: bool) -> None:
        run("ip", "link", "set", self.link, "up" if is_connected else "down")

    def switch_off(self) -> None:
        if self.process is None:
            return
        run("ip", "link", "delete", self.link)
        self.process.kill()
        self.process.wait()
        self.process = None
        wait_for("all processes end", lambda: "populated 0" in (self.group / "cgroup.events").read_text())
        for directory, _, _ in os.walk(self.group, topdown=False):
            os.rmdir(directory)

    def wipe(self) -> None:
        self.switch_off()
        shutil.rmtree(self.disk)
        self.boot()


class Network:
    """The operator's machine. Its ssh has a key, and knows the key of all hosts."""

    def __init__(self, work: pathlib.Path) -> None:
        if any(link and link["ifname"] != "lo" for link in json.loads(run("ip", "-json", "link", "show", "up"))):
            sys.exit("This needs a network of its own.")
        self.work = work
        self.machines: dict[int, Machine] = {}
        run("ip", "link", "set", "lo", "up")
        run("ip", "link", "add", "lan", "type", "bridge")
        run("ip", "address", "add", f"{NETWORK}.254/24", "dev", "lan")
        run("ip", "link", "set", "lan", "address", "02:00:00:00:00:01", "up")
        for name in ("host-key", "operator-key"):
            run("ssh-keygen", "-q", "-t", "ed25519", "-N", "", "-f", work / name)
        self.known_hosts = work / "known_hosts"
        self.known_hosts.write_text(f"{NETWORK}.* {(work / 'host-key.pub').read_text()}")
        (work / "ssh_config").write_text(
            f"User deployer\nIdentityFile {work}/operator-key\nIdentitiesOnly yes\nBatchMode yes\n"
            f"UserKnownHostsFile {self.known_hosts}\n")
        run("mount", "--bind", work / "ssh_config", "/etc/ssh/ssh_config")

    def boot(self, *numbers: int) -> list[Machine]:
        for number in numbers:
            self.machines[number] = Machine(self.work, number)
            self.machines[number].boot()
        return [self.machines[number] for number in numbers]

    def close(self) -> None:
        for machine in self.machines.values():
            machine.switch_off()
        run("umount", "/etc/ssh/ssh_config")
        run("ip", "link", "delete", "lan")

#!/usr/bin/env python3
"""Upgrades three nodes of the previous version one by one, while a client writes keys and registers.

Every mixture of versions must take writes, also while one node is down. No acknowledged write may be lost. A change of
members must be refused until the last node is upgraded. The previous version is built from the history of this
repository, once, below artifacts/.
"""
import argparse
import base64
import http.client
import itertools
import pathlib
import socket
import subprocess
import sys
import tempfile
import threading
import time

ROOT = pathlib.Path(__file__).resolve().parent.parent
sys.path.insert(0, str(ROOT / "bench"))
import faults
import members

# The last commit of the feature level before the present one.
PREVIOUS = "e884c282"
PORT_BASE = 26100
REDIS_PORT_OFFSET = 40
WRITES_PER_STEP = 30


def build_previous():
    folder = ROOT / "artifacts" / f"version-{PREVIOUS}"
    if not (folder / "synod").exists():
        with tempfile.TemporaryDirectory() as source:
            subprocess.run(["tar", "x", "-C", source], check=True,
                           input=subprocess.check_output(["git", "archive", PREVIOUS], cwd=ROOT))
            subprocess.run(["dotnet", "build", "src/Synod.Server", "-c", "Release", "-v", "q", "-o", folder,
                            "-p:RunAnalyzers=false"], check=True, cwd=source)
    return str(folder / "synod")


def use(node, executable):
    node.program = [executable, "serve", "--listen-redis-urls", f"redis://127.0.0.1:{node.client + REDIS_PORT_OFFSET}"]


def redis(node, command):
    with socket.create_connection(("127.0.0.1", node.client + REDIS_PORT_OFFSET), 10) as connection:
        connection.sendall(f"{command}\r\n".encode())
        return connection.recv(100)


def encoded(text):
    return base64.b64encode(text.encode()).decode()


class Writer(threading.Thread):
    """Writes each name as a key and as a register, through all nodes in turn."""

    def __init__(self, nodes):
        super().__init__(daemon=True)
        self.acknowledged = {node: [] for node in nodes}
        self.ended = threading.Event()

    def run(self):
        for number, node in enumerate(itertools.cycle(self.acknowledged)):
            if self.ended.wait(0.01):
                return
            try:
                node.post("/v3/kv/put", {"key": encoded(f"k{number}"), "value": encoded("x")}, timeout=5)
                if redis(node, f"SET k{number} x") == b"+OK\r\n":
                    self.acknowledged[node].append(f"k{number}")
            except (OSError, ValueError, http.client.HTTPException):
                continue  # The node is down. The write does not count as acknowledged.

    def expect_progress(self, nodes, state):
        goals = {node: len(self.acknowledged[node]) + WRITES_PER_STEP for node in nodes}
        deadline = time.monotonic() + faults.READY_SECONDS
        while any(len(self.acknowledged[node]) < goal for node, goal in goals.items()):
            if time.monotonic() > deadline:
                sys.exit(f"No writes while {state}.")
            time.sleep(0.05)
        print(f"Writes go on while {state}.", flush=True)


def expect_no_member_change(node):
    try:
        node.post("/v3/cluster/member/add", {"peerURLs": ["http://127.0.0.1:1"]}, timeout=20)
    except OSError as refusal:
        if "version" in str(refusal):
            return
        raise
    sys.exit("A member was added while a node of the previous version runs.")


def upgrade(cluster, new):
    writer = Writer(cluster.nodes)
    writer.start()
    writer.expect_progress(cluster.nodes, "all nodes are old")
    for node in cluster.nodes:
        node.process.terminate()
        node.process.wait()
        writer.expect_progress(faults.survivors(cluster, node), f"{node.name} is down")
        use(node, new)
        node.start(cluster.text)
        writer.expect_progress(cluster.nodes, f"{node.name} is new")
        if node is not cluster.nodes[-1]:
            expect_no_member_change(node)
    members.wipe(cluster.nodes[0])
    members.refill(cluster, cluster.nodes[0])
    writer.expect_progress(cluster.nodes, "a wiped node votes again")
    writer.ended.set()
    writer.join()
    return list(itertools.chain(*writer.acknowledged.values()))


def verify(node, names):
    found = node.post("/v3/kv/range", {"key": encoded("k"), "range_end": encoded("l")}, timeout=20)
    keys = {pair["key"] for pair in found["kvs"]}
    lost = [name for name in names if encoded(name) not in keys or redis(node, f"GET {name}") != b"$1\r\nx\r\n"]
    if lost:
        sys.exit(f"{node.name} lacks {len(lost)} acknowledged writes, the first is {lost[0]}.")


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--old", help=f"an executable (default: a build of {PREVIOUS})")
    parser.add_argument("--new", default=str(ROOT / "artifacts/synod/synod"), help="an executable")
    arguments = parser.parse_args()
    old = arguments.old or build_previous()
    with tempfile.TemporaryDirectory(prefix="synod-upgrade-") as data:
        cluster = faults.Cluster("n", PORT_BASE, data, [])
        try:
            for node in cluster.nodes:
                use(node, old)
            cluster.start()
            names = upgrade(cluster, arguments.new)
            for node in cluster.nodes:
                verify(node, names)
        except BaseException:
            for log in sorted(pathlib.Path(data).glob("*.log")):
                print(log.name, *log.read_text().splitlines()[-20:], sep="\n")
            raise
        finally:
            cluster.end()
    print(f"All {len(names)} acknowledged keys and registers are on every node.")


if __name__ == "__main__":
    main()

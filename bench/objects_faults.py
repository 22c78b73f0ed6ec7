#!/usr/bin/env python3
"""Kills nodes while unmodified ZEO clients commit on all of them, and then checks what every node has.

Each transaction moves money between two accounts in a BTree, and adds a link with a blob to a list. At the end the
list must contain every acknowledged transaction once, explain every balance, and have every blob.
Needs ZEO for Python. See bench/README.md.
"""

import hashlib
import logging
import multiprocessing
import random
import subprocess
import sys
import tempfile

import harness

with harness.packages("ZEO"):
    import ZEO
    from BTrees.IIBTree import IIBTree
    from persistent.mapping import PersistentMapping
    from ZODB.blob import Blob
    from ZODB.POSException import ConflictError
    from ZEO.Exceptions import ClientDisconnected

NODES = 3
ACCOUNTS = 1000
COMMITS_BETWEEN_KILLS = 100
WAIT_SECONDS = 120


def open_database(ports, data):
    return ZEO.DB([("127.0.0.1", port) for port in ports], blob_dir=tempfile.mkdtemp(dir=data),
                  wait_timeout=WAIT_SECONDS, server_sync=True)


def content_of(name):
    """Some blobs have several chunks."""
    digest = hashlib.sha256(repr(name).encode()).digest()
    return digest * (1 + digest[0] * 20)


def write(client, ports, data, stop, commits, results):
    """Commits until the end. Reports the transactions that were acknowledged, and those with an unknown outcome."""
    logging.disable()  # ZODB logs every lost connection with a stack trace.
    database, acknowledged, unknown, number = open_database(ports, data), [], [], 0
    while not stop.is_set():
        number += 1
        name, (payer, payee), amount = (client, number), random.sample(range(ACCOUNTS), 2), random.randint(1, 99)
        try:
            with database.transaction() as connection:
                accounts, head = connection.root.accounts, connection.root.lists[client % NODES]
                accounts[payer] -= amount
                accounts[payee] += amount
                head["first"] = PersistentMapping(
                    name=name, transfer=(payer, payee, amount), blob=Blob(content_of(name)), next=head["first"])
            acknowledged.append(name)
            commits.release()
        except ConflictError:
            pass  # The check fails if this transaction is in a list.
        except ClientDisconnected:
            unknown.append(name)
    database.close()
    results.put((acknowledged, unknown))


def check(port, data, acknowledged, unknown):
    """Returns the transactions that a node has."""
    database, names, balances = open_database([port], data), [], dict.fromkeys(range(ACCOUNTS), 0)
    with database.transaction() as connection:
        for head in connection.root.lists:
            link = head["first"]
            while link is not None:
                payer, payee, amount = link["transfer"]
                balances[payer] -= amount
                balances[payee] += amount
                with link["blob"].open() as blob:
                    expect(blob.read() == content_of(link["name"]), f"the blob of {link['name']} is wrong")
                names.append(link["name"])
                link = link["next"]
        expect(dict(connection.root.accounts) == balances, "a transaction was applied by half")
    database.close()
    expect(len(set(names)) == len(names), "a transaction was applied twice")
    expect(acknowledged <= set(names), f"acknowledged transactions are lost: {acknowledged - set(names)}")
    expect(set(names) <= acknowledged | unknown, "a transaction with a conflict was applied")
    return names


def expect(condition, problem):
    if not condition:
        sys.exit(problem)


def wait_for(commits):
    expect(all(commits.acquire(timeout=WAIT_SECONDS) for _ in range(COMMITS_BETWEEN_KILLS)), "the clients do not commit")


def start(options, data, node):
    url = lambda offset: f"http://127.0.0.1:{options.port_base + offset}"
    return subprocess.Popen(
        [options.synod, "serve", "--name", f"n{node}", "--data-dir", f"{data}/n{node}", "--log-level", "error",
         "--listen-zeo-urls", f"zeo://127.0.0.1:{options.port_base + node}", "--listen-client-urls", url(3 + node),
         "--listen-peer-urls", url(6 + node), "--initial-cluster", ",".join(f"n{n}={url(6 + n)}" for n in range(NODES))])


def run(options, data, nodes):
    ports = [options.port_base + node for node in range(NODES)]
    database = open_database(ports, data)
    with database.transaction() as connection:
        connection.root.accounts = IIBTree(dict.fromkeys(range(ACCOUNTS), 0))
        connection.root.lists = tuple(PersistentMapping(first=None) for _ in range(NODES))
    database.close()
    context = multiprocessing.get_context("spawn")
    stop, commits, results = context.Event(), context.Semaphore(0), context.Queue()
    clients = [context.Process(target=write, args=(client, ports, data, stop, commits, results), daemon=True)
               for client in range(options.clients)]
    for client in clients:
        client.start()
    for kill in range(options.kills):
        wait_for(commits)
        victims = range(NODES) if kill % 5 == 4 else [kill % NODES]
        print(f"kill {kill + 1} of {options.kills}: {', '.join(f'n{node}' for node in victims)}", flush=True)
        for node in victims:
            nodes[node].kill()
        for node in victims:
            nodes[node].wait()
            nodes[node] = start(options, data, node)
    wait_for(commits)
    stop.set()
    reports = [results.get(timeout=2 * WAIT_SECONDS) for _ in clients]
    acknowledged, unknown = ({name for report in reports for name in report[kind]} for kind in (0, 1))
    found = [check(port, data, acknowledged, unknown) for port in ports]
    expect(all(names == found[0] for names in found), "the nodes differ")
    print(f"Every node has all {len(acknowledged)} acknowledged transactions, "
          f"and {len(found[0]) - len(acknowledged)} of the {len(unknown)} whose outcome was unknown.")


def main():
    parser = harness.parser(__doc__, port_base=24850, ports=9)
    parser.add_argument("--kills", type=int, default=10, help="every fifth one ends all nodes")
    parser.add_argument("--clients", type=int, default=6)
    options = parser.parse_args()
    harness.need_ports(range(options.port_base, options.port_base + 9))
    with harness.data_folder(options.data) as data:
        nodes = [start(options, data, node) for node in range(NODES)]
        try:
            run(options, data, nodes)
        finally:
            for node in nodes:
                node.kill()
                node.wait()


if __name__ == "__main__":
    harness.run(main)

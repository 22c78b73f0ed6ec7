#!/usr/bin/env python3
"""Compares the registers of three nodes with a C program that makes only their packets and syncs.

The ratio estimates how much faster the registers could become on this machine, if all their other work were free.
Linux only. See bench/README.md.
"""

import pathlib
import statistics
import subprocess

import faults
import harness
import registers
from two_builds import ROUNDS_MIN, describe_ratio, processes, redis_benchmark
from warm_up import until_compiled

PORTS = 50
REQUESTS = {"set": 10_000, "get": 20_000}


def compare(command, cluster, model_port, rounds):
    def rate(port):
        return float(redis_benchmark(port, command, REQUESTS[command])["rps"])

    until_compiled(processes(cluster), lambda: [rate(node.redis) for node in cluster.nodes])
    rate(model_port)
    synod, model = [], []
    for number in range(rounds):
        turns = [(synod, cluster.nodes[number % faults.NODES].redis), (model, model_port)]
        for rates, port in turns if number % 2 else reversed(turns):
            rates.append(rate(port))
    print(f"| {command.upper()} | {statistics.median(synod):,.0f} | {statistics.median(model):,.0f} |",
          describe_ratio(synod, model), "|", flush=True)


def main():
    parser = harness.parser(__doc__, port_base=25600, ports=PORTS)
    parser.add_argument("--rounds", type=harness.positive, default=24, metavar="N",
                        help="of each command (default: %(default)s)")
    arguments = parser.parse_args()
    if arguments.rounds < ROUNDS_MIN:
        parser.error(f"--rounds must be at least {ROUNDS_MIN}, so that each node and each order has its turn")
    harness.need("redis-benchmark", "redis-tools")
    harness.need("gcc", "gcc")
    port = arguments.port_base + PORTS - 1
    harness.need_ports([port])
    with harness.data_folder(arguments.data) as data:
        program = pathlib.Path(data, "model")
        subprocess.run(["gcc", "-O2", "-pthread", "-o", program, pathlib.Path(__file__).with_suffix(".c")], check=True)
        cluster = registers.SynodCluster(arguments.port_base, data, arguments.synod)
        with subprocess.Popen([program, str(port), data], stdout=subprocess.PIPE) as model:
            try:
                if not model.stdout.readline():
                    harness.fail("the model does not start")
                cluster.start()
                print("| command | Synod, requests/s | model | model / Synod |\n|---|---:|---:|---:|", flush=True)
                for command in REQUESTS:
                    compare(command, cluster, port, arguments.rounds)
            finally:
                model.kill()
                cluster.end()


if __name__ == "__main__":
    harness.run(main)

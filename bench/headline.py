#!/usr/bin/env python3
"""Repeats the headline benchmarks beside their peers, and writes one table and one chart.

It compares the keys and a failover with etcd, and Redis's commands with one Redis. With --minio or
--garage, it compares the object store too. That takes about ten minutes, on a machine that does nothing else.
"""
# mypy: allow-untyped-calls

import argparse
import html
import json
import math
import os
import pathlib
import re
import statistics
import subprocess
import sys
from collections.abc import Iterator
from typing import NamedTuple

import harness

HERE = pathlib.Path(__file__).parent
SHAPES = {"put-64": "puts, 64 in flight", "get-64": "linearizable gets, 64 in flight", "put-1": "puts of one client"}
ROW_PIXELS, WIDTH_PIXELS, LABEL_PIXELS, MARGIN_PIXELS = 26, 860, 400, 60


class Result(NamedTuple):
    load: str
    peer: str
    ours: float
    theirs: float
    unit: str = "/s"

    @property
    def ratio(self) -> float:
        """Above 1, Synod is better."""
        return self.ours / self.theirs if self.unit == "/s" else self.theirs / self.ours


def output_of(*command: object) -> str:
    return subprocess.check_output([str(word) for word in command], text=True)


def version_of(program: str) -> str:
    found = re.search(r"\d+\.\d+[\w.+]*", output_of(program, "--version"))
    return found[0] if found else "of an unknown version"


def bench(script: str, options: argparse.Namespace, *arguments: object) -> str:
    print(f"{script} ...", file=sys.stderr)
    return output_of(
        HERE / script, "--synod", options.synod, "--data", options.data, "--port-base", options.port_base, *arguments)


def cells_of(table: str) -> list[list[str]]:
    return [[cell.strip() for cell in line.strip("|").split("|")] for line in table.splitlines() if line[:2] == "| "]


def keys(options: argparse.Namespace, scratch: pathlib.Path) -> Iterator[Result]:
    etcd = f"etcd {version_of('etcd')}"
    bench("compare.sh", options, "--rounds", options.rounds, "--seconds", options.seconds, "--warmup", 20000,
          "--keys", options.keys, "--shapes", ",".join(SHAPES), "--results", scratch)
    runs = [json.loads(line) for line in next(scratch.glob("*.jsonl")).read_text().splitlines()]
    if any(run["result"]["failures"] for run in runs):
        harness.fail("requests have failed, so the rates mean nothing; bench/compare.sh shows them")
    for shape, load in SHAPES.items():
        ours, theirs = (
            statistics.median(run["result"]["throughput"] for run in runs if (run["shape"], run["system"]) == wanted)
            for wanted in ((shape, "synod"), (shape, "etcd")))
        yield Result(load, etcd, ours, theirs)
    rows = cells_of(bench("faults.py", options, "--faults", "kill", "--rounds", options.rounds))[1:]
    pauses = {row[1]: 1000 * float(row[2]) for row in rows if row[0] == rows[0][0]}
    yield Result("pause of writes when the leader is killed", etcd, pauses["synod"], pauses["etcd"], " ms")


def registers(options: argparse.Namespace) -> Iterator[Result]:
    rows = cells_of(bench("registers.py", options, "--rounds", options.rounds, "--seconds", options.seconds))[1:]
    rates = {(row[0], row[1]): float(row[2].replace(",", "")) for row in rows}
    redis = f"one Redis {version_of('redis-benchmark')}"
    for command in "SET", "GET":
        yield Result(command, redis, rates[command, "synod"], rates[command, "redis"])


def objects(options: argparse.Namespace) -> Iterator[Result]:
    peers = [f"--{name}={path}" for name in ("minio", "garage") if (path := getattr(options, name))]
    for line in bench("s3.py", options, "--seconds", options.seconds, *peers).splitlines() if peers else []:
        if "ratio to the faster peer" in line:
            rates = {name: float(rate) for name, rate in re.findall(r"(\w+) ([\d.]+)/s", line)}
            ours, faster = rates.pop("Synod"), max(rates, key=rates.__getitem__)
            yield Result(f"S3 {line.split(':')[0]}", faster, ours, rates[faster])


def short(number: float) -> str:
    """Three digits, because the next run changes the others."""
    return f"{float(f'{number:.3g}'):,g}"


def table(results: list[Result], synod: str) -> str:
    lines = [f"Synod {version_of(synod)}, on {os.cpu_count()} processors:", "",
             "| load | Synod | peer | its result | Synod's advantage |", "|---|---:|---|---:|---:|"]
    lines += [f"| {each.load} | {short(each.ours)}{each.unit} | {each.peer} | {short(each.theirs)}{each.unit} "
              f"| {short(each.ratio)} |" for each in results]
    return "\n".join(lines) + "\n"


def chart(results: list[Result]) -> str:
    """Bars from the peer's result, on a logarithmic scale. So half as fast is as long as twice as fast."""
    sizes = [math.log(each.ratio) for each in results]
    low, high = min(0.0, *sizes), max(0.0, *sizes)
    scale = (WIDTH_PIXELS - LABEL_PIXELS - MARGIN_PIXELS) / (high - low or 1)
    even, height = LABEL_PIXELS - low * scale, ROW_PIXELS * (len(results) + 1) + 8
    parts = [f'<svg xmlns="http://www.w3.org/2000/svg" width="{WIDTH_PIXELS}" height="{height}" '
             'font-family="sans-serif" font-size="13"><rect width="100%" height="100%" fill="white"/>',
             f'<text x="{even:.0f}" y="18" text-anchor="middle">equal</text>']
    for place, (each, size) in enumerate(zip(results, sizes), 1):
        y, end = place * ROW_PIXELS, even + size * scale
        parts += [f'<text x="8" y="{y + 15}">{html.escape(f"{each.load}, beside {each.peer}")}</text>',
                  f'<rect x="{min(even, end):.0f}" y="{y}" width="{abs(end - even):.0f}" height="20" '
                  f'fill="{"#4f46e5" if size > 0 else "#a04d00"}"/>',
                  f'<text x="{max(even, end) + 6:.0f}" y="{y + 15}">{short(each.ratio)} ×</text>']
    return "\n".join([*parts, f'<path d="M{even:.0f} 22V{height}" stroke="black"/></svg>\n'])


def main() -> None:
    parser = harness.parser(__doc__, port_base=26500, ports=300)
    for peer in "etcd", "minio", "garage":
        parser.add_argument(f"--{peer}", type=harness.executable, metavar="PATH", help=f"the executable of {peer}")
    for name, default in ("rounds", 5), ("seconds", 2), ("keys", 50000):
        parser.add_argument(f"--{name}", type=harness.positive, default=default, help="(default: %(default)s)")
    parser.add_argument("--results", type=pathlib.Path, default=HERE / "results", metavar="DIR",
                        help="gets headline.md and headline.svg (default: %(default)s)")
    options = parser.parse_args()
    with harness.data_folder(options.data) as folder:
        scratch = pathlib.Path(folder)
        if options.etcd:
            (scratch / "etcd").symlink_to(options.etcd)  # The other scripts take it from PATH.
            os.environ["PATH"] = f"{scratch}{os.pathsep}{os.environ['PATH']}"
        for tool, package in ("etcd", "etcd-server"), ("redis-benchmark", "redis-tools"):
            harness.need(tool, package)
        if options.minio or options.garage:
            harness.need("etcdctl", "etcd-client")  # Otherwise the last script would fail after minutes.
        results = [*keys(options, scratch), *registers(options), *objects(options)]
    options.results.mkdir(parents=True, exist_ok=True)
    text = table(results, options.synod)
    (options.results / "headline.md").write_text(text, encoding="utf-8")
    (options.results / "headline.svg").write_text(chart(results), encoding="utf-8")
    print(text, end="")


if __name__ == "__main__":
    harness.run(main)

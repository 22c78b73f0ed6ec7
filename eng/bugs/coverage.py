#!/usr/bin/env python3
"""Measures which lines of the node's projects the simulator alone runs.

  eng/bugs/coverage.py            the share of each project
  eng/bugs/coverage.py --lines    also the lines that no world has run

It runs the simulator's tests with coverlet, so SYNOD_SEEDS applies. The real disks, the disks in memory and the reader
of etcd's files are counted apart, because the simulator takes the place of the first two, and has no use for the third.
"""
import argparse
import collections
import pathlib
import shutil
import subprocess
import sys
from xml.etree import ElementTree

ROOT = pathlib.Path(__file__).resolve().parents[2]
RESULTS = ROOT / "artifacts" / "coverage"
PROJECTS = ("Engine", "Registers", "Blobs", "Storage", "Node")
NOT_SIMULATED = ("Disks", "Memory", "Bolt")


def measure(test_filter: str) -> int:
    """Runs the tests, and returns their exit code."""
    shutil.rmtree(RESULTS, ignore_errors=True)
    included = ",".join(f"[Synod.{project}]*" for project in PROJECTS)
    collector = f"XPlat Code Coverage;Include={included};SingleHit=true;ExcludeByFile=**/obj/**"
    command = ["dotnet", "test", "tests/Synod.Simulation.Tests", "-c", "Release", "--nologo", "--filter", test_filter]
    return subprocess.call([*command, "--collect", collector, "--results-directory", str(RESULTS)], cwd=ROOT)


def read_hits() -> dict[str, dict[int, bool]]:
    """For each file below src/, whether each line has run."""
    hits: dict[str, dict[int, bool]] = collections.defaultdict(dict)
    for report in RESULTS.glob("*/coverage.cobertura.xml"):
        for each in ElementTree.parse(report).iter("class"):
            lines = hits[each.attrib["filename"].replace("\\", "/").split("src/")[-1]]
            for line in each.iter("line"):
                number = int(line.attrib["number"])
                lines[number] = lines.get(number, False) or line.attrib["hits"] != "0"
    return hits


def part_of(file: str) -> str:
    _group, project, folder, *_ = file.split("/")
    return f"{project}, not simulated" if project == "Synod.Storage" and folder in NOT_SIMULATED else project


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--lines", action="store_true", help="list the lines that have not run")
    parser.add_argument("--filter", default="Category!=Long", help="the tests, as for dotnet test")
    parser.add_argument("--again", action="store_true", help="print the last measurement")
    options = parser.parse_args()
    code = 0 if options.again else measure(options.filter)
    parts: dict[str, list[bool]] = collections.defaultdict(list)
    for file, lines in sorted(read_hits().items()):
        parts[part_of(file)] += lines.values()
        missed = [str(number) for number, has_run in sorted(lines.items()) if not has_run]
        if options.lines and missed:
            print(f"{file}: {' '.join(missed)}")
    for part, runs in sorted(parts.items()):
        print(f"{part:32}{100 * sum(runs) / len(runs):5.1f} % of {len(runs)} lines")
    return code if parts else 1


if __name__ == "__main__":
    sys.exit(main())

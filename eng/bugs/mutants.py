#!/usr/bin/env python3
"""Draws random mutants of the code that decides about safety, and looks for a test that fails with each.

  eng/bugs/mutants.py                       60 mutants of each area in eng/bugs/mutants/areas.json
  eng/bugs/mutants.py --skip 60 --count 20  the next 20 of each area
  eng/bugs/mutants.py --seed 2              another sample
  eng/bugs/mutants.py --again LeaseTests    tries the survivors against new or changed tests whose names match
  eng/bugs/mutants.py --report              prints the results so far, and runs nothing

Stryker.NET makes the mutants, and compiles them into copies of the assemblies. Every test first runs without a mutant,
and notes the mutants that it reaches. A mutant then gets these tests, until one fails or its budget is used up.
All times are processor time. An interrupted run continues from its files in artifacts/mutants.

A survivor fails the run. Write a test that kills it, or say why it is harmless in eng/bugs/mutants/harmless.txt.
"""
import argparse
import collections
import dataclasses
import hashlib
import json
import os
import pathlib
import re
import shutil
import subprocess
import sys
from typing import Any

ROOT = pathlib.Path(__file__).resolve().parents[2]
TOOL = ROOT / "eng" / "bugs" / "mutants"
OUTPUT = "bin/Release/net11.0"
STRYKER_VERSION = "5.1.0"
STRYKER = ROOT / "artifacts" / "tools" / f"stryker-{STRYKER_VERSION}"
PROGRAM = ["dotnet", str(TOOL / OUTPUT / "Synod.Mutants.dll")]

# The tests of the APIs and of real processes are left out, because they depend on the wall clock.
PROJECTS = [f"Synod.{name}.Tests" for name in (
    "Paxos", "Explorer", "Storage", "Engine", "KeyValue", "Registers", "Blobs", "Objects", "ZooKeeper", "Simulation")]

NO_MUTANT = -1
# Mutants of each area that are compiled. Samples within this number share one measurement of the tests.
DRAWN_PER_AREA = 90
# A slower test is not used. Neither are the further cases of a theory or a world that has taken the second time.
TEST_SECONDS_MAX = 5
GROUP_SECONDS_MAX = 20
HEAP_BYTES_MAX = 3 << 30
ENVIRONMENT = {
    **os.environ, "DOTNET_CLI_TELEMETRY_OPTOUT": "1", "DOTNET_NOLOGO": "1", "DOTNET_TieredPGO": "0",
    "DOTNET_EnableWriteXorExecute": "0", "DOTNET_ThreadPool_UnfairSemaphoreSpinLimit": "0"}


@dataclasses.dataclass(frozen=True)
class Mutant:
    key: str
    number: int
    is_static: bool
    area: str
    file: str
    line: int
    member: str
    original: str
    replacement: str

    def __str__(self) -> str:
        return f"{self.key} {self.file}:{self.line} {self.member}: {self.original} => {self.replacement}"


@dataclasses.dataclass
class Run:
    """One run of one case of a test method or a world."""
    group: str
    index: int
    failure: str
    seconds: float
    cases: int
    reached: list[int]


@dataclasses.dataclass
class Result:
    """What the tests have done to a mutant. The killer is empty if it has survived."""
    key: str
    killer: str = ""
    failure: str = ""
    tried: int = 0
    covering: int = 0
    seconds: float = 0


class TestServer:
    """The process that runs tests. It starts again after a crash or an endless loop."""

    def __init__(self, folder: pathlib.Path) -> None:
        self.folder = folder
        self.process: subprocess.Popen[str] | None = None
        self.groups: list[str] = []

    def start(self) -> subprocess.Popen[str]:
        if self.process is None:
            temporary = self.folder / "tmp"
            temporary.mkdir(exist_ok=True)
            with open(self.folder / "errors.log", "w") as errors:
                self.process = subprocess.Popen(
                    [*PROGRAM, "test", str(self.folder / "tests"), *PROJECTS], text=True, cwd=self.folder / "tests",
                    stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=errors,
                    env={**ENVIRONMENT, "DOTNET_GCHeapHardLimit": f"{HEAP_BYTES_MAX:x}", "TMPDIR": str(temporary)})
            assert self.process.stdout
            self.groups = json.loads(self.process.stdout.readline())
        return self.process

    def stop(self) -> None:
        if self.process is not None:
            self.process.kill()
            self.process.wait()
            self.process = None

    def run(self, mutant: int, group: str, index: int, seconds_max: float) -> Run:
        process = self.start()
        assert process.stdin and process.stdout
        print(mutant, group, index, seconds_max, file=process.stdin, flush=True)
        line = process.stdout.readline()
        answer = json.loads(line) if line else {
            "failure": "crash", "seconds": 0, "cases": 0, "reached": [], "is_stuck": True}
        if answer.pop("is_stuck"):
            self.stop()
        return Run(group, index, **answer)


def read_lines(path: pathlib.Path) -> list[Any]:
    return [json.loads(line) for line in path.read_text().splitlines()] if path.exists() else []


def append_line(path: pathlib.Path, value: object) -> None:
    with open(path, "a") as file:
        file.write(json.dumps(value) + "\n")


def execute(*command: object) -> None:
    subprocess.run([str(word) for word in command], check=True, cwd=ROOT, env=ENVIRONMENT)


def stryker_folder() -> pathlib.Path:
    if not STRYKER.exists():
        execute("dotnet", "tool", "install", "dotnet-stryker", "--version", STRYKER_VERSION, "--tool-path", STRYKER)
    return next(STRYKER.rglob("Stryker.Core.dll")).parent


def folder_of(seed: int, per_area: int) -> pathlib.Path:
    """The results hold for one state of the product."""
    digest = hashlib.sha256((TOOL / "areas.json").read_bytes())
    for path in sorted(ROOT.glob("src/**/*.cs")):
        if "obj" not in path.relative_to(ROOT).parts:
            digest.update(path.read_bytes())
    return ROOT / "artifacts" / "mutants" / f"{seed}-{per_area}-{digest.hexdigest()[:8]}"


def project_file(name: str) -> pathlib.Path:
    return next((ROOT / "tests").rglob(f"{name}.csproj"))


def build(folder: pathlib.Path) -> None:
    projects = [str(project_file(name).relative_to(ROOT)) for name in PROJECTS]
    selection = folder / "tests.slnf"
    selection.write_text(json.dumps({"solution": {"path": str(ROOT / "Synod.slnx"), "projects": projects}}))
    execute("dotnet", "build", selection, "-c", "Release", "-v", "q", "-p:RunAnalyzers=false")
    execute("dotnet", "build", TOOL, "-c", "Release", "-v", "q", f"-p:StrykerFolder={stryker_folder()}")


def copy_tests(folder: pathlib.Path) -> None:
    """Puts all tests into one folder, with the mutated assemblies in place of the product's."""
    def copy(source: str, target: str) -> None:
        # Writing into a loaded assembly would crash another run.
        pathlib.Path(target).unlink(missing_ok=True)
        shutil.copy(source, target)

    for source in [*(project_file(name).parent / OUTPUT for name in PROJECTS), folder / "mutated"]:
        shutil.copytree(source, folder / "tests", dirs_exist_ok=True, copy_function=copy)
    # The process has no list of its dependencies, so it finds native libraries only beside the assemblies.
    architecture = {"x86_64": "x64", "aarch64": "arm64"}[os.uname().machine]
    for library in folder.glob(f"tests/runtimes/linux-{architecture}/native/*"):
        copy(str(library), str(folder / "tests" / library.name))


def measure_tests(server: TestServer, again: str | None) -> list[Run]:
    """Runs the tests without a mutant, and returns those that pass."""
    path = server.folder / "coverage.jsonl"
    known = {line["group"]: [Run(**run) for run in line["runs"]] for line in read_lines(path)}
    server.start()
    groups = [group for group in server.groups if again is None or re.search(again, group)]
    for place, group in enumerate(groups):
        if group in known and again is None:
            continue
        runs = [server.run(NO_MUTANT, group, 0, TEST_SECONDS_MAX)]
        while len(runs) < runs[0].cases and sum(run.seconds for run in runs) < GROUP_SECONDS_MAX:
            runs.append(server.run(NO_MUTANT, group, len(runs), TEST_SECONDS_MAX))
        known[group] = runs
        append_line(path, {"group": group, "runs": [dataclasses.asdict(run) for run in runs]})
        if failure := next((run.failure for run in runs if run.failure), ""):
            print(f"Not used: {group}: {failure.splitlines()[0]}", flush=True)
        if place % 200 == 0:
            print(f"Measured {place} of {len(groups)} tests", flush=True)
    return [run for group in groups for run in known[group] if not run.failure]


def order_tests(mutant: Mutant, tests: list[Run], killers: set[str]) -> list[Run]:
    """Cheap tests come first. Worlds, the project's own tests and those that have killed in the file seem cheaper."""
    own_tests = mutant.file.split("/")[2] + ".Tests."
    spent: dict[str, float] = collections.defaultdict(float)
    ranked = []
    for test in sorted(tests, key=lambda each: each.seconds):
        spent[test.group] += test.seconds
        is_likely = test.group in killers or test.group.startswith("world.")
        discount = 50 if test.group.startswith(own_tests) else 10 if is_likely else 1
        ranked.append((spent[test.group] / discount, test))
    return [test for _, test in sorted(ranked, key=lambda each: each[0])]


def try_mutant(server: TestServer, mutant: Mutant, tests: list[Run], budget: float) -> Result:
    result = Result(mutant.key, covering=len(tests))
    # A static value is computed once in a process.
    if mutant.is_static:
        server.stop()
    for test in tests:
        if result.seconds >= budget:
            break
        seconds_max = TEST_SECONDS_MAX + 3 * test.seconds
        run = server.run(mutant.number, test.group, test.index, seconds_max)
        result.tried += 1
        result.seconds += run.seconds
        if not run.failure:
            continue
        if mutant.is_static:
            server.stop()
        # A test that now also fails without the mutant proves nothing. An earlier mutant may have damaged the process.
        if server.run(NO_MUTANT, test.group, test.index, seconds_max).failure:
            server.stop()
            continue
        result.killer = f"{test.group} {test.index}"
        result.failure = run.failure
        break
    if mutant.is_static:
        server.stop()
    return result


def read_results(folder: pathlib.Path) -> dict[str, Result]:
    return {line["key"]: Result(**line) for line in read_lines(folder / "results.jsonl")}


def try_sample(server: TestServer, drawn: list[Mutant], sample: list[Mutant], options: argparse.Namespace) -> None:
    covering = collections.defaultdict(list)
    for test in measure_tests(server, options.again):
        for number in test.reached:
            covering[number].append(test)
    results = read_results(server.folder)
    for place, mutant in enumerate(sample):
        earlier = results.get(mutant.key)
        is_survivor = earlier is not None and not earlier.killer
        if not (is_survivor if options.again else earlier is None):
            continue
        neighbours = [other for other in drawn if other.file == mutant.file]
        tests = covering[mutant.number]
        if mutant.is_static:
            tests = list({id(test): test for other in neighbours for test in covering[other.number]}.values())
        killers = {results[other.key].killer.split(" ")[0] for other in neighbours if other.key in results}
        result = try_mutant(server, mutant, order_tests(mutant, tests, killers), options.budget)
        if result.killer or earlier is None:
            results[mutant.key] = result
            append_line(server.folder / "results.jsonl", dataclasses.asdict(result))
            verdict = f"killed by {result.killer}" if result.killer else f"survived {result.tried} tests"
            print(f"{place + 1}/{len(sample)} {mutant.key} {verdict} in {result.seconds:.1f} s", flush=True)


def report(sample: list[Mutant], results: dict[str, Result]) -> int:
    harmless = {line.split()[0] for line in (TOOL / "harmless.txt").read_text().splitlines() if line[:1].isalnum()}
    counts: dict[str, collections.Counter[str]] = collections.defaultdict(collections.Counter)
    for mutant in sample:
        result = results.get(mutant.key)
        if result is None:
            verdict = "untried"
        elif result.killer:
            verdict = "killed"
        elif mutant.key in harmless:
            verdict = "harmless"
        else:
            verdict = "survived"
            print(f"SURVIVED {result.tried} of {result.covering} tests: {mutant}")
        counts[mutant.area][verdict] += 1
    total = sum(counts.values(), collections.Counter[str]())
    columns = ("killed", "harmless", "survived", "untried")
    print(f"{'':14}" + "".join(f"{column:>10}" for column in columns))
    for area, count in [*counts.items(), ("all", total)]:
        print(f"{area:14}" + "".join(f"{count[column]:10}" for column in columns))
    failed = total["survived"] + total["untried"]
    print(f"{len(sample) - failed} passed, {failed} failed")
    return 1 if failed else 0


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--seed", type=int, default=1, help="decides the order in which mutants are drawn")
    parser.add_argument("--count", type=int, default=60, help="mutants of each area")
    parser.add_argument("--skip", type=int, default=0, help="mutants of each area that come before the sample")
    parser.add_argument("--budget", type=float, default=8, help="seconds of tests for each mutant")
    parser.add_argument("--again", metavar="REGEX", help="tries the survivors against these tests")
    parser.add_argument("--report", action="store_true", help="only prints the results")
    parser.add_argument("--no-build", action="store_true", help="uses the tests as they were built last")
    options = parser.parse_args()

    end = options.skip + options.count
    # Stryker.NET cannot place some mutants, so a few more are drawn.
    per_area = max(DRAWN_PER_AREA, end + end // 8)
    folder = folder_of(options.seed, per_area)
    listing = folder / "mutated" / "mutants.json"
    if (options.report or options.again) and not listing.exists():
        sys.exit("There are no results for this sample and these sources. Run without --report and --again first.")
    if not options.report:
        listing.parent.mkdir(parents=True, exist_ok=True)
        if not options.no_build:
            build(folder)
        if not listing.exists():
            execute(*PROGRAM, "draw", stryker_folder(), TOOL / "areas.json", options.seed, per_area, listing.parent)
        copy_tests(folder)

    drawn = [Mutant(**each) for each in json.loads(listing.read_text())]
    sample = [mutant for area in dict.fromkeys(each.area for each in drawn)
              for mutant in [each for each in drawn if each.area == area][options.skip:end]]
    if not options.report:
        server = TestServer(folder)
        try:
            try_sample(server, drawn, sample, options)
        finally:
            server.stop()
    return report(sample, read_results(folder))


if __name__ == "__main__":
    sys.exit(main())

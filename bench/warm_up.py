#!/usr/bin/env python3
"""Repeats a load until the .NET runtime has compiled its code: warm_up.py PID,PID,... COMMAND [ARGUMENT...]

A node starts with precompiled code. The runtime compiles each busy method again, on a thread of its own. This takes
some seconds of processor time for each node. A measurement during this time mostly measures the compiler.
A native executable has no such thread, so its load runs once. The load should take about two seconds. Linux only.
"""

import glob
import os
import subprocess
import sys
import time

import harness

COMPILER_THREAD = ".NET Tiered Com"
COMPILER_SHARE_MAX = 0.05  # Of one processor, for all nodes together.
SECONDS_MAX = 120


def compiler_seconds(pids):
    """The processor time of each compiler thread. Such a thread ends after some idle seconds."""
    seconds = {}
    for path in (path for pid in pids for path in glob.glob(f"/proc/{pid}/task/*/stat")):
        try:
            with open(path, encoding="utf-8") as file:
                name, _, fields = file.read().partition("(")[2].rpartition(")")
        except (FileNotFoundError, ProcessLookupError):
            continue  # The thread has ended.
        if name == COMPILER_THREAD:
            seconds[path] = sum(map(int, fields.split()[11:13])) / os.sysconf("SC_CLK_TCK")
    return seconds


def until_compiled(pids, load):
    """Calls load() until the compilers are nearly idle, and says how long it took."""
    begin, total = time.monotonic(), 0
    while True:
        start, before = time.monotonic(), compiler_seconds(pids)
        load()
        used = sum(seconds - before.get(path, 0) for path, seconds in compiler_seconds(pids).items())
        total, now = total + used, time.monotonic()
        is_compiled = used < COMPILER_SHARE_MAX * (now - start)
        if is_compiled or now - begin > SECONDS_MAX:
            print(f"warm-up: {now - begin:.0f} s, in which the compilers worked for {total:.1f} s"
                  + ("" if is_compiled else " and did not finish"), file=sys.stderr)
            return


def main():
    if len(sys.argv) < 3:
        sys.exit(__doc__)
    until_compiled(sys.argv[1].split(","), lambda: subprocess.run(sys.argv[2:], check=True, stdout=subprocess.DEVNULL))


if __name__ == "__main__":
    harness.run(main)

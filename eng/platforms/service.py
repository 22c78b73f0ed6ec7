#!/usr/bin/env python3
"""Installs a service of Windows, stops and starts it, lets it fail, and removes it. It needs an administrator."""
import argparse
import collections.abc
import re
import subprocess
import sys
import time

import stores

NAME = "synod-check"
PORT = 27300
STEP_SECONDS = 120
STOPPED, RUNNING = 1, 4
MISTAKE_IN_SETTINGS = 2
TEXT = "Grüße, 日本".encode()  # No old code page of Windows has all of it.


def wait_for(what: str, condition: collections.abc.Callable[[], object]) -> None:
    deadline = time.monotonic() + STEP_SECONDS
    while time.monotonic() < deadline:
        try:
            if condition():
                print(what, flush=True)
                return
        except OSError:
            pass  # The node does not answer yet.
        time.sleep(0.5)
    sys.exit(f"service.py: in vain: {what}")


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--emulator", nargs=1, default=[], help="runs sc.exe")
    parser.add_argument("synod", help="the full path of synod.exe")
    parser.add_argument("data", help="the full path of a new data directory")
    arguments = parser.parse_args()

    def sc(action: str, *words: str) -> str:
        return subprocess.run([*arguments.emulator, "sc.exe", action, NAME, *words], stdin=subprocess.DEVNULL,
                              capture_output=True, text=True, timeout=STEP_SECONDS).stdout

    def status() -> list[int]:
        return [int(number) for number in re.findall(r"(?:STATE|WIN32_EXIT_CODE) *: (\d+)", sc("query"))]

    def install(*settings: str) -> None:
        sc("create", "binPath=", subprocess.list2cmdline([arguments.synod, "serve", *settings]))
        sc("start")

    def client(*words: str, given: bytes = b"") -> bytes:
        return subprocess.run([*arguments.emulator, arguments.synod, *words, "--endpoints", f"{stores.HOST}:{PORT}"],
                              input=given, stdout=subprocess.PIPE, check=True, timeout=STEP_SECONDS).stdout

    keys = stores.Keys(PORT)
    try:
        install("--data-dir", arguments.data, "--listen-client-urls", f"http://{stores.HOST}:{PORT}",
                "--listen-peer-urls", f"http://{stores.HOST}:{PORT + 1}")
        wait_for("the service runs", lambda: status() == [RUNNING, 0] and keys.call("put", key=b"a", value=b"1"))
        client("put", "text", given=TEXT)
        if (found := [keys.read("text"), *client("get", "text").splitlines()]) != [TEXT, b"text", TEXT]:
            sys.exit(f"service.py: put and get have changed a text: {found}")
        sc("stop")
        wait_for("it stops on request", lambda: status() == [STOPPED, 0])
        sc("start")
        wait_for("it has its data after a new start", lambda: keys.read("a") == b"1")
        sc("stop")
        wait_for("it stops again", lambda: status() == [STOPPED, 0])
        sc("delete")
        wait_for("it is removed", lambda: not status())
        install("--election-timeout", "never")
        wait_for("a failure stops it with its exit code", lambda: status() == [STOPPED, MISTAKE_IN_SETTINGS])
    finally:
        sc("stop")
        sc("delete")


if __name__ == "__main__":
    main()

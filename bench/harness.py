"""What the benchmark scripts share: options, checks before the start, and the end after Ctrl-C."""

import argparse
import contextlib
import os
import shutil
import signal
import socket
import subprocess
import sys
import tempfile
from collections.abc import Callable

INTERRUPTED = 130
MEMORY_FILE_SYSTEMS = "tmpfs", "ramfs"


def fail(problem):
    sys.exit(f"{os.path.basename(sys.argv[0])}: {problem}")


def positive(text):
    if int(text) <= 0:
        raise argparse.ArgumentTypeError(f"{text} is not above 0")
    return int(text)


def executable(path):
    if not (os.path.isfile(path) and os.access(path, os.X_OK)):
        raise argparse.ArgumentTypeError(f"{path} is not an executable; eng/publish.sh builds artifacts/synod/synod")
    # A name without a slash would be searched in PATH.
    return os.path.abspath(path)


def parser(description: str, port_base: int, ports: int) -> argparse.ArgumentParser:
    """A parser with the options of every script."""
    result = argparse.ArgumentParser(description=description, formatter_class=argparse.RawDescriptionHelpFormatter)
    result.add_argument("--synod", required=True, type=executable, metavar="PATH",
                        help="the executable; eng/publish.sh builds artifacts/synod/synod")
    result.add_argument("--port-base", type=positive, default=port_base, metavar="N",
                        help=f"the first of {ports} ports (default: %(default)s)")
    result.add_argument("--data", metavar="DIR", default=tempfile.gettempdir(),
                        help="a folder on a real disk for the temporary data (default: %(default)s)")
    return result


def need(tool, package):
    if not shutil.which(tool):
        fail(f"{tool} is not in PATH: apt-get install {package}")


@contextlib.contextmanager
def packages(names):
    """Surrounds the imports of packages that are not part of Python."""
    try:
        yield
    except ModuleNotFoundError as problem:
        fail(f"{problem}: pip install {names}")


def need_ports(ports):
    """Without this check, a benchmark would write to the server that has the port, and measure that server."""
    for port in ports:
        with socket.socket() as probe:
            probe.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
            try:
                probe.bind(("127.0.0.1", port))
            except (OSError, OverflowError):
                fail(f"port {port} is not free; choose other ports with --port-base")


def data_folder(parent: str) -> "tempfile.TemporaryDirectory[str]":
    """A new folder for a with statement, which deletes it."""
    try:
        os.makedirs(parent, exist_ok=True)
        if sys.platform == "linux":
            kind = subprocess.check_output(["stat", "-f", "-c", "%T", parent], text=True).strip()
            if kind in MEMORY_FILE_SYSTEMS:
                fail(f"{parent} is in memory, where a sync costs nothing: give --data a folder on a disk")
        folder = tempfile.TemporaryDirectory(prefix="synod-bench-", dir=os.path.abspath(parent))
    except OSError as problem:
        fail(f"--data: {problem}")
    # A killed node leaves the runtime's diagnostic socket and pipes in TMPDIR.
    os.environ["TMPDIR"] = folder.name
    return folder


def run(main: Callable[[], None]) -> None:
    """Calls main(). SIGTERM acts like Ctrl-C, so that the script stops its nodes and deletes their data."""
    signal.signal(signal.SIGTERM, signal.default_int_handler)
    try:
        main()
    except KeyboardInterrupt:
        print(f"{os.path.basename(sys.argv[0])}: interrupted", file=sys.stderr)
        sys.exit(INTERRUPTED)
    except subprocess.CalledProcessError as problem:
        fail(f"exit code {problem.returncode} of: {' '.join(problem.cmd)}\n{problem.stderr or ''}".rstrip())

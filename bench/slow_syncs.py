#!/usr/bin/env python3
"""Runs a program whose every fsync and fdatasync takes longer: slow_syncs.py MILLISECONDS PROGRAM [ARGUMENT...]

A seccomp filter hands only these two calls to this script, which lets each continue after the delay. strace can add
such a delay too, but it also stops threads at other calls, and so slows down programs with many threads.
Needs Linux 5.5 on x86-64 or Arm64.
"""

import ctypes
import errno
import fcntl
import os
import platform
import signal
import struct
import subprocess
import sys
import threading
import time

# The numbers of seccomp, fsync and fdatasync.
CALLS = {"x86_64": (317, 74, 75), "aarch64": (277, 82, 83)}
SYNCS_AT_ONCE_MAX = 16

SET_NO_NEW_PRIVS = 38
SET_MODE_FILTER, FLAG_NEW_LISTENER = 1, 8
LOAD, JUMP_IF_EQUAL, RETURN = 0x20, 0x15, 0x06
ALLOW, NOTIFY = 0x7FFF0000, 0x7FC00000
RECEIVE, SEND, FLAG_CONTINUE = 0xC0502100, 0xC0182101, 1
NOTIFICATION_BYTES = 80


def intercept_syncs():
    """Installs the filter for this process and its children. Returns the descriptor that reports their syncs."""
    seccomp, fsync, fdatasync = CALLS[platform.machine()]
    rules = [(LOAD, 0, 0, 0), (JUMP_IF_EQUAL, 2, 0, fsync), (JUMP_IF_EQUAL, 1, 0, fdatasync),
             (RETURN, 0, 0, ALLOW), (RETURN, 0, 0, NOTIFY)]
    code = ctypes.create_string_buffer(b"".join(struct.pack("HBBI", *rule) for rule in rules))
    libc = ctypes.CDLL(None, use_errno=True)
    libc.prctl(SET_NO_NEW_PRIVS, 1, 0, 0, 0)
    listener = libc.syscall(
        seccomp, SET_MODE_FILTER, FLAG_NEW_LISTENER, struct.pack("HP", len(rules), ctypes.addressof(code)))
    if listener < 0:
        sys.exit(f"slow_syncs.py: seccomp fails: {os.strerror(ctypes.get_errno())}")
    return listener


def delay_syncs(listener, seconds):
    while True:
        notification = bytearray(NOTIFICATION_BYTES)
        try:
            fcntl.ioctl(listener, RECEIVE, notification)
            time.sleep(seconds)
            fcntl.ioctl(listener, SEND, notification[:8] + struct.pack("qiI", 0, 0, FLAG_CONTINUE))
        except OSError as problem:
            # A signal has interrupted the call or ended its process. An interrupted call is reported again.
            if problem.errno not in (errno.ENOENT, errno.EINTR):
                raise


def main():
    if len(sys.argv) < 3:
        sys.exit(__doc__)
    listener = intercept_syncs()
    for _ in range(SYNCS_AT_ONCE_MAX):
        threading.Thread(target=delay_syncs, args=(listener, float(sys.argv[1]) / 1000), daemon=True).start()
    program = subprocess.Popen(sys.argv[2:])
    # The program syncs while it stops, so this script must end after it.
    for number in signal.SIGTERM, signal.SIGINT:
        signal.signal(number, lambda received, _: program.send_signal(received))
    return program.wait()


if __name__ == "__main__":
    sys.exit(main())

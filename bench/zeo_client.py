"""Raw calls of ZEO's protocol."""

import os
import socket
import struct
import time

import harness

with harness.packages("msgpack"):
    import msgpack

OBJECT_BYTES = 1000
READY_SECONDS = 60
ZERO = b"\0" * 8


class Client:
    """Sends raw calls of the ZEO protocol, so that the client costs as little as possible."""

    def __init__(self, port):
        self.socket = socket.create_connection(("127.0.0.1", port), timeout=30)
        self.socket.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        self.file = self.socket.makefile("rb")
        self.last = 0
        self.read()
        self.write(b"M5")
        # Reads see the state at this transaction, as in ZODB's connections.
        self.start = struct.pack(">Q", struct.unpack(">Q", self.call("register", "1", False))[0] + 1)

    def write(self, message):
        self.socket.sendall(struct.pack(">I", len(message)) + message)

    def read(self):
        header = self.file.read(4)
        if len(header) < 4:
            raise OSError("the server has closed the connection")
        return self.file.read(struct.unpack(">I", header)[0])

    def tell(self, method, *arguments):
        self.write(msgpack.packb((0, True, method, arguments), use_bin_type=True))

    def call(self, method, *arguments):
        self.last += 1
        self.write(msgpack.packb((self.last, False, method, arguments), use_bin_type=True))
        while True:
            number, flag, name, value = msgpack.unpackb(self.read(), raw=False, strict_map_key=False)
            if number == self.last and name == ".reply":
                if flag == 2:
                    raise OSError(f"{method}: {value}")
                return value

    def commit(self, number, oids, seen, size=OBJECT_BYTES):
        self.tell("tpc_begin", number, b"", b"", {}, None, " ")
        for oid in oids:
            self.tell("storea", struct.pack(">Q", oid), seen, os.urandom(size), number)
        conflicts = self.call("vote", number)
        if conflicts:
            raise OSError(f"conflicts: {conflicts}")
        return self.call("tpc_finish", number)


def connect(port):
    deadline = time.monotonic() + READY_SECONDS
    while True:
        try:
            return Client(port)
        except OSError:
            if time.monotonic() > deadline:
                raise
            time.sleep(0.2)

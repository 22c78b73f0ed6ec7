"""The least client of each store, with only Python's own library, so that it runs on every system."""
import base64
import dataclasses
import http.client
import json
import pickle
import socket
import struct

HOST = "127.0.0.1"
ANSWER_SECONDS = 30
ZOOKEEPER_CREATE, ZOOKEEPER_GET, ZOOKEEPER_SYNC = 1, 4, 9
ZOOKEEPER_NO_NODE, ZOOKEEPER_NODE_EXISTS = -101, -110


class Unavailable(OSError):
    """The request may succeed later."""


def request(port: int, method: str, path: str, body: bytes | None = None, allowed: int = 200) -> bytes:
    connection = http.client.HTTPConnection(HOST, port, timeout=ANSWER_SECONDS)
    try:
        connection.request(method, path, body)
        response = connection.getresponse()
        answer = response.read()
    except http.client.HTTPException as problem:
        raise Unavailable(repr(problem)) from problem
    finally:
        connection.close()
    if response.status not in (200, allowed):
        raise Unavailable(f"{method} {path}: {response.status} {answer[:200]!r}")
    return answer


def counted(data: bytes) -> bytes:
    return struct.pack(">i", len(data)) + data


@dataclasses.dataclass
class Keys:
    port: int

    def call(self, method: str, **fields: bytes) -> bytes:
        body = json.dumps({name: base64.b64encode(value).decode() for name, value in fields.items()})
        return request(self.port, "POST", f"/v3/kv/{method}", body.encode())

    def write(self, name: str, value: bytes) -> None:
        self.call("put", key=name.encode(), value=value)

    def read(self, name: str) -> bytes:
        found = json.loads(self.call("range", key=name.encode())).get("kvs")
        return base64.b64decode(found[0]["value"]) if found else b""


@dataclasses.dataclass
class Registers:
    port: int

    def call(self, *words: bytes) -> bytes:
        with socket.create_connection((HOST, self.port), ANSWER_SECONDS) as link, link.makefile("rb") as answers:
            link.sendall(b"*%d\r\n" % len(words) + b"".join(b"$%d\r\n%s\r\n" % (len(word), word) for word in words))
            line = answers.readline()
            if line[:1] in (b"", b"-"):
                raise Unavailable(f"{words[0]!r}: {line!r}")
            return answers.read(max(int(line[1:]), 0)) if line.startswith(b"$") else line[1:-2]

    def write(self, name: str, value: bytes) -> None:
        self.call(b"SET", name.encode(), value)

    def read(self, name: str) -> bytes:
        return self.call(b"GET", name.encode())


@dataclasses.dataclass
class Objects:
    port: int

    def write(self, name: str, value: bytes) -> None:
        request(self.port, "PUT", "/life", b"", allowed=409)
        request(self.port, "PUT", f"/life/{name}", value)

    def read(self, name: str) -> bytes:
        return request(self.port, "GET", f"/life/{name}", allowed=404)


@dataclasses.dataclass
class Tree:
    port: int

    def call(self, *requests: tuple[int, bytes]) -> bytes:
        """Sends the requests in one session, and returns the body of the last answer."""
        with socket.create_connection((HOST, self.port), ANSWER_SECONDS) as link, link.makefile("rb") as answers:
            def ask(frame: bytes) -> bytes:
                link.sendall(counted(frame))
                if not (answer := answers.read(int.from_bytes(answers.read(4), "big"))):
                    raise Unavailable("the connection of ZooKeeper has ended")
                return answer

            answer = ask(struct.pack(">iqiq", 0, 0, ANSWER_SECONDS * 1000, 0) + counted(bytes(16)))
            for number, (operation, body) in enumerate(requests, 1):
                answer = ask(struct.pack(">ii", number, operation) + body)
                _, _, error = struct.unpack(">iqi", answer[:16])
                if error not in (0, ZOOKEEPER_NO_NODE, ZOOKEEPER_NODE_EXISTS):
                    raise Unavailable(f"error {error} of ZooKeeper")
            return answer[16:]

    def write(self, name: str, value: bytes) -> None:
        open_to_all = struct.pack(">ii", 1, 31) + counted(b"world") + counted(b"anyone")
        self.call((ZOOKEEPER_CREATE, counted(f"/{name}".encode()) + counted(value) + open_to_all + bytes(4)))

    def read(self, name: str) -> bytes:
        path = counted(f"/{name}".encode())
        body = self.call((ZOOKEEPER_SYNC, path), (ZOOKEEPER_GET, path + b"\0"))
        return body[4:4 + int.from_bytes(body[:4], "big")]


def file_storage(values: list[bytes]) -> bytes:
    """A Data.fs of ZODB with one transaction and one object for each value."""
    content = b"FS30"
    for oid, value in enumerate(values):
        tid = 0x03F0_0000_0000_0000 + (oid << 32)
        state = pickle.dumps(("persistent.mapping", "PersistentMapping"), 3) + pickle.dumps({"data": {0: value}}, 3)
        record = struct.pack(">QQQQHQ", oid, tid, 0, len(content), 0, len(state)) + state
        length = 23 + len(record)
        content += struct.pack(">QQcHHH", tid, length, b" ", 0, 0, 0) + record + struct.pack(">Q", length)
    return content

#!/usr/bin/env python3
"""Many small objects on three nodes: memory, a listing, a restart with its pass, and the start of versioning.

By default the objects have 100 bytes, so they lie in the metadata. Each 100,000 take about a minute.
"""
# mypy: allow-untyped-calls
import re
import time
import urllib.parse
import urllib.request
from collections.abc import Callable

import harness
import s3_load
import s3_stores
from s3_stores import BUCKET, NODES, Store

ENABLE = (b'<VersioningConfiguration xmlns="http://s3.amazonaws.com/doc/2006-03-01/">'
          b"<Status>Enabled</Status></VersioningConfiguration>")


def timed(store: Store, title: str, work: Callable[[], object]) -> None:
    start, before = time.monotonic(), store.processor_seconds()
    work()
    print(f"  {title}: {time.monotonic() - start:.2f} s ({store.processor_seconds() - before:.1f} s of processor time)",
          flush=True)


def resident_mib(store: Store) -> int:
    def of(pid: int) -> int:
        with open(f"/proc/{pid}/status", encoding="utf-8") as file:
            return int(re.findall(r"VmRSS:\s*(\d+)", file.read())[0]) >> 10

    return max(of(node.pid) for node in store.nodes)


def list_all(store: Store, expected: int) -> None:
    count, marker = 0, ""
    while keys := re.findall(rb"<Key>(.*?)</Key>", store.request(0, "GET", f"{BUCKET}?marker={marker}")):
        count, marker = count + len(keys), urllib.parse.quote(keys[-1], safe="")
    if count != expected:
        harness.fail(f"the listing has {count} keys instead of {expected}")


def wait_for_passes(base: int) -> None:
    opener = urllib.request.build_opener(urllib.request.ProxyHandler({}))
    for node in NODES:
        while not re.search(rb"\nsynod_blobs_passes_total [1-9]",
                            opener.open(f"http://127.0.0.1:{base + 3 + node}/metrics").read()):
            time.sleep(1)


def main() -> None:
    parser = harness.parser(__doc__, port_base=19100, ports=9)
    parser.add_argument("--objects", type=harness.positive, default=100_000, help="(default: %(default)s)")
    parser.add_argument("--bytes", type=harness.positive, default=100,
                        help="of each; above 4096 they are chunks (default: %(default)s)")
    options = parser.parse_args()
    count, base = options.objects, options.port_base
    if options.bytes < s3_load.RANDOM_BYTES:
        parser.error(f"--bytes must be at least {s3_load.RANDOM_BYTES}, so that all contents differ")
    harness.need_ports(range(base, base + 9))
    with (harness.data_folder(options.data) as root,
          s3_stores.synod(options.synod, root, base, "--s3-collect-interval", "24h") as store):
        print(f"{count} objects; the processor time is that of all three nodes")
        timed(store, "puts", lambda: s3_load.small(store, "PUT", options.bytes, 1e9, count))
        print(f"  resident memory of a node: {resident_mib(store)} MiB")
        timed(store, "first 1,000 keys", lambda: store.request(0, "GET", BUCKET))
        timed(store, "all keys", lambda: list_all(store, count + 1))
        store.stop()
        store.start()
        timed(store, "restart of all nodes, until they serve", store.wait_until_serving)
        timed(store, "then until a get has ended", lambda: store.request(0, "GET", f"{BUCKET}/{0:09}"))
        timed(store, "then until each has ended a pass", lambda: wait_for_passes(base))
        print(f"  resident memory of a node: {resident_mib(store)} MiB")
        timed(store, "enabling versioning", lambda: store.request(0, "PUT", f"{BUCKET}?versioning=", ENABLE))


if __name__ == "__main__":
    harness.run(main)

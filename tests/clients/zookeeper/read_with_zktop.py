"""Prints what zktop reads from the ZooKeeper server at a port of this machine, without times and addresses."""
import importlib
import sys

port: str = sys.argv.pop()  # zktop parses the arguments when it is imported.
server = importlib.import_module("zktop").ZKServer(f"127.0.0.1:{port}", 0)
if server.unavailable:
    print("unavailable")
    sys.exit()
if not float(server.min_latency) <= float(server.avg_latency) <= float(server.max_latency):
    sys.exit(f"the latencies are {server.latency_min_avg_max}")
print(server.version, server.mode, server.node_count, server.outstanding, int(server.zxid, 16) > 0)
for line in sorted(f"{s.host} {s.queued} {s.recved} {s.sent}" for s in server.sessions if int(s.recved) > 1):
    print(line)

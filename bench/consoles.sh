#!/usr/bin/env bash
# Measures the processor time of an idle node without consoles and with ten open ones. Linux only.
# Usage: bench/consoles.sh PATH-OF-SYNOD [SECONDS] [FIRST-CLIENT-PORT]
set -euo pipefail
if [[ ! -f ${1:-} || ! -x $1 ]]; then
  echo "Usage: bench/consoles.sh PATH-OF-SYNOD [SECONDS] [FIRST-CLIENT-PORT]" >&2
  exit 2
fi
synod=$(realpath "$1") seconds=${2:-30} port=${3:-2179}
data=$(mktemp -d)
"$synod" dev --data-dir "$data/cluster" --first-client-port "$port" >/dev/null &
dev=$!
trap 'kill "$dev"; wait; rm -rf "$data"' EXIT
curl -fs --retry 60 --retry-delay 1 --retry-all-errors "http://127.0.0.1:$port/health" >/dev/null
node=$(pgrep -P "$dev" -f cluster/n1/data)

ticks() { awk '{ print $14 + $15 }' "/proc/$node/stat"; }

measure() {
  local before
  sleep "$seconds" # The JIT compiler works first.
  before=$(ticks)
  sleep "$seconds"
  awk "BEGIN { printf \"$1: %.2f %% of one core\n\", ($(ticks) - $before) * 100 / $(getconf CLK_TCK) / $seconds }"
}

measure "no console"
for _ in {1..10}; do
  curl -sN "http://127.0.0.1:$port/console/events" >/dev/null &
done
measure "ten consoles"

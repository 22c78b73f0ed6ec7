#!/usr/bin/env bash
# Renews docs/pictures from a real cluster. Needs chromium, npm and script of util-linux.
# Usage: eng/site/pictures.sh [path of synod] [first client port]
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/../.."
synod=${1:-$(eng/publish.sh | tail -n 1)}
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
npm install --prefix "$work" --ignore-scripts --no-audit --no-fund playwright-core@1.66.1 @xterm/xterm@6.0.0
cp eng/site/pictures.mjs "$work"
node "$work/pictures.mjs" "$synod" "${2:-2379}" "$(command -v chromium)" "$work"

#!/usr/bin/env bash
# Renews the chart library of the console. The result is committed, so a build needs no npm.
set -euo pipefail
target="$(cd "$(dirname "${BASH_SOURCE[0]}")/../.." && pwd)/src/Apis/Synod.Api.Console/wwwroot/console/vendor"
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
cd "$work"
npm install --prefix . --ignore-scripts --no-audit --no-fund uplot@1.6.32 esbuild@0.28.2
notice="/*! uPlot, bundled by eng/build/console-bundle.sh. $(cat node_modules/uplot/LICENSE) */"
echo 'import "uplot/dist/uPlot.min.css"; export { default } from "uplot";' >uplot.js
node_modules/.bin/esbuild uplot.js --bundle --minify --format=esm --outdir="$target" \
  --banner:js="$notice" --banner:css="$notice"

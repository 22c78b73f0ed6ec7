#!/usr/bin/env bash
# Builds a project of an earlier release from the history, unless it is there. Prints the folder of the result.
# usage: eng/test/build-release.sh COMMIT PROJECT
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/../.."

commit=$(git rev-parse --short=8 "$1")
result=$PWD/artifacts/version-$commit/$(basename "$2")
if [ ! -d "$result" ]; then
  source=$(mktemp -d)
  trap 'rm -rf "$source"' EXIT
  git archive "$commit" | tar x -C "$source"
  # The release asks for the SDK and the runtime of its day, and only those of today are installed.
  rm "$source/global.json"
  dotnet build "$source/$2" -c Release -v q -o "$result.new" -p:RollForward=Major -p:TreatWarningsAsErrors=false \
    -p:RunAnalyzers=false -p:SkipBrowserExplorer=true >&2
  mv "$result.new" "$result"
fi
echo "$result"

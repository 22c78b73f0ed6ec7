#!/usr/bin/env bash
# Publishes the executable to artifacts/synod, unless what is there was made from these very sources.
# Prints the path of the executable as its last line. Needs bash 3.2 and POSIX tools, as macOS has them.
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/.."
. eng/sdk.sh
. eng/lock.sh
need_sdk

target=artifacts/synod
mkdir -p artifacts
# Two scripts may want the executable at once.
take_lock artifacts/.publish.lock

# Checksums, sizes and names of everything that the executable is made from.
list_sources() {
  find src tools eng/BrowserExplorer.targets Directory.Build.props Directory.Packages.props global.json -type f \
    ! -path '*/bin/*' ! -path '*/obj/*' ! -name packages.lock.json -exec cksum {} + | LC_ALL=C sort
  echo "SkipBrowserExplorer=${SkipBrowserExplorer:-}"
}

# The way from one absolute directory to another.
relative_path() {
  printf '%s%s\n' "$(printf '%s' "$1" | sed 's|/[^/][^/]*|../|g')" "${2#/}"
}

list_sources >artifacts/.sources
if [ ! -x "$target/synod" ] || ! cmp -s artifacts/.sources "$target/.sources"; then
  echo "Building synod (Release); the first time takes a minute ..." >&2
  # Into a new directory, renamed at the end: a running node keeps the files it was started from.
  rm -rf "$target.new" "$target.old"
  # The executable finds the runtime of this SDK even in a terminal where DOTNET_ROOT is not set.
  export AppHostDotNetSearch="AppRelative;EnvironmentVariable;Global"
  AppHostRelativeDotNet=$(relative_path "$(pwd -P)/$target" "$(runtime_root)")
  export AppHostRelativeDotNet
  if ! dotnet publish src/Synod.Server -c Release -o "$target.new" -v q >artifacts/publish.log 2>&1; then
    cat artifacts/publish.log >&2
    echo "The build failed." >&2
    exit 1
  fi
  mv artifacts/.sources "$target.new/.sources"
  [ ! -e "$target" ] || mv "$target" "$target.old"
  mv "$target.new" "$target"
  rm -rf "$target.old"
fi
echo "$PWD/$target/synod"

#!/usr/bin/env bash
# Publishes the executable to artifacts/synod, unless what is there was made from these very sources.
# The executable is native if the machine can link one. NativeExecutable=true or false decides otherwise.
# With --quick, for run.sh, a build for the runtime without analyzers and precompiled code is enough. That build has
# its own directories, and artifacts/synod links to it. So a later native build does not replace a running node's files.
# NativeDebugSymbols=false, for tests, builds the same code sooner, but without synod.dbg.
# Prints the path of the executable as its last line. Needs bash 3.2 and POSIX tools, as macOS has them.
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/.."
. eng/build/sdk.sh
. eng/build/lock.sh
need_sdk

case "$*" in
  '') quick=false ;;
  --quick) quick=true ;;
  *) echo "usage: eng/publish.sh [--quick]" >&2; exit 2 ;;
esac

target=artifacts/synod
log=artifacts/publish.log
# The log of a failed native build. It stays beside the executable that was built instead.
native_failure=native-build.log
# Marks a build without synod.dbg, which is not good enough for a server.
no_symbols=.no-symbols
mkdir -p artifacts
# Two scripts may want the executable at once.
take_lock artifacts/.publish.lock
# dotnet catches these signals and ends like a failed build.
trap 'exit 130' INT
trap 'exit 143' TERM

can_link() {
  [ "$(uname)" = Linux ] && { command -v clang || command -v gcc; } >/dev/null && command -v objcopy >/dev/null
}

native=${NativeExecutable:-$(can_link && echo possible || echo false)}
symbols=${NativeDebugSymbols:-true}

# Checksums, sizes and names of everything that the executable is made from.
list_sources() {
  find src tools eng/build/*.targets eng/build/Version.props Directory.* global.json -type f \
    ! -path '*/bin/*' ! -path '*/obj/*' ! -name packages.lock.json -exec cksum {} + | LC_ALL=C sort
  echo "SkipBrowserExplorer=${SkipBrowserExplorer:-} native=$native"
  git tag --points-at HEAD 2>/dev/null || true # A tag changes the version. An archive of the sources has none.
}

is_current() {
  [ -x "$target/synod" ] && cmp -s artifacts/.sources "$target/.sources" &&
    { $quick || [ "$symbols" = false ] || [ ! -e "$target/$no_symbols" ]; }
}

publish() { # native: true or false; then further options
  rm -rf "$target.new"
  NativeExecutable=$1 dotnet_tool publish src/Synod.Server -c Release -o "$target.new" -v q "${@:2}" \
    "-p:NativeDebugSymbols=$symbols" >"$log" 2>&1 || return
  if [ "$1" = true ] && [ "$symbols" = false ]; then
    rm -f "$target.new/synod.dbg" # It would be that of an earlier build.
    touch "$target.new/$no_symbols"
  fi
}

publish_best() {
  if [ "$target" = artifacts/synod-quick ]; then
    echo "Building synod for the .NET runtime; the first time takes about a minute ..." >&2
    publish false --artifacts-path artifacts/quick -p:RunAnalyzers=false -p:GenerateDocumentationFile=false \
      -p:PublishReadyToRun=false
    return
  fi
  echo "Building synod (Release); the first time takes some minutes ..." >&2
  if [ "$native" != possible ]; then
    publish "$native"
    return
  fi
  echo "It is compiled to native code. NativeExecutable=false builds sooner, but its nodes start more slowly." >&2
  publish true && "$target.new/synod" --version >>"$log" 2>&1 && return
  # An error of the compilers is one of the sources. After any other error, this SDK or machine probably lacks a part.
  ! grep -qE 'error (CS|CA|IDE|IL)[0-9]' "$log" || return 1
  mv "$log" "artifacts/$native_failure"
  echo "The native build failed. Building for the .NET runtime ..." >&2
  publish false && mv "artifacts/$native_failure" "$target.new/"
}

# The way from one absolute directory to another.
relative_path() {
  printf '%s%s\n' "$(printf '%s' "$1" | sed 's|/[^/][^/]*|../|g')" "${2#/}"
}

list_sources >artifacts/.sources
if $quick && [ "$native" != true ] && ! is_current; then
  target=artifacts/synod-quick
  echo quick >>artifacts/.sources
fi
if ! is_current; then
  # Into a new directory, renamed at the end: a running node keeps the files it was started from.
  rm -rf "$target.old"
  # An executable that needs a runtime finds that of this SDK, even in a terminal where DOTNET_ROOT is not set.
  export AppHostDotNetSearch="AppRelative;EnvironmentVariable;Global"
  AppHostRelativeDotNet=$(relative_path "$(pwd -P)/$target" "$(runtime_root)")
  export AppHostRelativeDotNet
  if ! publish_best; then
    cat "$log" >&2
    echo "The build failed." >&2
    exit 1
  fi
  mv artifacts/.sources "$target.new/.sources"
  [ ! -e "$target" ] || mv "$target" "$target.old"
  mv "$target.new" "$target"
  rm -rf "$target.old"
fi
if [ "$target" != artifacts/synod ] && [ ! -L artifacts/synod ]; then
  rm -rf artifacts/synod
  ln -s "${target#artifacts/}" artifacts/synod
fi
if [ -e "$target/$native_failure" ]; then
  echo "This executable is not native: see $target/$native_failure. To try again, set NativeExecutable=true." >&2
fi
echo "$PWD/$target/synod"

#!/usr/bin/env bash
# Runs the downloads of other systems on Debian for x64. See docs/operate/platforms.md.
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/../.."
. eng/build/sdk.sh
. eng/test/test-tools.sh
. eng/platforms/emulators.sh

usage() {
  cat <<'TEXT'
usage: eng/platforms/check.sh CHECK...
  wine           The life of a cluster and of an application, with the build for Windows.
  wine-service   The server as a service of Windows, and the text of its commands.
  wine-tests     The tests of the disks, Storage, Hosting and Embedding. TESTED_PROJECTS names others.
  musl           The life, with the build for Alpine.
  arm64          The life, with one member for arm64 beside two for x64.
  downloads      The archive and the Debian package for x64. It needs root, and leaves this machine unchanged.
  workflows      actionlint for .github/workflows.
TESTED_RELEASE names a folder with downloads. Without it, eng/release/release.py builds them.
TEXT
}

need() { # package|check ...
  test_tools=("$@")
  need_test_packages
}

download() { # runtime identifier; unpacks its archive to $work/RID
  [ ! -d "$work/$1" ] || return 0
  [ -n "${TESTED_RELEASE:-}" ] || eng/release/release.py "$1"
  (cd "$release" && sha256sum --check --quiet SHA256SUMS)
  case $1 in
    win-*) python3 -m zipfile -e "$release"/synod-*-"$1".zip "$work" ;;
    *) tar -xzf "$release"/synod-*[0-9]-"$1".tar.gz -C "$work" ;;
  esac
  mv "$work"/synod-*-"$1" "$work/$1"
}

publish() { # project, runtime identifier, folder
  dotnet_tool publish "$1" -c Release -v q -r "$2" --self-contained -o "$3" -p:RunAnalyzers=false \
    -p:NuGetLockFilePath=obj/packages.release.lock.json
}

application() { # runtime identifier; publishes it to $work/application-RID
  publish samples/Synod.Samples.Inventory "$1" "$work/application-$1"
}

check_wine() {
  download win-x64
  application win-x64
  start_wine
  eng/platforms/life.py --synod "wine $work/win-x64/synod.exe" \
    --application "wine $work/application-win-x64/Synod.Samples.Inventory.exe"
}

check_wine_service() {
  download win-x64
  start_wine
  eng/platforms/service.py --emulator wine "Z:$work/win-x64/synod.exe" 'C:\synod-service'
}

# Wine 8's unwinder can fault in itself until a thread's stack overflows, also in .NET programs without Synod. Wine then
# prints "stack overflow", and the process hangs or ends with any status. Repeat such a project.
check_wine_tests() {
  local name folder status=0
  start_wine
  for name in ${TESTED_PROJECTS:-Paxos.Durable Storage Hosting Embedding}; do
    folder=$(dirname "$(find tests -maxdepth 3 -name "Synod.$name.Tests.csproj")")
    # Tests find the repository above their assembly.
    publish "$folder" win-x64 "$folder/bin/wine"
    # shellcheck disable=SC2046 # Each line is an option and its value.
    WINEDEBUG=-all,err+virtual timeout 15m wine "$folder/bin/wine/Synod.$name.Tests.exe" \
      -noLogo -noColor -trait- Category=Long -trait- System=Linux \
      $(sed '/^#/d' eng/platforms/not-under-wine.txt) </dev/null | tee "$work/tests.log" || status=1
    grep -q 'Errors: 0, Failed: 0,' "$work/tests.log" || status=1
  done
  return "$status"
}

check_musl() {
  download linux-musl-x64
  application linux-musl-x64
  prepare_musl
  eng/platforms/life.py --synod "$musl $work/linux-musl-x64/synod" \
    --application "$musl $work/application-linux-musl-x64/Synod.Samples.Inventory"
}

check_arm64() {
  download linux-arm64
  download linux-x64
  application linux-arm64
  application linux-x64
  prepare_qemu
  eng/platforms/life.py --synod "$qemu $work/linux-arm64/synod" "$work/linux-x64/synod" \
    --application "$qemu $work/application-linux-arm64/Synod.Samples.Inventory" \
    "$work/application-linux-x64/Synod.Samples.Inventory"
}

check_downloads() {
  download linux-x64
  need 'lintian|command -v lintian'
  lintian --allow-root --fail-on error,warning "$release"/synod_*_amd64.deb
  unshare --mount --net --pid --fork --mount-proc eng/platforms/installed.sh "$work" "$release"/synod_*_amd64.deb
}

check_workflows() {
  local PATH=$PATH:$cache/actionlint/bin
  hash actionlint 2>/dev/null ||
    micromamba create -y -q -p "$cache/actionlint" --override-channels -c conda-forge actionlint
  actionlint
}

[ $# -gt 0 ] || { usage >&2; exit 2; }
for check in "$@"; do
  declare -F "check_${check//-/_}" >/dev/null || { usage >&2; exit 2; }
done
need_sdk
cache=$PWD/artifacts/platforms
release=${TESTED_RELEASE:-artifacts/release}
work=$(mktemp -d -t synod-platforms-XXXXXX)
trap 'stop_wine; rm -rf "$work"' EXIT
mkdir -p "$cache"
for check in "$@"; do
  "check_${check//-/_}"
done

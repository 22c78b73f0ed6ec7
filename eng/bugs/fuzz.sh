#!/usr/bin/env bash
# Fuzzes the parsers with afl++ and SharpFuzz. The targets are in tools/Synod.Fuzz.
set -euo pipefail

usage() {
  cat <<'TEXT'
Usage: eng/bugs/fuzz.sh [TARGET...] [--minutes N] [--directory PATH] [--no-build]

Fuzzes the targets one after the other, or all if none is named. Prints one line for each.
Ends with code 1 if there are findings. Needs Linux.

  --minutes N       the time for each target (10)
  --directory PATH  for the instrumented copies, inputs and findings (artifacts/fuzz)
  --no-build        use the last build
  --list            print the names of the targets

A run starts from the seeds and from the inputs that the last run in the same directory has collected.
TEXT
}

sharpfuzz_version=2.3.0
heap_bytes_max=0x20000000
process_kib_max=$((2 * 1024 * 1024))
# An input that runs longer counts as a hang. The limit is high, because the fuzzer has a low priority.
input_milliseconds_max=60000
start_milliseconds_max=600000
input_bytes_max=16384
build=tools/Synod.Fuzz/bin/Release/net11.0

fail() {
  echo "$*" >&2
  exit 2
}

need_tools() {
  command -v afl-fuzz >/dev/null || fail "afl++ is needed. On Debian and Ubuntu: sudo apt-get install afl++"
  sharpfuzz=$directory/sharpfuzz-$sharpfuzz_version/sharpfuzz
  [ -x "$sharpfuzz" ] || dotnet tool install SharpFuzz.CommandLine --version "$sharpfuzz_version" \
    --tool-path "$(dirname "$sharpfuzz")" >/dev/null
  DOTNET_ROOT=$(runtime_root)
  export DOTNET_ROOT
}

# Makes a directory with seeds, and with a copy of the build that reports its branches.
prepare() {
  local target=$1 place=$2 assembly
  rm -rf "${place:?}/bin" "$place/seeds"
  mkdir -p "$place/findings"
  cp -r "$build" "$place/bin"
  dotnet "$place/bin/Synod.Fuzz.dll" prepare "$target" "$place"
  if [ -d "$place/afl/default/queue" ]; then
    find "$place/afl/default/queue" -maxdepth 1 -name 'id:*,src:*' -exec cp -t "$place/seeds" {} +
  fi
  rm -rf "$place/afl"
  while read -r assembly; do
    # The tool is built for an older .NET.
    DOTNET_ROLL_FORWARD=Major "$sharpfuzz" "$place/bin/$assembly.dll"
  done <"$place/assemblies"
}

# afl's own limit of memory counts addresses, of which .NET reserves many. ulimit -d counts only writable memory.
run_fuzzer() (
  local target=$1 place=$2 words=()
  [ ! -s "$place/words" ] || words=(-x "$place/words")
  ulimit -d "$process_kib_max" -c 0
  export DOTNET_GCHeapHardLimit=$heap_bytes_max DOTNET_EnableDiagnostics=0
  export AFL_SKIP_BIN_CHECK=1 AFL_SKIP_CPUFREQ=1 AFL_I_DONT_CARE_ABOUT_MISSING_CRASHES=1 AFL_NO_AFFINITY=1
  export AFL_NO_UI=1 AFL_FAST_CAL=1 AFL_FORKSRV_INIT_TMOUT=$start_milliseconds_max
  nice -n 15 afl-fuzz -i "$place/seeds" -o "$place/afl" "${words[@]}" -m none -t "$input_milliseconds_max" \
    -G "$input_bytes_max" -V $((minutes * 60)) -- dotnet "$place/bin/Synod.Fuzz.dll" fuzz "$target" \
    >"$place/afl.log" 2>&1 </dev/null
)

figure() {
  sed -n "s/^$2 *: //p" "$1/afl/default/fuzzer_stats"
}

# Keeps the inputs that crashed or hung, and prints the line of the target. Fails if there are any.
report() {
  local target=$1 place=$2 file findings=0
  for file in "$place"/afl/default/{crashes,hangs}/id:*; do
    if [ -f "$file" ]; then
      cp "$file" "$place/findings/$(sha256sum <"$file" | cut -c1-12)"
      findings=$((findings + 1))
    fi
  done
  printf '%-12s %5d s %10d executions %5d paths %3d findings\n' "$target" \
    "$(figure "$place" run_time)" "$(figure "$place" execs_done)" "$(figure "$place" corpus_count)" "$findings"
  [ "$findings" -eq 0 ] || echo "  To see them: dotnet $build/Synod.Fuzz.dll replay $target $place/findings/*"
  [ "$findings" -eq 0 ]
}

main() {
  local targets=() builds=true lists=false known target place code=0
  minutes=10 directory=
  while [ $# -gt 0 ]; do
    case $1 in
      -h | --help) usage; exit ;;
      --minutes) [[ ${2:-} =~ ^[1-9][0-9]*$ ]] || fail "--minutes needs a number above 0"; minutes=$2; shift ;;
      --directory) [ -n "${2:-}" ] || fail "--directory needs a path"; directory=$(realpath -m "$2"); shift ;;
      --no-build) builds=false ;;
      --list) lists=true ;;
      -*) fail "There is no option $1; see eng/bugs/fuzz.sh --help" ;;
      *) targets+=("$1") ;;
    esac
    shift
  done
  cd "$(dirname "${BASH_SOURCE[0]}")/../.."
  directory=${directory:-$PWD/artifacts/fuzz}
  # shellcheck source=eng/build/sdk.sh
  . eng/build/sdk.sh
  need_sdk
  $lists || need_tools
  ! $builds || dotnet build tools/Synod.Fuzz -c Release -v q --nologo >&2
  known=$(dotnet "$build/Synod.Fuzz.dll" list)
  if $lists; then
    echo "$known"
    exit
  fi
  [ ${#targets[@]} -gt 0 ] || mapfile -t targets <<<"$known"
  for target in "${targets[@]}"; do
    grep -qxF "$target" <<<"$known" || fail "There is no target $target. The targets: ${known//$'\n'/ }"
  done
  for target in "${targets[@]}"; do
    place=$directory/$target
    prepare "$target" "$place"
    run_fuzzer "$target" "$place" || fail "afl-fuzz failed for $target; see $place/afl.log"
    report "$target" "$place" || code=1
  done
  exit "$code"
}

main "$@"

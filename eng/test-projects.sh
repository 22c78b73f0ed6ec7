# Sourced by test.sh: what each kind of run builds and tests, and in which order.
# shellcheck shell=bash

project_seconds_max=2700
# A project hangs if none of its tests begins or ends for this time. The longest tests take about a minute on two cores.
# On a very slow machine, raise TEST_HANG_SECONDS. The additional runs of --long have neither limit.
hang_seconds_max=${TEST_HANG_SECONDS:-300}
# Projects at a low priority get more time, because they can wait long for a processor.
low_priority_hang_factor=5

# These two projects start the native executable, so they run after its build.
end_to_end=Synod.EndToEnd.Tests
console=Synod.Api.Console.Tests
# No test reads synod.dbg, and it takes a sixth of the native build. Tests that call eng/publish.sh inherit this.
export NativeDebugSymbols=${NativeDebugSymbols:-false}

# These projects only compute and have no clock. They get the processor time that the others leave unused.
computing_projects=(Synod.Simulation.Tests Synod.Explorer.Tests Synod.Paxos.Tests)

# These projects are short and need no quick answers. They run at a low priority, and are part of every --quick.
short_projects=(Synod.Repository.Tests Synod.Blobs.Tests Synod.Contracts.Tests Synod.Engine.Tests Synod.KeyValue.Tests
  Synod.Node.Tests Synod.Objects.Tests Synod.Protocol.Etcd.Tests Synod.Protocol.ZeroMq.Tests Synod.ZooKeeper.Tests)

all_projects() {
  local project
  for project in tests/*/*.csproj; do
    basename "$project" .csproj
  done
}

# Copies the names on the standard input, except those in the arguments.
without() {
  grep -vxFf <(printf '%s\n' "$@")
}

# Prints the test project that a name or a folder means, or says which projects exist.
find_test_project() {
  local name
  name=$(basename "$1" .csproj)
  all_projects | grep -ixF -e "$name" -e "$name.Tests" -e "Synod.$name" -e "Synod.$name.Tests" && return
  echo "There is no test project \"$1\". The projects are:" >&2
  all_projects | sed -E 's/^Synod\.(.*)\.Tests$/\1/' | tr 'A-Z\n' 'a-z ' | fold -s -w 100 | sed 's/^/  /' >&2
  echo >&2
  return 1
}

# The test projects of the projects that have changed or new files.
changed_projects() {
  local base
  base=$(git merge-base HEAD '@{upstream}' 2>/dev/null) || base=HEAD
  { git diff --name-only --no-renames "$base" && git ls-files --others --exclude-standard; } |
    sed -nE 's#^(src|tools|tests)/([^/]*)/.*#\2#p; s#^samples/.*#Synod.Samples#p' |
    sed -E 's/(\.Tests)?$/.Tests/' | sort -u | grep -xFf <(all_projects)
}

# Without the solution this takes seconds; the build checks the other style rules.
check_format() {
  local folders=(src/ tools/ tests/ samples/ bench/)
  dotnet_tool format whitespace . --folder --verify-no-changes --include "${folders[@]}" && return
  echo "These files are not formatted. To format them:"
  echo "  dotnet format whitespace . --folder --include ${folders[*]}"
  return 1
}

# Installs the tools beside the build. Arguments: what to build, and a command that runs when the tools are there.
prepare() {
  echo "Building $1 (Release) ..."
  { need_test_tools; "$2"; } &
  run_job stage build dotnet_tool build "$1" -c Release -v q
  local code=$?
  wait
  return "$code"
}

check_sources() {
  run_job check lint lint_all
  run_job check format check_format
}

# The end-to-end tests start the executable as users do. Argument: the niceness.
publish_executable() {
  [ -z "${TESTED_SYNOD:-}" ] || return 0
  run_job stage executable nice -n "$1" eng/publish.sh || return
  grep 'is not native' "$results/executable.log" || true
}

# Chromium aborts its requests when a network interface appears, and tests of partitions add some if they run as root.
# So the browser gets a network of its own.
own_network=(unshare --net sh -c 'ip link set lo up && exec "$@"' sh)

# Arguments: the name of the job, the niceness, the project, a test filter.
run_tests() {
  local name=$1 niceness=$2 project=$3 filter=$4 code network=()
  if [ "$project" = "$console" ] && "${own_network[@]}" true 2>/dev/null; then
    network=("${own_network[@]}")
  fi
  local hang_seconds=$((hang_seconds_max * (niceness > 0 ? low_priority_hang_factor : 1)))
  # As in dotnet_tool: a short run does not repay the second compilation of its methods.
  [ "$niceness" -eq 19 ] || local -x DOTNET_TieredPGO=0 DOTNET_TC_CallCountThreshold=400
  # A spinning thread takes the processor from the other tests. The executable keeps the setting that it has for users.
  [ "$project" = "$end_to_end" ] || [ "$project" = "$console" ] || local -x DOTNET_ThreadPool_UnfairSemaphoreSpinLimit=0
  # For a DLL, --blame-hang-dump-type none still writes a memory dump. So the option is given as vstest spells it.
  nice -n "$niceness" timeout --kill-after=20 "$project_seconds_max" "${network[@]+"${network[@]}"}" \
    dotnet test "tests/$project/bin/Release/net10.0/$project.dll" --nologo ${filter:+--filter "$filter"} \
    "--Blame:CollectHangDump;TestTimeout=${hang_seconds}s;HangDumpType=None" \
    --logger "trx;LogFileName=$name.trx" --results-directory "$results" -- RunConfiguration.TreatNoTestsAsError=true
  code=$?
  [ "$code" -ne 124 ] || echo "$name did not end within $project_seconds_max s"
  return "$code"
}

# Arguments: the name in the report, the niceness, and for a part of a project, the project and a test filter.
run_test_project() {
  run_job tests "$1" run_tests "$1" "$2" "${3:-$1}" "${4:-Category!=Long}"
}

# Runs projects one after the other, except those that another lane has taken. Arguments: the niceness, the projects.
run_lane() {
  local niceness=$1 name
  shift
  for name in "$@"; do
    if mkdir "$results/$name.taken" 2>/dev/null; then
      run_test_project "$name" "$niceness"
    fi
  done
}

# Runs projects in two lanes, because each project waits for a part of its time.
run_two_lanes() {
  run_lane 0 "$@" &
  local lane=$!
  run_lane 0 "$@" &
  wait "$lane" $!
}

# Tests with real clocks have the normal priority. All other work runs beside them and keeps the processors busy.
test_everything() {
  local name executable timed_projects
  prepare Synod.slnx check_sources || return
  for name in "${computing_projects[@]}"; do
    run_test_project "$name" 19 &
  done
  publish_executable 5 &
  executable=$!
  read -rd '' -a timed_projects < <(all_projects |
    without "${computing_projects[@]}" "${short_projects[@]}" "$end_to_end" "$console")
  run_two_lanes "${timed_projects[@]}"
  run_lane 10 "${short_projects[@]}" &
  wait "$executable" || return
  # The package tests use the projects' build directories, so they must not run beside eng/publish.sh.
  run_test_project Packages 10 "$end_to_end" 'FullyQualifiedName~.Packaging.&Category!=Long' &
  run_test_project "$console" 0 &
  run_test_project "$end_to_end" 0 "$end_to_end" 'FullyQualifiedName!~.Packaging.&Category!=Long' &
  wait
}

test_quickly() {
  local changed
  prepare Synod.slnx check_sources || return
  read -rd '' -a changed < <(changed_projects | without "$end_to_end" "$console")
  run_two_lanes "${changed[@]+"${changed[@]}"}" "${short_projects[@]}"
}

# Arguments: the project, a test filter.
test_one_project() {
  prepare "tests/$1" true || return
  if [ "$1" = "$end_to_end" ] || [ "$1" = "$console" ]; then
    publish_executable 0 || return
  fi
  run_test_project "$1" 0 "$1" "${2:-}" &
  wait
}

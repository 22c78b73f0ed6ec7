# Sourced by test.sh: builds and runs test projects, and chooses the tests that need only the SDK.
# shellcheck shell=bash disable=SC2154 # The other files of test.sh have the variables.

project_seconds_max=2700
# A project hangs if none of its tests begins or ends for this time. The longest tests take about a minute on two cores.
# On a very slow machine, raise TEST_HANG_SECONDS. The tests of --long have only the limit of a project.
hang_seconds_max=${TEST_HANG_SECONDS:-300}
# Projects at a low priority get more time, because they can wait long for a processor.
low_priority_hang_factor=5

# These two projects start the executable. They belong to --system, except for the folder Basics of the first one.
end_to_end=Synod.EndToEnd.Tests
console=Synod.Api.Console.Tests
basics='FullyQualifiedName~.Basics.'

# CONTRIBUTING.md explains the categories.
without_category='Category!=Slow&Category!=Long&Category!=System&Category!=Root'

# These projects only compute and have no clock. They get the processor time that the others leave unused.
simulation=Synod.Simulation.Tests
computing_projects=("$simulation" Synod.Explorer.Tests Synod.Paxos.Tests)

# Arguments: folders. A project lies directly in one of them, or in a group such as tests/Core.
project_files() {
  find "$@" -maxdepth 3 -name '*.csproj'
}

all_projects() {
  project_files tests | sed 's|.*/||; s|\.csproj$||' | LC_ALL=C sort
}

# Argument: the name of a test project. An older checkout can have left a folder of that name with build results.
folder_of() {
  dirname "$(project_files tests | grep -F "/$1.csproj")"
}

# The projects with tests that need only the SDK. The others have one category for their whole assembly.
sdk_projects() {
  local project
  for project in $(all_projects); do
    grep -qsF 'AssemblyTrait("Category"' "$(folder_of "$project")/AssemblyInfo.cs" || echo "$project"
  done
}

# Argument: the category.
projects_with() {
  grep -rlF --include='*.cs' --exclude-dir=bin --exclude-dir=obj "Trait(\"Category\", \"$1\")" tests |
    tr / '\n' | sort -u | grep -xFf <(all_projects)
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

# Builds test projects as quickly as possible. --system runs the analyzers, and tests the explorer in a browser.
build_projects() {
  local filter=$results/projects.slnf paths name
  paths=$(for name in "$@"; do echo "\"$(folder_of "$name")/$name.csproj\""; done | paste -sd, -)
  echo "{ \"solution\": { \"path\": \"../../../Synod.slnx\", \"projects\": [$paths] } }" >"$filter"
  echo "Building (Release) ..."
  run_job stage build dotnet_tool build "$filter" -c Release -v q \
    "-p:RunAnalyzers=${RunAnalyzers:-false}" -p:SkipBrowserExplorer=true
}

# The command that starts a test project. It gets variables and then the program, as env does.
launcher=(env)

# Arguments: the name of the job, the niceness, the project, a test filter.
run_tests() {
  local name=$1 niceness=$2 project=$3 filter=$4 code limit=() settings=()
  local hang_seconds=$((hang_seconds_max * (niceness > 0 ? low_priority_hang_factor : 1)))
  # As in dotnet_tool: a short run does not repay the second compilation of its methods.
  [ "$niceness" -eq 19 ] || settings+=(DOTNET_TieredPGO=0 DOTNET_TC_CallCountThreshold=400)
  # A spinning thread takes the processor from the other tests, and the protection of compiled code slows the compiler.
  # The executable keeps the settings that it has for users.
  [ "$project" = "$end_to_end" ] || [ "$project" = "$console" ] ||
    settings+=(DOTNET_ThreadPool_UnfairSemaphoreSpinLimit=0 DOTNET_EnableWriteXorExecute=0)
  ! command -v timeout >/dev/null || limit=(timeout --kill-after=20 "$project_seconds_max")
  # For a DLL, --blame-hang-dump-type none still writes a memory dump. So the option is given as vstest spells it.
  nice -n "$niceness" "${limit[@]+"${limit[@]}"}" "${launcher[@]}" "${settings[@]+"${settings[@]}"}" \
    "$(command -v dotnet)" test "$(folder_of "$project")/bin/Release/net10.0/$project.dll" --nologo \
    --filter "$filter" "--Blame:CollectHangDump;TestTimeout=${hang_seconds}s;HangDumpType=None" \
    --logger "trx;LogFileName=$name.trx" --results-directory "$results" -- RunConfiguration.TreatNoTestsAsError=true
  code=$?
  [ "$code" -ne 124 ] || echo "$name did not end within $project_seconds_max s"
  return "$code"
}

# Arguments: the name in the report, the niceness, the project, a test filter.
run_test_project() {
  run_job tests "$1" run_tests "$@"
}

# Runs projects one after the other, except those that another lane has taken.
# Arguments: the niceness, a test filter, the projects.
run_lane() {
  local niceness=$1 filter=$2 name
  for name in "${@:3}"; do
    if mkdir "$results/$name.taken" 2>/dev/null; then
      run_test_project "$name" "$niceness" "$name" "$filter"
    fi
  done
}

# Runs projects side by side, because each one waits for a part of its time.
# Arguments: the number of lanes, a test filter, the projects.
run_lanes() {
  local lanes=()
  while [ ${#lanes[@]} -lt "$1" ]; do
    run_lane 0 "${@:2}" &
    lanes+=($!)
  done
  wait "${lanes[@]}"
}

# Real processes of the build for the runtime, with clients from NuGet.
run_basics() {
  local -x TESTED_SYNOD=${TESTED_SYNOD:-$PWD/src/Synod.Server/bin/Release/net10.0/$(sdk_platform)/synod}
  run_test_project "$end_to_end" 0 "$end_to_end" "$basics&$without_category"
}

# Runs the tests that need only the SDK. Tests with real clocks have the normal priority, and the others run beside them.
# Arguments: the projects.
run_with_the_sdk() {
  local name timed lane_count=2
  # Without the simulator's tests, two lanes would leave the processors idle.
  [[ " $* " = *" $simulation "* ]] || lane_count=4
  # The tests find no other program. So one that needs it fails on every machine, and not only on a new one.
  mkdir "$results/path"
  ln -s "$(command -v dotnet)" "$results/path/dotnet"
  local launcher=(env "PATH=$PWD/$results/path" "DOTNET_ROOT=${DOTNET_ROOT:-$(runtime_root)}")
  for name in "${computing_projects[@]}"; do
    if [[ " $* " = *" $name "* ]]; then
      run_test_project "$name" 19 "$name" "$without_category" &
    fi
  done
  read -rd '' -a timed < <(printf '%s\n' "$@" | without "${computing_projects[@]}" "$end_to_end")
  run_lanes "$lane_count" "$without_category" "${timed[@]+"${timed[@]}"}"
  if [[ " $* " = *" $end_to_end "* ]]; then
    run_basics &
  fi
  wait
}

test_with_the_sdk() {
  local projects
  read -rd '' -a projects < <(sdk_projects)
  build_projects "${projects[@]}" && run_with_the_sdk "${projects[@]}"
}

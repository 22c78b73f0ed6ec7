# Sourced by test.sh: builds and runs test projects. Directory.Build.props chooses the tests of a run without a filter.
# shellcheck shell=bash disable=SC2154 # The other files of test.sh have the variables.

job_seconds_max=2700
# A project hangs if none of its tests begins or ends for this time. The longest tests take about a minute on two cores.
# On a very slow machine, raise TEST_HANG_SECONDS. The tests of --long have only the limit of a job.
hang_seconds_max=${TEST_HANG_SECONDS:-300}
# Projects at a low priority get more time, because they can wait long for a processor.
low_priority_hang_factor=5

# These two projects start the executable. They belong to --system, except for the folder Basics of the first one.
end_to_end=Synod.EndToEnd.Tests
console=Synod.Api.Console.Tests
simulation=Synod.Simulation.Tests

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
# Leaving them out of the build saves the download of the browser's driver.
sdk_projects() {
  local project
  for project in $(all_projects); do
    grep -qsF 'assembly: Trait("Category"' "$(folder_of "$project")/AssemblyInfo.cs" || echo "$project"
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

# Writes a filter of the solution, and prints its path. Arguments: its name, the test projects.
solution_of() {
  local file=$results/$1.slnf paths name
  paths=$(for name in "${@:2}"; do echo "\"$(folder_of "$name")/$name.csproj\""; done | paste -sd, -)
  echo "{ \"solution\": { \"path\": \"../../../Synod.slnx\", \"projects\": [$paths] } }" >"$file"
  echo "$file"
}

# Builds test projects as quickly as possible. --system runs the analyzers, and tests the explorer in a browser.
build_projects() {
  echo "Building (Release) ..."
  run_job stage build dotnet_tool build "$(solution_of build "$@")" -c Release -v q \
    "-p:RunAnalyzers=${RunAnalyzers:-false}" -p:SkipBrowserExplorer=true
}

# The command that starts a test project. It gets variables and then the program, as env does.
launcher=(env)

# As in dotnet_tool: a short run does not repay the second compilation of its methods.
short_run=(DOTNET_TieredPGO=0 DOTNET_TC_CallCountThreshold=400)
# A spinning thread takes the processor from the other tests, and the protection of compiled code slows the compiler.
shared_processors=(DOTNET_ThreadPool_UnfairSemaphoreSpinLimit=0 DOTNET_EnableWriteXorExecute=0)

# Arguments: the command.
within_time_limit() {
  local code limit=()
  ! command -v timeout >/dev/null || limit=(timeout --kill-after=20 "$job_seconds_max")
  "${limit[@]+"${limit[@]}"}" "$@"
  code=$?
  [ "$code" -ne 124 ] || echo "The tests did not end within $job_seconds_max s"
  return "$code"
}

# Arguments: the name of the job, the niceness, the project, a test filter.
run_tests() {
  local name=$1 niceness=$2 project=$3 filter=$4 settings=("${short_run[@]}")
  local hang_seconds=$((hang_seconds_max * (niceness > 0 ? low_priority_hang_factor : 1)))
  # The executable keeps the settings that it has for users.
  [ "$project" = "$end_to_end" ] || [ "$project" = "$console" ] || settings+=("${shared_processors[@]}")
  # For a DLL, --blame-hang-dump-type none still writes a memory dump. So the option is given as vstest spells it.
  within_time_limit nice -n "$niceness" "${launcher[@]}" "${settings[@]}" \
    "$(command -v dotnet)" test "$(folder_of "$project")/bin/Release/net11.0/$project.dll" --nologo \
    --filter "$filter" "--Blame:CollectHangDump;TestTimeout=${hang_seconds}s;HangDumpType=None" \
    --logger "trx;LogFileName=$name.trx" --results-directory "$results" -- RunConfiguration.TreatNoTestsAsError=true
}

# Arguments: the name in the report, the niceness, the project, a test filter.
run_test_project() {
  run_job tests "$1" run_tests "$@"
}

# Runs projects side by side, because each one waits for a part of its time.
# Arguments: the name of the job, the number of projects at once, a test filter or "", the projects.
run_projects() {
  run_job tests "$1" with_progress within_time_limit "${launcher[@]}" "${short_run[@]}" "${shared_processors[@]}" \
    "$(command -v dotnet)" test "$(solution_of "$1" "${@:4}")" -c Release --no-build --nologo -tl:off "-m:$2" \
    -nodeReuse:false ${3:+--filter "$3"} --blame-hang-timeout "${hang_seconds_max}s" --blame-hang-dump-type none \
    --logger trx --results-directory "$results" -- RunConfiguration.TreatNoTestsAsError=true 3>&1
}

# Runs the tests of a plain "dotnet test". Arguments: the projects.
run_with_the_sdk() {
  # The tests find no other program. So one that needs it fails on every machine, and not only on a new one.
  mkdir "$results/path"
  ln -s "$(command -v dotnet)" "$results/path/dotnet"
  local launcher=(env "PATH=$PWD/$results/path")
  run_projects tests 4 "" "$@"
}

test_with_the_sdk() {
  local projects
  read -rd '' -a projects < <(sdk_projects)
  build_projects "${projects[@]}" && run_with_the_sdk "${projects[@]}"
}

# Sourced by test.sh for --system, and for a single project: the checks that need more than the SDK.
# shellcheck shell=bash disable=SC2154 # The other files of test.sh have the variables.

# No test reads synod.dbg, and it takes a sixth of the native build. Tests that call eng/publish.sh inherit this.
export NativeDebugSymbols=${NativeDebugSymbols:-false}

without_root='Category!=Long&Category!=Root'
with_root='Category!=Long&Category=Root'
packaging='FullyQualifiedName~.Packaging.'
not_packaging='FullyQualifiedName!~.Packaging.'

# Without the solution this takes seconds; the build checks the other style rules.
check_format() {
  local folders=(src/ tools/ tests/ samples/ templates/ bench/)
  dotnet_tool format whitespace . --folder --verify-no-changes --include "${folders[@]}" && return
  echo "These files are not formatted. To format them:"
  echo "  dotnet format whitespace . --folder --include ${folders[*]}"
  return 1
}

# Builds with the analyzers. Arguments: what to build, and a command that runs beside the build.
build_beside() {
  echo "Building $1 (Release) ..."
  "${@:2}" &
  local beside=$! code
  run_job stage build dotnet_tool build "$1" -c Release -v q
  code=$?
  wait "$beside"
  return "$code"
}

check_sources() {
  need_test_tools
  run_job check lint lint_all
  run_job check format check_format
}

# The end-to-end tests start the executable as users do. Argument: the niceness.
publish_executable() {
  [ -z "${TESTED_SYNOD:-}" ] || return 0
  run_job stage executable nice -n "$1" eng/publish.sh || return
  grep 'is not native' "$results/executable.log" || true
}

# Root would otherwise publish the executable again, into directories of the user.
use_published_executable() {
  export TESTED_SYNOD=${TESTED_SYNOD:-$PWD/artifacts/synod/synod}
}

# Runs a command as root, in a network of its own. The links that tests add then disturb no other program.
# shellcheck disable=SC2016 # The inner shell expands it.
own_network=(unshare --net sh -c 'ip link set lo up && exec env "$@"' sh)

# Sets the launcher to one for root, or says why there is none.
# shellcheck disable=SC2034 # run_tests reads the launcher.
launch_as_root() {
  if [ "$(id -u)" = 0 ]; then
    launcher=("${own_network[@]}")
  elif sudo -n true 2>/dev/null; then
    launcher=(sudo -n --preserve-env env "PATH=$PATH:/usr/sbin:/sbin" HOME=/root "${own_network[@]}")
  else
    echo "These tests mount file systems and cut networks, so they need root."
    echo "Run \"sudo -v\" just before ./test.sh, or run it as root."
    return 1
  fi
}

# Arguments: those of run_tests.
# shellcheck disable=SC2034 # run_tests reads the launcher.
run_tests_as_root() {
  local launcher
  launch_as_root && run_tests "$@"
}

run_root_tests() {
  run_job tests "$1" run_tests_as_root "$1" 0 "$end_to_end" "$2"
}

test_the_system() {
  local executable projects
  build_beside Synod.slnx check_sources || return
  publish_executable 5 &
  executable=$!
  read -rd '' -a projects < <(sort -u <(projects_with System) <(projects_with Slow) |
    without "$end_to_end" "$console")
  run_projects slow 2 '(Category=System|Category=Slow)&Category!=Long' "${projects[@]+"${projects[@]}"}"
  wait "$executable" || return
  use_published_executable
  # The package tests use the projects' build directories, so they must not run beside eng/publish.sh.
  # They build for minutes, but at a still lower priority the clusters that they start would time out.
  run_test_project Packages 2 "$end_to_end" "$packaging&$without_root" &
  run_test_project "$end_to_end" 0 "$end_to_end" "$not_packaging&$without_root" &
  {
    run_root_tests Root "$with_root"
    run_as_root ssh eng/platforms/deploy.py "$TESTED_SYNOD" first-days
    run_test_project "$console" 0 "$console" "$without_root"
  } &
  wait
}

# Without a filter, it runs all tests of the project except the long ones. Arguments: the project, a test filter.
test_one_project() {
  local project=$1 filter=$2
  if [ "$project" = "$end_to_end" ] || [ "$project" = "$console" ]; then
    build_beside "$(folder_of "$project")" need_test_tools && publish_executable 0 || return
    use_published_executable
  elif projects_with System | grep -x "$project" >/dev/null; then
    build_beside "$(folder_of "$project")" need_test_tools || return
  else
    build_beside "$(folder_of "$project")" true || return
  fi
  if [ "$project" = "$end_to_end" ] && [ -z "$filter" ]; then
    run_root_tests Root "$with_root" &
  fi
  run_test_project "$project" 0 "$project" "${filter:-$without_root}" &
  wait
}

# Sourced by test.sh: builds once, runs the test projects, adds up their closing lines.
# shellcheck shell=bash

results=artifacts/test-results
project_seconds_max=2700
# A project hangs if none of its tests begins or ends for this time. The longest tests take about a minute on two cores.
# On a very slow machine, raise TEST_HANG_SECONDS. The additional runs of --long have neither limit.
hang_seconds_max=${TEST_HANG_SECONDS:-300}
# Projects at a low priority get more time, because they can wait long for a processor.
low_priority_hang_factor=5
passed=0
failed=0
skipped=0
broken=()

# One check that counts like a test. Without the solution this takes seconds; the build checks the other style rules.
check_format() {
  local log="$results/format.log"
  mkdir -p "$results"
  echo "Checking the format ..."
  if dotnet format whitespace . --folder --verify-no-changes --include src/ tools/ tests/ samples/ bench/ >"$log" 2>&1; then
    passed=$((passed + 1))
    return 0
  fi
  failed=$((failed + 1))
  broken+=("format")
  grep -E 'error|warn' "$log" | head -n 20
  echo "These files are not formatted. To format them:"
  echo "  dotnet format whitespace . --folder --include src/ tools/ tests/ samples/ bench/"
}

# Another check that counts like a test.
check_lint() {
  echo "Linting the scripts ..."
  if lint_all >"$results/lint.log" 2>&1; then
    passed=$((passed + 1))
    return 0
  fi
  failed=$((failed + 1))
  broken+=("lint")
  head -n 40 "$results/lint.log"
}

build_for_tests() {
  mkdir -p "$results"
  echo "Building (Release) ..."
  if ! dotnet build Synod.slnx -c Release -v q >"$results/build.log" 2>&1; then
    grep -E 'error' "$results/build.log" | sort -u
    echo "The build failed; no test was run. All of it: $results/build.log"
    echo "0 passed, 1 failed"
    return 1
  fi
  # The end-to-end tests start the executable as users do.
  if ! eng/publish.sh >"$results/publish.log" 2>&1; then
    cat "$results/publish.log"
    echo "0 passed, 1 failed"
    return 1
  fi
  grep 'is not native' "$results/publish.log" || true
}

# These projects only compute and have no clock. They get the processor time that the others leave unused.
background_projects=(Synod.Simulation.Tests Synod.Explorer.Tests Synod.Paxos.Tests)

# The end-to-end tests mostly wait. These short projects and the package tests run beside them, at a low priority.
# The package tests build the sources again, so nothing else may use the output of that build meanwhile.
side_projects=(Synod.Blobs.Tests Synod.Contracts.Tests Synod.Engine.Tests Synod.KeyValue.Tests Synod.Objects.Tests
  Synod.Protocol.Etcd.Tests Synod.Protocol.ZeroMq.Tests Synod.Repository.Tests)

# These end-to-end tests wait for long times and need little processor time. They run beside the other projects.
waiting_tests='FullyQualifiedName~.RecipeTests.|FullyQualifiedName~.LeaseTests.|FullyQualifiedName~.RottenFileTests.'
other_tests='FullyQualifiedName!~.RecipeTests.&FullyQualifiedName!~.LeaseTests.&FullyQualifiedName!~.RottenFileTests.'

# All other projects, which run one after the other before the end-to-end tests.
foreground_projects() {
  local project name
  for project in tests/*/*.csproj; do
    name=$(basename "$project" .csproj)
    case " ${background_projects[*]} ${side_projects[*]} Synod.EndToEnd.Tests " in
      *" $name "*) ;;
      *) echo "$name" ;;
    esac
  done
}

# The number after a word in the closing line of `dotnet test`, e.g. "Failed:     0, Passed:    64".
count_of() {
  sed -nE "s/^(Passed|Failed|Skipped)! .*$1: *([0-9]+).*/\2/p" "$2" | awk '{ n += $1 } END { print n + 0 }'
}

# Runs a project with a niceness. Leaves its log, and a file with its exit code and seconds.
# Arguments: the name in the report, the niceness, and for a part of a project, the project and a test filter.
run_test_project() {
  local name=$1 niceness=$2 project=${3:-$1} filter=${4:-} begun=$SECONDS
  local hang_seconds=$((hang_seconds_max * (niceness > 0 ? low_priority_hang_factor : 1)))
  rm -f "$results/$name.exit"
  # For a DLL, --blame-hang-dump-type none still writes a memory dump. So the option is given as vstest spells it.
  nice -n "$niceness" timeout --kill-after=20 "$project_seconds_max" \
    dotnet test "tests/$project/bin/Release/net10.0/$project.dll" --nologo ${filter:+--filter "$filter"} \
    "--Blame:CollectHangDump;TestTimeout=${hang_seconds}s;HangDumpType=None" \
    --logger "trx;LogFileName=$name.trx" --results-directory "$results" >"$results/$name.log" 2>&1 </dev/null
  echo "$? $((SECONDS - begun))" >"$results/$name.exit"
}

report_test_project() {
  local name=$1 log="$results/$1.log" code=1 seconds=0 ok bad left_out
  read -r code seconds <"$results/$name.exit"
  ok=$(count_of Passed "$log")
  bad=$(count_of Failed "$log")
  left_out=$(count_of Skipped "$log")
  # A run that ends badly without a counted failure (a crash, a timeout) is a failure too.
  if [ "$code" -ne 0 ] && [ "$bad" -eq 0 ]; then
    bad=1
    [ "$code" -ne 124 ] || echo "$name did not end within $project_seconds_max s" >>"$log"
  fi
  passed=$((passed + ok)) failed=$((failed + bad)) skipped=$((skipped + left_out))
  printf '%-32s %5d passed, %d failed (%d s)\n' "$name" "$ok" "$bad" "$seconds"
  if [ "$bad" -ne 0 ]; then
    broken+=("$name")
    sed -nE '/\[FAIL\]|^  Failed |^The active test run|did not end within/,$p' "$log" | head -n 200
  fi
}

run_side_projects() {
  local name
  for name in "${side_projects[@]}"; do
    run_test_project "$name" 10
  done
  run_test_project Packages 10 Synod.EndToEnd.Tests 'FullyQualifiedName~.Packaging.'
}

# Each job is stopped first. Otherwise it would start its next project when the present one is killed.
end_test_jobs() {
  local job
  for job in $(jobs -p); do
    kill -STOP "$job"
    pkill -P "$job"
    kill -KILL "$job"
  done 2>/dev/null
}

run_test_projects() {
  local name
  for name in "${background_projects[@]}"; do
    run_test_project "$name" 19 &
  done
  run_test_project WaitingTests 0 Synod.EndToEnd.Tests "$waiting_tests" &
  trap 'end_test_jobs; exit 130' INT TERM
  for name in $(foreground_projects); do
    run_test_project "$name" 0
    report_test_project "$name"
  done
  run_side_projects &
  run_test_project Synod.EndToEnd.Tests 0 Synod.EndToEnd.Tests "$other_tests&FullyQualifiedName!~.Packaging.&Category!=Long"
  wait
  trap - INT TERM
  for name in Synod.EndToEnd.Tests WaitingTests "${side_projects[@]}" Packages "${background_projects[@]}"; do
    report_test_project "$name"
  done
}

# The first failed tests of a log, each with the start of its message and its line in the tests.
first_failures() {
  awk '
    /^  Failed / { if (++tests > 3) exit; print; message = 0; placed = 0; next }
    /^  Error Message:/ { message = 3; next }
    /^  Stack Trace:/ { message = 0 }
    message > 0 { message--; print; next }
    tests && !placed && /^   at .*Tests\.cs:line/ { placed = 1; sub(/.* in .*\/tests\//, "   at tests/"); print }
  ' "$1" | cut -c1-240
}

# The tests that were running when a project hung or crashed.
unfinished_tests() {
  awk '
    /inactivity time of/ { print "  A test hangs. If the machine is only slow, raise TEST_HANG_SECONDS." }
    /running when the crash occurred/ { listed = 1; next }
    !NF { listed = 0 }
    listed { print "  Did not end: " $0 }
  ' "$1"
}

# The end of the output names the failed tests again, because a CI service often shows only the end.
sum_up_tests() {
  local name
  for name in "${broken[@]+"${broken[@]}"}"; do
    echo "Failed: $name; all of it: $results/$name.log"
    first_failures "$results/$name.log"
    unfinished_tests "$results/$name.log"
  done
  [ "$skipped" -eq 0 ] || echo "$skipped skipped"
  echo "$passed passed, $failed failed"
  [ "$failed" -eq 0 ] && [ "$passed" -gt 0 ]
}

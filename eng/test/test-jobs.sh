# Sourced by test.sh: runs jobs side by side, reports their times, and adds up their results.
# A job NAME leaves NAME.log, and NAME.counts with its numbers of passed, failed and skipped tests.
# shellcheck shell=bash

# Argument: the kind of the run. Each kind keeps the logs of its last run.
begin_jobs() {
  results=artifacts/test-results/$1
  rm -rf "$results"
  mkdir -p "$results"
  trap 'end_children $$; exit 130' INT TERM
}

# Each process is stopped first. Otherwise it would start its next job when the present one ends.
end_children() {
  local child
  for child in $(pgrep -P "$1"); do
    kill -STOP "$child"
    end_children "$child"
    kill -TERM "$child"
    kill -CONT "$child"
  done 2>/dev/null
}

# The number after a word in the closing lines of `dotnet test`, e.g. "Failed:     0, Passed:    64".
# The simulator closes with "64 passed, 0 failed" instead. Projects that end together can share a line.
count_of() {
  sed -E 's/^([0-9]+) passed, ([0-9]+) failed$/Passed! Failed: \2, Passed: \1/' "$2" |
    grep -oE "(Passed|Failed|Skipped)! [^!]*$1: +[0-9]+" | awk '{ n += $NF } END { print n + 0 }'
}

# Runs `dotnet test` for several projects, and shows the result of each one on descriptor 3 as soon as it ends.
with_progress() {
  local line result='Failed: +([0-9]+), Passed: +([0-9]+),.* Duration: (.*) - (.*)\.dll'
  "$@" 2>&1 3>&- | while IFS= read -r line; do
    echo "$line"
    if [[ $line =~ $result ]]; then
      report "  ${BASH_REMATCH[4]}" "${BASH_REMATCH[2]} passed, ${BASH_REMATCH[1]} failed" "${BASH_REMATCH[3]}" >&3
    fi
  done
}

# Arguments: a name, its outcome, its duration.
report() {
  printf '%2d:%02d  %-34s %22s (%s)\n' $((SECONDS / 60)) $((SECONDS % 60)) "$@"
}

# Runs a command, prints one line about it, and returns whether it succeeded.
# Arguments: the kind of the job, its name, the command. A "check" counts like one test; a "stage" counts if it fails.
run_job() {
  local kind=$1 name=$2 log="$results/$2.log" TIMEFORMAT='%0R %0U %0S' code ok bad seconds user system outcome
  shift 2
  echo "0 1 0" >"$results/$name.counts" # A job that is killed has failed.
  { time "$@" >"$log" 2>&1 </dev/null; } 2>"$results/$name.time"
  code=$?
  read -r seconds user system <"$results/$name.time"
  ok=$(count_of Passed "$log")
  bad=$(count_of Failed "$log")
  # A run that ends badly without a counted failure (a crash, a timeout) is a failure too.
  [ "$code" -eq 0 ] || [ "$bad" -ne 0 ] || bad=1
  [ "$kind" != check ] || ok=$((bad == 0))
  echo "$ok $bad $(count_of Skipped "$log")" >"$results/$name.counts"
  outcome="$ok passed, $bad failed"
  [ "$kind" != stage ] || [ "$bad" -ne 0 ] || outcome="done"
  report "$name" "$outcome" "$seconds s; processor $((user + system)) s"
  [ "$bad" -eq 0 ]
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

# The failures in a log of tests, or the end of another log.
show_failure() {
  if grep -q '^Test run for ' "$1"; then
    awk '
      /^(Test run for |A total of |Results File: |Passed! |Failed! |Data collector .* All tests finished)/ { shown = 0 }
      /\[FAIL\]|^  Failed |^The active test run|did not end within|: error / { shown = 1 }
      shown && lines++ < 200
      END { exit !lines }
    ' "$1" || tail -n 5 "$1"
  else
    awk '!seen[$0]++' "$1" | tail -n 40
  fi
}

# The end of the output names the failed tests again, because a CI service often shows only the end.
sum_up_tests() {
  local counts ok bad left_out log passed=0 failed=0 skipped=0 broken=()
  wait
  for counts in "$results"/*.counts; do
    [ -e "$counts" ] || continue
    read -r ok bad left_out <"$counts"
    passed=$((passed + ok)) failed=$((failed + bad)) skipped=$((skipped + left_out))
    if [ "$bad" -ne 0 ]; then
      broken+=("${counts%.counts}.log")
      echo "===== ${counts%.counts}.log"
      show_failure "${counts%.counts}.log"
    fi
  done
  for log in "${broken[@]+"${broken[@]}"}"; do
    echo "Failed: $(basename "$log" .log); all of it: $log"
    first_failures "$log"
    unfinished_tests "$log"
  done
  [ "$skipped" -eq 0 ] || echo "$skipped skipped"
  echo "$passed passed, $failed failed"
  [ "$failed" -eq 0 ] && [ "$passed" -gt 0 ]
}

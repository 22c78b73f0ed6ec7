#!/usr/bin/env bash
# Builds, runs tests, and closes with "N passed, N failed". See ./test.sh --help.
set -uo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")" || exit
. eng/build/sdk.sh
. eng/test/test-tools.sh
. eng/test/test-jobs.sh
. eng/test/test-projects.sh
. eng/test/quick-tests.sh
. eng/lint/lint.sh
. eng/test/system-tests.sh
. eng/test/long-tests.sh
. eng/test/soak.sh

usage() {
  cat <<'TEXT'
usage: ./test.sh                   The tests of "dotnet test": units, the explorer, the simulator and real processes.
                                   It needs only the SDK.
       ./test.sh --quick           The tests of what you changed and of its direct users, and a minute of simulation.
       ./test.sh PROJECT [FILTER]  One test project, or its tests whose names contain FILTER.
       ./test.sh --system          Format, lint, the native executable, packages, the browser, clients of other
                                   languages, the slower unit tests, and the tests that need root. It installs what
                                   they need, with sudo.
       ./test.sh --long [PART...]  Slow tests, in parts. "--long --list" names them. Without a part, all run.
       ./test.sh --soak MINUTES [WORLD...]
                                   Fresh seeds of the simulator, on the last commit and at the lowest priority.
                                   It keeps artifacts/soak/summary.txt current.
       ./test.sh --seed WORLD [SEED] [--seeds N] [--length N] [--trace FILE]
                                   Repeats seeds of one world. Without arguments, it names the worlds.

PROJECT is a name or a folder: paxos, api.etcd, endtoend, Synod.Paxos.Tests, src/Core/Synod.Paxos.
FILTER can also be an expression for dotnet test --filter.
Your changes are what differs from the upstream branch, or from the last commit where there is none.
Every run ends with "N passed, N failed". The logs are in artifacts/test-results.
TEXT
}

# Arguments: the kind of the run, which names the folder of its logs, and the command.
run_and_sum_up() {
  need_sdk
  begin_jobs "$1"
  "${@:2}"
  sum_up_tests
}

case "$#:${1:-}" in
  1:--help | 1:-h) usage ;;
  0:) run_and_sum_up default test_with_the_sdk ;;
  1:--quick) run_and_sum_up quick test_quickly ;;
  1:--system) run_and_sum_up system test_the_system ;;
  *:--long)
    [ "$*" != '--long --list' ] || { list_long_parts; exit; }
    check_long_parts "${@:2}" || exit 2
    run_and_sum_up "long${2:+-$2}" run_long_parts "${@:2}"
    ;;
  *:--soak) check_minutes "${2:-}" && need_sdk && soak "${@:2}" ;;
  *:--seed) need_sdk && run_seeds "${@:2}" ;;
  [12]:[!-]*)
    project=$(find_test_project "$1") || exit 2
    run_and_sum_up project test_one_project "$project" "${2:-}"
    ;;
  *) usage >&2; exit 2 ;;
esac; exit # Otherwise the shell would read on in this file, which can have changed during a long run.

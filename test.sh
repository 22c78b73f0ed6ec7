#!/usr/bin/env bash
# Installs what the tests need, builds, runs tests, and closes with "N passed, N failed". See ./test.sh --help.
set -uo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")"
. eng/sdk.sh
. eng/test-tools.sh
. eng/test-jobs.sh
. eng/test-projects.sh
. eng/lint.sh
. eng/long-tests.sh
. eng/soak.sh

usage() {
  cat <<'TEXT'
usage: ./test.sh                   Checks format and lint, builds everything, and runs every test, as CI does.
       ./test.sh --quick           The same checks and build, the short test projects, and those of changed projects.
       ./test.sh PROJECT [FILTER]  Builds and runs one test project, or its tests whose names contain FILTER.
       ./test.sh --long            Every test, then some hours of simulation. SYNOD_SEEDS=5000 makes it shorter.

PROJECT is a name or a folder: paxos, api.etcd, endtoend, Synod.Paxos.Tests, src/Synod.Paxos.
FILTER can also be an expression for dotnet test --filter.
A project is changed if it differs from the upstream branch, or from the last commit where there is none.
Every run ends with "N passed, N failed". The logs are in artifacts/test-results.
TEXT
}

case "$#:${1:-}" in
  1:--help | 1:-h) usage; exit ;;
  *:--seed) need_sdk; run_seeds "${@:2}"; exit ;;
  *:--soak) need_sdk; soak "${@:2}"; exit ;;
  0: | 1:--long) run=(test_everything) ;;
  1:--quick) run=(test_quickly) ;;
  [12]:[!-]*) project=$(find_test_project "$1") || exit 2; run=(test_one_project "$project" "${2:-}") ;;
  *) usage >&2; exit 2 ;;
esac
need_sdk
begin_jobs
"${run[@]}" && [ "${1:-}" = --long ] && run_long_tests
sum_up_tests

#!/usr/bin/env bash
# Installs what the tests need, builds everything once, runs every test, and closes with "N passed, N failed".
# With --long it also runs some hours of simulation (SYNOD_SEEDS=5000 ./test.sh --long: fewer).
set -uo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")"
. eng/sdk.sh
. eng/test-tools.sh
. eng/test-projects.sh
. eng/lint.sh
. eng/long-tests.sh
case "${1:-}" in
  '' | --long) ;;
  *) echo "usage: ./test.sh [--long]" >&2; exit 2 ;;
esac
need_sdk
need_test_tools
check_format
check_lint
build_for_tests || exit 1
run_test_projects
[ "${1:-}" != --long ] || run_long_tests
sum_up_tests

# Sourced by test.sh for --long: many more random worlds, long ones, and bugs planted in a copy of the source.
# shellcheck shell=bash

long_log=artifacts/test-results/long.log
seeds=${SYNOD_SEEDS:-20000}
unset SYNOD_SEEDS # Otherwise the nodes of other tests warn of an unknown setting.

# Counts one long run, says how it went, and shows the failures of a bad one.
run_long() {
  local what=$1 begun=$SECONDS
  shift
  if "$@" >"$long_log" 2>&1; then
    passed=$((passed + 1))
    echo "$what: nothing found ($((SECONDS - begun)) s)"
  else
    failed=$((failed + 1))
    echo "$what: FAILED"
    grep -vE '^(Test run|A total|Starting)' "$long_log" | head -n 100
  fi
}

# The name of a test, then its variables.
random_worlds() {
  local test=$1
  shift
  env "$@" dotnet test tests/Synod.Simulation.Tests -c Release --no-build --nologo --filter "$test"
}

projects_with_long_tests() {
  grep -rlF --include='*.cs' 'Trait("Category", "Long")' tests | cut -d/ -f2 | sort -u
}

run_long_category() { # project
  dotnet test "tests/$1" -c Release --no-build --nologo --filter Category=Long
}

# Debian has neither helm nor kube-apiserver.
check_kubernetes() { # script
  local place=$PWD/artifacts/kubernetes
  local PATH=$PATH:$place/bin
  if ! hash helm kubectl kubeadm kube-apiserver kube-controller-manager; then
    echo "Installing them from conda-forge. Without micromamba, put them on the PATH."
    micromamba create -y -q -p "$place" --override-channels -c conda-forge \
      kubernetes-helm kubernetes-client kubernetes-server || return
  fi
  "$1" "${TESTED_SYNOD:-$(eng/publish.sh | tail -n 1)}"
}

run_long_tests() {
  local slice=1000 first project check
  test_tools+=('libcurator-recipes-java|test -f /usr/share/java/curator-recipes.jar'
    'default-jdk-headless|command -v javac')
  need_test_packages
  for ((first = 1; first <= seeds; first += slice)); do
    run_long "Random worlds $first to $((first + slice - 1)) of $seeds" \
      random_worlds Nothing_wrong_is_seen SYNOD_FIRST="$first" SYNOD_SEEDS="$slice"
    run_long "Random worlds of registers $first to $((first + slice - 1)) of $seeds" \
      random_worlds Registers_show_nothing_wrong SYNOD_FIRST="$first" SYNOD_SEEDS="$slice"
    run_long "Random worlds of objects $first to $((first + slice - 1)) of $seeds" \
      random_worlds Objects_show_nothing_wrong SYNOD_FIRST="$first" SYNOD_SEEDS="$slice"
    run_long "Random worlds of the object store, $((slice / 4)) from $first" \
      random_worlds Committed_chunks_stay_on_a_quorum SYNOD_FIRST="$first" SYNOD_SEEDS="$((slice / 4))"
    run_long "Random worlds with changes of members $first to $((first + slice - 1)) of $seeds" \
      random_worlds Changes_of_members_show_nothing_wrong SYNOD_FIRST="$first" SYNOD_SEEDS="$slice"
    run_long "Random worlds of whole nodes, $((slice / 10)) from $first" \
      random_worlds Whole_nodes_show_nothing_wrong SYNOD_FIRST="$first" SYNOD_SEEDS="$((slice / 10))"
    run_long "Random worlds of instances that come and go, $((slice / 50)) from $first" \
      random_worlds Instances_that_come_and_go SYNOD_FIRST="$first" SYNOD_SEEDS="$((slice / 50))"
    run_long "Random worlds of failing disks and actors, $((slice / 20)) from $first" \
      random_worlds Failing_disks_and_actors SYNOD_FIRST="$first" SYNOD_SEEDS="$((slice / 20))"
    run_long "Random worlds of whole nodes with transactions and messages, $((slice / 50)) from $first" \
      random_worlds Transactions_and_messages_survive SYNOD_FIRST="$first" SYNOD_SEEDS="$((slice / 50))"
    run_long "Random worlds of transactions, $((slice / 4)) from $first" \
      random_worlds Transactions_are_strictly SYNOD_FIRST="$first" SYNOD_SEEDS="$((slice / 4))"
  done
  for ((first = 1; first <= seeds / 20; first += 100)); do
    run_long "Worlds of ten times the length $first to $((first + 99)) of $((seeds / 20))" \
      random_worlds Nothing_wrong_is_seen SYNOD_FIRST="$first" SYNOD_SEEDS=100 SYNOD_LENGTH=10
    run_long "Worlds of registers of ten times the length $first to $((first + 99)) of $((seeds / 20))" \
      random_worlds Registers_show_nothing_wrong SYNOD_FIRST="$first" SYNOD_SEEDS=100 SYNOD_LENGTH=10
    run_long "Worlds of objects of ten times the length $first to $((first + 99)) of $((seeds / 20))" \
      random_worlds Objects_show_nothing_wrong SYNOD_FIRST="$first" SYNOD_SEEDS=100 SYNOD_LENGTH=10
  done
  run_long "$((seeds / 20)) worlds with freezing peers" \
    random_worlds CatchUpWorldTests SYNOD_SEEDS="$((seeds / 20))"
  run_long "$((seeds / 10)) worlds of reads in slices" random_worlds Reads_in_slices_show SYNOD_SEEDS="$((seeds / 10))"
  run_long "32 lives of a cluster" random_worlds A_cluster_stays_quick SYNOD_SEEDS=32
  run_long "48 lives with three copies" random_worlds No_move_of_three SYNOD_SEEDS=48
  run_long "$((seeds / 20)) worlds of one decree" random_worlds One_value_is_chosen SYNOD_SEEDS="$((seeds / 20))"
  run_long "The slow scenarios with all their seeds" \
    random_worlds 'DiskTests|RecoveryTests|LeaderTests|SnapshotTests|PartialConnectivityTests|GroupTests' SYNOD_SEEDS=16
  run_long "$((seeds / 10)) worlds of ZooKeeper's tree" env SYNOD_SEEDS="$((seeds / 10))" \
    dotnet test tests/Synod.ZooKeeper.Tests -c Release --no-build --nologo --filter Trees_show_nothing_wrong
  run_long "40,000 random requests, compared with ZooKeeper" env SYNOD_LENGTH=20 \
    dotnet test tests/Synod.Api.ZooKeeper.Tests -c Release --no-build --nologo --filter DifferentialTests
  for project in $(projects_with_long_tests); do
    run_long "The long tests of $project" run_long_category "$project"
  done
  run_long "100 deployments of instances with discovery" \
    bench/deployments.py "${TESTED_SYNOD:-$(eng/publish.sh | tail -n 1)}" --instances 0
  run_long "Restarts with discovery and with fixed members" \
    bench/deployments.py "${TESTED_SYNOD:-$(eng/publish.sh | tail -n 1)}" --restarts 5
  run_long "An hour without one node, and 100 rolling restarts" \
    bench/absence.py --synod "${TESTED_SYNOD:-$(eng/publish.sh | tail -n 1)}"
  run_long "A power failure on full disks of ext4, xfs and btrfs" eng/full-disks.py
  run_long "A rolling upgrade from data directories of format 3" eng/rolling-upgrade.py
  run_long "The Helm chart, with a real API server" check_kubernetes eng/kubernetes.py
  run_long "The control plane of Kubernetes on three members" check_kubernetes eng/kubernetes-store.py
  for check in wine wine-service wine-tests musl arm64 downloads workflows; do
    run_long "Other platforms: $check" eng/platforms/check.sh "$check"
  done
  echo "Bugs planted in a copy of the source, and the seed that finds each:"
  if eng/source-bugs.py | tee "$long_log"; then
    passed=$((passed + 1))
  else
    failed=$((failed + 1))
  fi
}

# Sourced by test.sh for --long: the slow tests, in parts of at most 30 minutes on two cores.
# The part NAME is the function long_NAME. .github/workflows/nightly.yml runs each part.
# shellcheck shell=bash disable=SC2154 # The other files of test.sh have the variables.

long_parts=(
  'explorer     The largest worlds of the explorer'
  'seeds        More seeds of the scenarios, and worlds whose faults last ten times as long'
  'lives        A simulated year, 32 lives of a cluster, and 48 with three copies'
  'bugs-log     Bugs planted in a copy of the source: the log and its members'
  'bugs-stores  The same for registers, transactions, ZODB and the APIs'
  'bugs-nodes   The same for whole nodes and their lives'
  'bugs-disks   The same for the code of real disks, which a trace of system calls judges'
  'mutants      200 random mutants of the code that decides about safety'
  'libraries    The slow tests of the APIs, the embedded node and the samples'
  'processes    Real processes under overload, with little memory, and with a careless operator'
  'releases     Rolling upgrades from the last release, and the refusal of older ones'
  'packages     The .NET tool, the examples of the packages, and trimmed and native applications'
  'deployments  100 deployments of instances with discovery, and restarts'
  'ssh          synod setup deploy with real sshd and systemd: kills, rivals, faults, authorities and an upgrade'
  'absence      A quarter of an hour without one node, and rolling restarts'
  'disks        Power failures on full disks of ext4, XFS and btrfs'
  'kubernetes   The Helm chart, Compose, and the control plane of Kubernetes on three members'
  'windows      The build for Windows, under Wine'
  'platforms    The builds for musl and arm64, the Debian package, and the workflows'
  'site         The site of the manual, with its links and its table of contents'
)

list_long_parts() {
  printf '%s\n' "${long_parts[@]}"
}

check_long_parts() {
  local part
  for part in "$@"; do
    if ! list_long_parts | cut -d' ' -f1 | grep -xF -- "$part" >/dev/null; then
      { echo "There is no part \"$part\". The parts are:"; list_long_parts | sed 's/^/  /'; } >&2
      return 1
    fi
  done
}

# Arguments: the parts, or none for all.
run_long_parts() {
  local part
  # shellcheck disable=SC2046 # The names are single words.
  [ $# -gt 0 ] || set -- $(list_long_parts | cut -d' ' -f1)
  # shellcheck disable=SC2034 # run_tests reads it. One long test may take all the time of its part.
  hang_seconds_max=1800
  for part in "$@"; do
    echo "Part $part:"
    "long_${part//-/_}"
  done
}

# Arguments: the name of the job, the project, a further condition for the tests.
run_long_tests() {
  run_test_project "$1" 0 "$2" "Category=Long&Category!=Root${3:+&$3}"
}

# Arguments: those of "Synod.Simulator run", which begin with the world.
run_world() {
  run_job tests "$1" dotnet "$simulator" run "$@"
}

need_executable() {
  need_test_tools
  publish_executable 0 && use_published_executable
}

# Arguments: the name of the job, the command.
run_as_root() {
  run_job check "$1" launch_command_as_root "${@:2}"
}

launch_command_as_root() {
  local launcher
  launch_as_root && "${launcher[@]}" "$@"
}

long_explorer() {
  build_projects Synod.Explorer.Tests && run_long_tests explorer Synod.Explorer.Tests
}

long_seeds() {
  local world
  build_projects "$simulation" || return
  SYNOD_SEEDS=8 run_test_project scenarios 0 "$simulation" \
    'DiskTests|RecoveryTests|LeaderTests|SnapshotTests|PartialConnectivityTests|GroupTests|ReplacementTests'
  for world in log registers transactions zodb; do
    run_world "$world" 1 --seeds 100 --length 10
  done
}

long_lives() {
  build_projects "$simulation" || return
  run_long_tests year "$simulation" &
  run_world lives 1 --seeds 32
  run_world deadlines 1 --seeds 48
  run_world lost-values 1 --seeds 48
  run_world remedies 1 --seeds 96
  run_world three-copies 1 --seeds 48
  wait
}

# Arguments: the name of the job, the kinds of worlds.
find_planted_bugs() {
  run_job check "$1" eng/bugs/source-bugs.py --worlds "${@:2}"
}

long_bugs_log() {
  find_planted_bugs bugs-log log members catch-up
}

long_bugs_stores() {
  find_planted_bugs bugs-stores registers transactions zodb redis locks tree
}

long_bugs_nodes() {
  find_planted_bugs bugs-nodes whole-nodes lives three-copies users founding slowness partial-faults \
    lost-values
}

long_bugs_disks() {
  need_test_tools
  build_projects "$end_to_end" && find_planted_bugs bugs-disks real-disks --tests
}

# A slow machine needs more time for the same tests, so the budget is larger than by default.
long_mutants() {
  run_job check mutants eng/bugs/mutants.py --count 20 --budget 20
}

long_libraries() {
  local projects
  read -rd '' -a projects < <(projects_with Long | without "$end_to_end" "$simulation" Synod.Explorer.Tests)
  build_projects "${projects[@]}" && need_executable || return
  run_projects libraries 2 Category=Long "${projects[@]}"
}

long_processes() {
  build_projects "$end_to_end" && need_executable || return
  test_tools+=('libcurator-recipes-java|test -f /usr/share/java/curator-recipes.jar'
    'default-jdk-headless|command -v javac')
  need_test_packages
  run_long_tests processes "$end_to_end" "$not_packaging&FullyQualifiedName!~.Releases."
}

long_releases() {
  # The tests of the samples build the sample whose members are upgraded.
  build_projects "$end_to_end" Synod.Samples.Tests && need_executable || return
  run_long_tests releases "$end_to_end" 'FullyQualifiedName~.Releases.'
  run_root_tests releases-as-root 'Category=Long&Category=Root&FullyQualifiedName~.Releases.'
}

# The native applications are built without a network, with the compiler that the executable has downloaded.
long_packages() {
  build_beside "tests/$end_to_end" true && need_executable || return
  run_long_tests packages "$end_to_end" "$packaging"
}

long_deployments() {
  need_executable || return
  run_job check deployments bench/deployments.py "$TESTED_SYNOD" --instances 0
  run_job check restarts bench/deployments.py "$TESTED_SYNOD" --restarts 5
}

# Builds the last release, and prints the folder of its executable.
build_last_release() {
  eng/test/build-release.sh "$(sed -n 's|.*<ReleaseCommit>\(.*\)</.*|\1|p' eng/build/Version.props)" src/Synod.Server
}

long_ssh() {
  local released scenario
  need_executable && released=$(build_last_release) || return
  for scenario in kills rivals faults authority by-hand mistakes silent-copy upgrade; do
    run_as_root "ssh-$scenario" eng/platforms/deploy.py "$TESTED_SYNOD" "$scenario" --released "$released/synod"
  done
}

long_absence() {
  need_executable && run_job check absence bench/absence.py --synod "$TESTED_SYNOD" --minutes 15 --deployments 50 --ttl 300
}

long_disks() {
  need_executable && run_as_root disks eng/platforms/full-disks.py --synod "$TESTED_SYNOD"
}

# Debian has neither helm nor kube-apiserver. Arguments: the script, and its further ones.
check_kubernetes() {
  local place=$PWD/artifacts/kubernetes
  local PATH=$PATH:$place/bin
  if ! hash helm kubectl kubeadm kube-apiserver kube-controller-manager docker-compose; then
    echo "Installing them from conda-forge. Without micromamba, put them on the PATH."
    micromamba create -y -q -p "$place" --override-channels -c conda-forge \
      kubernetes-helm kubernetes-client kubernetes-server docker-compose || return
  fi
  "$1" "$TESTED_SYNOD" "${@:2}"
}

long_kubernetes() {
  local released
  need_executable && released=$(build_last_release) || return
  run_job check helm-chart check_kubernetes eng/platforms/kubernetes.py "$released/synod"
  run_job check compose check_kubernetes eng/platforms/compose.py "$released/synod"
  run_job check control-plane check_kubernetes eng/platforms/kubernetes-store.py
}

check_platforms() {
  local check
  for check in "$@"; do
    run_job check "$check" eng/platforms/check.sh "$check"
  done
}

long_windows() {
  check_platforms wine wine-service wine-tests
}

long_platforms() {
  check_platforms musl arm64 downloads workflows
}

long_site() {
  run_job check site eng/site/site.sh
}

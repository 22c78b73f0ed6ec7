# Sourced by test.sh for --quick: finds the test projects that a change can affect, and runs them.
# shellcheck shell=bash disable=SC2154 # The other files of test.sh have the variables.

changed_files() {
  local base
  base=$(git merge-base HEAD '@{upstream}' 2>/dev/null) || base=HEAD
  git diff --name-only --no-renames "$base" && git ls-files --others --exclude-standard
}

# Prints "USER USED" for each project that references another one, or compiles one of its files.
project_uses() {
  # shellcheck disable=SC2016 # The dollar is awk's.
  project_files src tools tests samples | xargs awk '
    function project(path) { return match(path, /Synod\.[^\/]*/) ? substr(path, RSTART, RLENGTH) : "none" }
    /<(ProjectReference|Compile) Include="\.\.\// { print project(FILENAME), project($2) }'
}

# Prints the projects on the standard input, and those that use them directly.
with_users() {
  local found
  found=$(cat)
  { echo "$found"; awk 'NR == FNR { found[$0]; next } $2 in found { print $1 }' <(echo "$found") <(project_uses); } |
    sort -u
}

# Prints the projects on the standard input, and all that use them, directly or through others.
with_dependants() {
  local found next
  found=$(sort -u)
  while next=$(with_users <<<"$found") && [ "$next" != "$found" ]; do
    found=$next
  done
  echo "$found"
}

# The tests of the repository read all files, so every change counts for them.
changed_projects() {
  local files
  files=$(changed_files) || return
  if grep -qE '^(Directory\.|global\.json|tests/Shared/)' <<<"$files"; then
    all_projects
    echo Synod.Simulator
  else
    sed -nE 's#^(src|tools|tests|samples)/([A-Za-z]+/)?(Synod\.[^/]*)/.*#\3#p' <<<"$files"
    echo Synod.Repository.Tests
  fi
}

simulate_for_a_minute() {
  dotnet "$simulator" soak 1 --commit "$(git describe --always --dirty)" --summary "$results/simulation.txt"
}

# Runs the tests of the changed projects and of their direct users. Nearly all projects use the engine in some way.
# A minute of fresh seeds takes the place of the simulator's tests, unless those have changed themselves.
test_quickly() {
  local changed near affected projects further left_out=$simulation
  if ! changed=$(changed_projects); then
    echo "--quick needs a clone of the repository, to find your changes. ./test.sh works without one."
    return 1
  fi
  near=$(with_users <<<"$changed" | sed 'p; s/$/.Tests/')
  affected=$(with_dependants <<<"$changed")
  ! grep -qx "$simulation" <<<"$changed" || left_out=none
  read -rd '' -a projects < <(sdk_projects | grep -xF "$near" | without "$left_out")
  further=$(sdk_projects | grep -xF "$affected" | without "${projects[@]}" | wc -l)
  [ "$further" -eq 0 ] || echo "Your changes can affect $further more test projects. ./test.sh runs those too."
  build_projects "${projects[@]}" || return
  if grep -qx Synod.Simulator <<<"$affected"; then
    run_job stage simulator build_simulator . || return
    run_job tests simulation simulate_for_a_minute &
  fi
  run_with_the_sdk "${projects[@]}"
}

# Sourced by test.sh: runs the simulator by hand, for one seed or for a soak.
# shellcheck shell=bash

simulator=tools/Synod.Simulator/bin/Release/net11.0/Synod.Simulator.dll
soak_place=artifacts/soak

# Argument: the root of the sources. It prints only errors.
build_simulator() {
  local output
  if ! output=$(dotnet_tool build "$1/tools/Synod.Simulator" -c Release -v q -p:RunAnalyzers=false 2>&1); then
    echo "$output" >&2
    return 1
  fi
}

# Arguments: those of "Synod.Simulator run". Without any, it names the worlds.
run_seeds() {
  build_simulator . || return
  if [ $# -eq 0 ]; then
    dotnet "$simulator" list
  else
    dotnet "$simulator" run "$@"
  fi
}

# Replaces this shell with a command that gets only the processor time that nothing else wants.
exec_at_lowest_priority() {
  if [ -w /proc/self/autogroup ] && hash setsid setpriv 2>/dev/null; then
    # Linux divides the time among terminals first, whatever the niceness. So the command needs a session of its own.
    exec setsid setpriv --pdeathsig TERM sh -c 'echo 19 >/proc/self/autogroup; exec nice -n 19 "$@"' sh "$@"
  fi
  exec nice -n 19 "$@"
}

check_minutes() {
  if ! [[ $1 =~ ^[1-9][0-9]{0,3}$ ]]; then
    echo "--soak needs a number of minutes from 1 to 9999, for example: ./test.sh --soak 10" >&2
    return 2
  fi
}

# A checkout has one soak, because it has one summary.
end_running_soak() {
  local running
  running=$(cat "$soak_place/pid" 2>/dev/null) || return 0
  # The number may belong to another process by now.
  if ps -p "$running" -o args= 2>/dev/null | grep -qF "$PWD/$soak_place/"; then
    echo "Ending the soak that runs here ..."
    kill -TERM "$running"
    kill -CONT "$running"
    while kill -0 "$running" 2>/dev/null; do sleep 0.2; done
  fi
}

keep_last_summary() {
  if [ -e "$soak_place/summary.txt" ]; then
    mkdir -p "$soak_place/earlier"
    mv "$soak_place/summary.txt" "$soak_place/earlier/$(date -u +%Y%m%d-%H%M%S).txt"
  fi
}

# Arguments: the minutes, and the worlds if not all.
soak() {
  local commit copy child
  if ! commit=$(git rev-parse --verify --quiet HEAD); then
    echo "A soak runs the last commit, so it needs a clone of the repository." >&2
    return 2
  fi
  [ -z "$(git status --porcelain -- src tools)" ] || echo "The soak runs the last commit, without your changes."
  mkdir -p "$soak_place"
  copy=$(mktemp -d "$PWD/$soak_place/source.XXXXXX")
  # shellcheck disable=SC2064 # The variable is gone when the script ends.
  trap "rm -rf $(printf %q "$copy")" EXIT
  echo "Building a copy of ${commit:0:8} ..."
  git archive "$commit" | tar -x -C "$copy" && build_simulator "$copy" || return
  # A mistake in the arguments must not end the soak that runs.
  dotnet "$copy/$simulator" list "${@:2}" >/dev/null || return
  end_running_soak
  keep_last_summary
  echo "Soaking for $1 minutes. $soak_place/summary.txt is kept current."
  exec_at_lowest_priority dotnet "$copy/$simulator" soak "$@" --commit "$commit" --summary "$soak_place/summary.txt" &
  child=$!
  echo "$child" >"$soak_place/pid"
  trap 'kill -TERM "$child"' INT TERM
  # A signal interrupts wait, and the soak still writes its summary afterwards.
  while kill -0 "$child" 2>/dev/null; do wait "$child"; done
  wait "$child"
}

# Sourced by publish.sh: a lock between processes that works without flock, which macOS lacks.
# shellcheck shell=bash

# A turn is a symbolic link that ends in its number and points to the id of the process whose turn it is.
highest_turn() {
  local turn highest=0
  for turn in "$1".*; do
    if [ -L "$turn" ] && [ "${turn##*.}" -gt "$highest" ]; then
      highest=${turn##*.}
    fi
  done
  echo "$highest"
}

# Waits for a lock and holds it until this process ends, however it ends. Only one process can make the link of the next
# turn, and none makes it while the process of the last turn lives. The highest turn is never removed: a process that makes
# an old number again, because it looked too early, then sees the higher one and tries again.
take_lock() {
  local path=$1 last owner next told=
  while true; do
    last=$(highest_turn "$path")
    owner=$(readlink "$path.$last" || true)
    if [ -z "$owner" ] || ! kill -0 "$owner" 2>/dev/null; then
      next=$((last + 1))
      if ln -s "$$" "$path.$next" 2>/dev/null; then
        if [ "$(highest_turn "$path")" = "$next" ]; then
          rm -f "$path.$last"
          return
        fi
        rm -f "$path.$next"
      fi
    elif [ -z "$told" ]; then
      told=yes
      echo "Waiting for process $owner, which builds here too. If it is something else: rm $path.$last" >&2
    fi
    sleep 0.2
  done
}

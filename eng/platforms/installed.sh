#!/usr/bin/env bash
# Installs the Debian package, and runs the first steps with it and with the unpacked archive.
# check.sh starts it in namespaces of its own. All changes go to an overlay, and no systemd is reachable.
set -euo pipefail
work=$1
package=$(realpath "$2")
[ $$ = 1 ] || { echo "Run eng/platforms/check.sh downloads instead." >&2; exit 2; }

expect() { # text, command
  local output
  output=$("${@:2}")
  [ "$output" = "$1" ] || { echo "Expected '$1', but got '$output' from: ${*:2}" >&2; exit 1; }
}

await() { # command
  local end=$((SECONDS + 120))
  until "$@" >/dev/null 2>&1; do
    [ "$SECONDS" -lt "$end" ] || { "$@"; exit 1; }
    sleep 0.2
  done
}

first_steps() { # executable
  cd "$(mktemp -d -p "$work")"
  "$1" dev --plain >dev.log &
  await "$1" put greeting hello
  await "$1" get greeting --endpoints 127.0.0.1:22379
  expect $'greeting\nhello' "$1" get greeting --endpoints 127.0.0.1:22379
  await "$1" register lock report worker-1 --ttl 10m
  ! "$1" register lock report worker-2 --ttl 30s || exit 1
  kill $!
  wait $!
}

ip link set lo up
mkdir "$work/changes"
mount -t tmpfs none "$work/changes"
for directory in etc usr var; do
  mkdir "$work/changes/$directory"{,.work}
  mount -t overlay none "/$directory" \
    -o "lowerdir=/$directory,upperdir=$work/changes/$directory,workdir=$work/changes/$directory.work"
done
mount -t tmpfs none /run
unset DOTNET_ROOT

first_steps "$work/linux-x64/synod"
ls "$work"/linux-x64/{README.txt,deploy/synod.service,deploy/synod.yaml} >/dev/null # The manual names them.

dpkg --install "$package"
systemd-analyze verify /lib/systemd/system/synod.service
expect '' dpkg --verify synod
expect 'synod 700' stat -c '%U %a' /var/lib/synod
first_steps synod

# The command of the unit, as its user. An upgrade keeps the settings and the data.
echo 'data-dir: /var/lib/synod' >/etc/synod/synod.yaml
read -ra unit < <(sed -n 's/^ExecStart=//p' /lib/systemd/system/synod.service)
for step in put get; do
  (cd / && exec setpriv --reuid synod --regid synod --clear-groups "${unit[@]}") &
  [ "$step" = get ] || await synod put greeting kept
  await synod get greeting
  expect $'greeting\nkept' synod get greeting
  kill $!
  wait $!
  dpkg --install "$package"
done

dpkg --purge synod
[ ! -e /usr/bin/synod ] && [ ! -e /etc/synod ] && [ -f /var/lib/synod/identity ] || exit 1

# Up to 0.4.0 the settings were a conffile with another text. An upgrade from there asks nothing, and keeps the edits.
mkdir -p "$work"/earlier/{DEBIAN,etc/synod}
dpkg-deb --field "$package" | sed 's/^Version:.*/Version: 0.0.1/' >"$work/earlier/DEBIAN/control"
echo /etc/synod/synod.yaml >"$work/earlier/DEBIAN/conffiles"
echo 'name: example' >"$work/earlier/etc/synod/synod.yaml"
dpkg-deb --build "$work/earlier"
dpkg --install "$work/earlier.deb"
echo 'name: edited' >/etc/synod/synod.yaml
dpkg --install "$package" </dev/null
expect 'name: edited' cat /etc/synod/synod.yaml
echo "The archive and the package work."

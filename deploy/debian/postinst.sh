#!/bin/sh
# Creates the user. A first installation starts nothing, because a start founds a cluster from the settings.
set -e

[ "$1" = configure ] || exit 0
if ! getent passwd synod >/dev/null; then
  adduser --quiet --system --group --home /var/lib/synod --no-create-home synod
fi
# synod restore needs the directory before the first start.
[ -d /var/lib/synod ] || install -d -o synod -g synod -m 0700 /var/lib/synod

if [ -z "${2:-}" ]; then
  echo "Edit /etc/synod/synod.yaml, then run: systemctl enable --now synod"
fi
if [ -d /run/systemd/system ]; then
  systemctl daemon-reload
  # A running node would load libraries of the new version.
  [ -z "${2:-}" ] || deb-systemd-invoke try-restart synod.service
fi

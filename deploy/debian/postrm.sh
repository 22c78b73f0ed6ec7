#!/bin/sh
# The data directory and its owner stay, also after a purge: it can be the last copy of the data.
set -e

if [ "$1" = purge ]; then
  rm -f /etc/systemd/system/multi-user.target.wants/synod.service /etc/synod/synod.yaml
  [ ! -d /etc/synod ] || rmdir /etc/synod 2>/dev/null || echo "Your other files stay in /etc/synod."
  [ ! -d /var/lib/synod ] || echo "The data stays in /var/lib/synod."
fi
if [ -d /run/systemd/system ]; then
  systemctl daemon-reload
fi

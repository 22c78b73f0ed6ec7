#!/usr/bin/env bash
# Boots a machine with the real systemd and sshd. machines.py starts it in namespaces of its own.
# All its files are in the given directory, so that a second boot finds them again.
set -euo pipefail
disk=$1
[ $$ = 1 ] || { echo "Run eng/platforms/deploy.py instead." >&2; exit 2; }

mkdir -p "$disk"/{etc,etc.work,units,opt,bin,home,var/{lib,log,tmp,backups}}
mount -t overlay none /etc -o "lowerdir=/etc,upperdir=$disk/etc,workdir=$disk/etc.work"
# ./test.sh --system unpacks sshd there.
mount -t overlay none /usr -o "lowerdir=$(dirname "$(realpath "$0")")/../../artifacts/sshd/usr:/usr"
mount --bind "$disk/units" /etc/systemd/system
mount --bind "$disk/bin" /usr/local/bin
mount --bind "$disk/opt" /opt
mount --bind "$disk/var" /var
mount -t tmpfs -o mode=755 none /run

# systemd must change nothing outside these namespaces.
mount --bind -o ro /proc/sys /proc/sys
mount -t sysfs -o ro none /sys
mount -t cgroup2 none /sys/fs/cgroup
mkdir /run/dev
mount -t tmpfs -o mode=755 none /run/dev
cp -a /dev/{null,zero,full,random,urandom,tty} /run/dev
ln -s /proc/self/fd /run/dev/fd
mkdir /run/dev/{pts,shm}
mount -t devpts -o newinstance,ptmxmode=666 none /run/dev/pts
ln -s pts/ptmx /run/dev/ptmx
mount --move /run/dev /dev

# Only these units exist, so no service of the host starts.
mkdir /run/units /run/sshd /run/nothing
cp /lib/systemd/system/systemd-journald.{service,socket} /run/units
for target in sysinit basic sockets network-online shutdown; do
  printf '[Unit]\nDefaultDependencies=no\n' >"/run/units/$target.target"
done
printf '[Unit]\nWants=systemd-journald.socket sshd.service\n' >/run/units/multi-user.target
cp "$disk"/../{host-key,operator-key.pub} /run/sshd
chmod 644 /run/sshd/operator-key.pub
cat >/run/units/sshd.service <<END
[Service]
ExecStart=/usr/sbin/sshd -D -e -f /dev/null -h /run/sshd/host-key -o AuthorizedKeysFile=/run/sshd/operator-key.pub
END
# Without an id, systemd takes each boot for the first one, and enables a disabled service again.
[ -e "$disk/machine-id" ] || tr -d - </proc/sys/kernel/random/uuid >"$disk/machine-id"
cp --remove-destination "$disk/machine-id" /etc/machine-id
mount --bind "$disk/home" /home
getent passwd deployer >/dev/null || useradd --create-home --password '*' --shell /bin/sh deployer
getent passwd sshd >/dev/null || useradd --system --home-dir /run/sshd sshd
echo 'deployer ALL=(ALL) NOPASSWD: ALL' >/etc/sudoers.d/deployer
echo "127.0.0.1 localhost $(hostname)" >/etc/hosts

exec setpriv --bounding-set -sys_time,-sys_module,-sys_boot,-sys_rawio \
  env -i container=test SYSTEMD_UNIT_PATH=/etc/systemd/system:/run/units SYSTEMD_GENERATOR_PATH=/run/nothing \
  SYSTEMD_ENVIRONMENT_GENERATOR_PATH=/run/nothing /lib/systemd/systemd --unit=multi-user.target

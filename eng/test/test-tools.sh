# Sourced by test.sh: the real clients and tools that the end-to-end tests use. Debian's etcd-server and
# openssh-server would start themselves on a real machine where they are installed, so they are only unpacked.
# shellcheck shell=bash

# package, and a command that succeeds where it is installed
test_tools=(
  'etcd-client|command -v etcdctl'
  'python3-etcd3|/usr/bin/python3 -c "import etcd3"'
  'python3-etcd3gw|/usr/bin/python3 -c "import etcd3gw"'
  'redis-tools|command -v redis-cli'
  'python3-redis|/usr/bin/python3 -c "import redis"'
  'python3-zmq|/usr/bin/python3 -c "import zmq"'
  'zookeeper|test -f /usr/share/java/zookeeper.jar && command -v java'
  'python3-kazoo|/usr/bin/python3 -c "import kazoo"'
  'zktop|command -v zktop'
  'chromium|command -v chromium'
  'python3-boto3|/usr/bin/python3 -c "import boto3"'
  'awscli|command -v aws'
  's3cmd|command -v s3cmd'
  'rclone|command -v rclone'
  'tzdata|test -f /usr/share/zoneinfo/tzdata.zi'
  'curl|command -v curl'
  'strace|command -v strace'
  'libzmq5|/usr/bin/python3 -c "import ctypes; ctypes.CDLL(\"libzmq.so.5\")"'
  'iproute2|command -v ip'
  'openssh-client|command -v ssh'
  'libwrap0|/usr/bin/python3 -c "import ctypes; ctypes.CDLL(\"libwrap.so.0\")"'
  'sudo|command -v sudo'
  'systemd|test -x /lib/systemd/systemd'
  'shellcheck|command -v shellcheck'
  'flake8|command -v flake8'
  'mypy|command -v mypy'
  'btrfs-progs|command -v mkfs.btrfs || test -x /sbin/mkfs.btrfs'
  'xfsprogs|command -v mkfs.xfs || test -x /sbin/mkfs.xfs'
)

missing_test_tools() {
  local entry
  for entry in "${test_tools[@]}"; do
    eval "${entry#*|}" >/dev/null 2>&1 || echo "${entry%%|*}"
  done
}

need_test_tools() {
  need_test_packages
  need_etcd
  need_sshd
  need_node
  need_npm_packages tests/clients/npm
  need_npm_packages eng/lint/eslint
}

# Arguments: a package of Debian, the folder for it, and a program in that folder.
unpack_package() {
  local package=$1 place=$2 program=$3
  if [ ! -x "$place/$program" ] && command -v apt-get >/dev/null && command -v dpkg-deb >/dev/null; then
    echo "Unpacking $package ..."
    rm -rf "$place" && mkdir -p "$place"
    (cd "$place" && apt-get download -qq "$package" >/dev/null 2>&1 && dpkg-deb -x "$package"_*.deb .)
  fi
  [ -x "$place/$program" ]
}

# The server that answers are compared with, where none is installed.
need_etcd() {
  command -v etcd >/dev/null || unpack_package etcd-server artifacts/tools usr/bin/etcd ||
    echo "Tests need etcd 3.4: put it on the PATH, or let apt-get download etcd-server; the comparing tests will fail without it."
}

# eng/platforms/machine.sh lays it over the files of each machine.
need_sshd() {
  unpack_package openssh-server artifacts/sshd usr/sbin/sshd ||
    echo "apt-get could not download openssh-server; the tests of synod setup deploy will fail without it."
}

# The distributions have older versions, so this script does not install it.
need_node() {
  if ! node -e 'process.exit(parseInt(process.versions.node) < 26 ? 1 : 0)' 2>/dev/null; then
    echo "Tests need Node.js 26 or later with npm: https://nodejs.org/en/download. Lint and some clients will fail without it."
  fi
}

# Installs the packages of a directory, exactly as its lock file says. Nothing of them runs while they are installed.
need_npm_packages() {
  local place=$1
  if command -v npm >/dev/null && ! cmp -s "$place/package-lock.json" "$place/node_modules/.installed"; then
    echo "Installing the npm packages of $place ..."
    if npm ci --prefix "$place" --ignore-scripts --no-audit --no-fund >/dev/null 2>&1; then
      cp "$place/package-lock.json" "$place/node_modules/.installed"
    else
      echo "npm ci --prefix $place failed; the checks that use these packages will fail."
    fi
  fi
}

need_test_packages() {
  local missing as_root=""
  missing=$(missing_test_tools | tr '\n' ' ')
  [ -n "$missing" ] || return 0
  if [ "$(id -u)" != 0 ]; then
    if sudo -n true 2>/dev/null; then as_root="sudo"; else as_root="none"; fi
  fi
  if [ "$as_root" != none ] && command -v apt-get >/dev/null; then
    echo "Installing $missing..."
    # shellcheck disable=SC2086
    { $as_root apt-get update -qq && DEBIAN_FRONTEND=noninteractive $as_root apt-get install -y -qq $missing; } \
      >/dev/null 2>&1
  fi
  missing=$(missing_test_tools | tr '\n' ' ')
  if [ -n "$missing" ]; then
    echo "Tests need these packages: $missing"
    echo "  sudo apt-get update && sudo apt-get install -y $missing"
    echo "The tests that use them will fail without them."
  fi
}

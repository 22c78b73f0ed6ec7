# Sourced by check.sh: prepares Wine, musl and qemu. Their files are in $cache and $work.
# shellcheck shell=bash disable=SC2154,SC2034 # check.sh has the variables.

has_wine_started=false

start_wine() {
  ! $has_wine_started || return 0
  need 'wine|command -v wine' 'wine64|test -x /usr/lib/wine/wine64'
  # Without the last variable, the runtime crashes under Wine.
  export WINEPREFIX=$work/wine WINEDEBUG=${WINEDEBUG:--all} DOTNET_EnableWriteXorExecute=0
  mkdir "$WINEPREFIX"
  has_wine_started=true
  WINEDLLOVERRIDES='mscoree=;mshtml=' wine wineboot --init
  wine reg add 'HKCU\Software\Wine' /v Version /d win10 /f
  # Services get their variables from the registry, as it was when the server of Wine started.
  wine reg add 'HKLM\System\CurrentControlSet\Control\Session Manager\Environment' \
    /v DOTNET_EnableWriteXorExecute /d 0 /f
  wineserver --wait
  wineserver --persistent
  wine cmd /c exit # It starts the services of Wine, which would otherwise keep a later caller's pipe open.
}

# It ends only the programs of this prefix.
stop_wine() {
  if $has_wine_started; then
    wineserver --kill || true # It fails if the server has ended.
    wineserver --wait
  fi
}

# Sets $musl to the words before a program. Debian has the C++ library and OpenSSL only for glibc, so musl gets those.
prepare_musl() {
  local libraries=$work/musl name
  need 'musl|test -e /lib/ld-musl-x86_64.so.1' 'gcc|command -v gcc'
  mkdir "$libraries"
  for name in libstdc++.so.6 libgcc_s.so.1 libssl.so.3 libcrypto.so.3; do
    # The library then needs the file below in place of glibc's loader. Both names have the same length.
    LC_ALL=C sed 's/ld-linux-x86-64\.so\.2/libglibc-symbols0.so/' "/usr/lib/x86_64-linux-gnu/$name" >"$libraries/$name"
  done
  gcc -shared -fPIC -O1 -nostdlib -fno-builtin -o "$libraries/libglibc-symbols0.so" eng/platforms/glibc-symbols.c
  musl="env LD_LIBRARY_PATH=$libraries LD_PRELOAD=$libraries/libglibc-symbols0.so"
}

# Sets $qemu to the words before a program. apt gets lists of its own, so this machine gets no second architecture.
prepare_qemu() {
  local root=$cache/arm64 lists=$work/apt package
  local apt=(apt-get -qq -o APT::Architecture=arm64 -o APT::Architectures=arm64 -o "Dir::State::Lists=$lists"
    -o "Dir::Cache=$lists" -o Dir::State::status=/dev/null -o APT::Sandbox::User="$(id -un)")
  need 'qemu-user|command -v qemu-aarch64'
  if [ ! -d "$root" ]; then
    mkdir -p "$lists/partial"
    "${apt[@]}" update
    (cd "$lists" && "${apt[@]}" download libc6 libgcc-s1 libstdc++6 libssl3 zlib1g)
    for package in "$lists"/*.deb; do
      dpkg-deb -x "$package" "$work/arm64"
    done
    mv "$work/arm64" "$root"
  fi
  # qemu must translate all code again that the runtime compiles a second time.
  qemu="env DOTNET_EnableWriteXorExecute=0 DOTNET_TC_CallCounting=0 DOTNET_TieredPGO=0"
  qemu+=" qemu-aarch64 -cpu cortex-a72 -L $root"
}

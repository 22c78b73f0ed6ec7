#!/usr/bin/env bash
# Builds Synod and starts a cluster on this machine: see ./run.sh --help. Or, ./run.sh learn: see ./run.sh learn --help.
# It builds for the .NET runtime, unless the native executable of these sources exists or NativeExecutable=true is set.
set -euo pipefail
here="$(cd "$(dirname "${BASH_SOURCE[0]}")" && pwd)"
. "$here/eng/build/sdk.sh"
need_sdk
synod="$("$here/eng/publish.sh" --quick | tail -n 1)"
# In case the repository was moved since the executable was built: it knows the way to the runtime.
export DOTNET_ROOT="${DOTNET_ROOT:-$(runtime_root)}"
cd "$here"
if [ "${1:-}" = learn ]; then
  exec "$synod" "$@"
fi
exec "$synod" dev "$@"

#!/usr/bin/env bash
# Builds the manual as a static site in artifacts/site/html. Needs the SDK, git and python3.
# Usage: eng/site/site.sh [ASSEMBLIES SYNOD]
# With a directory of the packages' assemblies and XML files, and the path of synod, it compiles nothing.
set -euo pipefail
if [ $# -eq 2 ]; then
  assemblies=$(realpath "$1")
  synod=("$(realpath "$2")")
elif [ $# -ne 0 ]; then
  echo "Usage: eng/site/site.sh [ASSEMBLIES SYNOD]" >&2
  exit 2
fi
cd "$(dirname "${BASH_SOURCE[0]}")/../.."
. eng/build/sdk.sh
need_sdk

if [ $# -eq 0 ]; then
  # This project references the server and all packages, and its output has their dependencies too.
  dotnet_tool build tests/Synod.Repository.Tests -c Release -p:RunAnalyzers=false
  assemblies=tests/Synod.Repository.Tests/bin/Release/net11.0
  synod=(dotnet "src/Synod.Server/bin/Release/net11.0/$(sdk_platform)/synod.dll")
fi

work=artifacts/site
rm -rf "$work"
mkdir -p "$work"/{packages,references,pages}
cp -r eng/site/{docfx.json,template} "$work"
cp eng/site/navigation.yml "$work/pages/toc.yml"
python3 eng/site/pages.py "$work/pages"
"${synod[@]}" learn --export "$work/pages/explorer" >/dev/null

# tests/PublicApi has a list for each package that users reference.
cp "$assemblies"/*.{dll,xml} "$work/references"
for list in tests/PublicApi/Synod.*.txt; do
  cp "$assemblies/$(basename "$list" .txt)".{dll,xml} "$work/packages"
done
aspnet=$(dotnet --list-runtimes | sed -n 's|^Microsoft\.AspNetCore\.App \(11\..*\) \[\(.*\)\]$|\2/\1|p' | tail -n 1)
cp "$aspnet"/*.dll "$work/references"

dotnet tool restore
# Aspire's dependencies name a part of MessagePack 2, which Synod's version replaces here. So docfx.json allows a
# missing reference.
dotnet_tool docfx metadata "$work/docfx.json" --warningsAsErrors
# A link to a missing page or heading is a warning.
dotnet_tool docfx build "$work/docfx.json" --warningsAsErrors
echo "To see the site, run: python3 -m http.server --bind 127.0.0.1 --directory $work/html"

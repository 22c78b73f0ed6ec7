#!/usr/bin/env bash
# Publishes a release. The workflow Release runs these steps, and each of them can be repeated.
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/../.."

usage() {
  cat <<'TEXT'
usage: eng/release/upload.sh TAG STEP
Publishes what eng/release/release.py has built on the commit with TAG, such as v0.5.0. The steps are:
  image REGISTRY           Builds and pushes REGISTRY/synod:VERSION. Log in with docker first.
  chart REGISTRY [FOLDER]  Pushes the chart for that image to oci://REGISTRY/charts, or writes it into FOLDER.
  packages [SOURCE]        Pushes the packages with NUGET_API_KEY to the default source, or to another one or a folder.
  archives [FOLDER]        Attaches the files to the tag's release on GitHub, or copies them into FOLDER.
TEXT
}

release=artifacts/release

fail() {
  echo "upload.sh: $1" >&2
  exit 1
}

# A published version cannot be replaced, so no file may belong to another one.
check_files() {
  local name remedy="Check out $tag without changes, and run eng/release/release.py."
  [ -s "$release/SHA256SUMS" ] || fail "$release has no downloads. $remedy"
  (cd "$release" && sha256sum --check --quiet SHA256SUMS) || fail "A file is missing or damaged. $remedy"
  files=()
  while read -r _ name; do
    case $name in
      *."$version".nupkg | *."$version".snupkg | synod_"$version"_*.deb | synod-"$version"-*) ;;
      *) fail "$name does not have the version $version. $remedy" ;;
    esac
    files+=("$release/$name")
  done <"$release/SHA256SUMS"
}

upload_image() {
  docker build -f deploy/Containerfile --build-arg "TaggedVersion=$version" -t "$1/synod:$version" .
  # Nothing else has run this build.
  docker run --rm "$1/synod:$version" --version
  docker push "$1/synod:$version"
}

upload_chart() {
  cp -R deploy/helm/synod "$work/synod"
  sed "s|^image: .*|image: \"$1/synod:$version\"|" deploy/helm/synod/values.yaml >"$work/synod/values.yaml"
  helm package "$work/synod" --version "$version" --app-version "$version" --destination "${2:-$work}"
  if [ $# -eq 1 ]; then
    helm push "$work/synod-$version.tgz" "oci://$1/charts"
  fi
}

upload_packages() {
  local file packages=() symbols=()
  local options=(--source "${1:-nuget.org}" --api-key "${NUGET_API_KEY:-none}" --skip-duplicate)
  for file in "${files[@]}"; do
    case $file in
      *.nupkg) packages+=("$file") ;;
      *.snupkg) symbols+=("$file") ;;
    esac
  done
  [ ${#packages[@]} -gt 0 ] || fail "$release has no packages. Run eng/release/release.py with the target nuget."
  # A package that exists is skipped together with its symbols, so a repeated step must push those separately.
  dotnet nuget push "${packages[@]}" "${options[@]}" --no-symbols
  dotnet nuget push "${symbols[@]}" "${options[@]}"
}

upload_archives() {
  if [ $# -eq 1 ]; then
    mkdir -p "$1"
    cp "${files[@]}" "$release/SHA256SUMS" "$1"
    return
  fi
  if gh release view "$tag" >/dev/null 2>&1; then
    gh release upload "$tag" --clobber "${files[@]}" "$release/SHA256SUMS"
    gh release edit "$tag" --draft=false
  else
    gh release create "$tag" "${files[@]}" "$release/SHA256SUMS" --verify-tag --title "Synod $version" \
      --notes "CHANGELOG.md says what is new, and how to upgrade."
  fi
}

case "$#:${2:-${1:-}}" in
  1:--help | 1:-h) usage; exit ;;
  3:image | [34]:chart | [23]:packages | [23]:archives) ;;
  *) usage >&2; exit 2 ;;
esac
tag=$1
[[ $tag =~ ^v([0-9]+\.[0-9]+\.[0-9]+)$ ]] || fail "A tag of a release looks like v0.5.0, and not like $tag."
version=${BASH_REMATCH[1]}
check_files
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
"upload_$2" "${@:3}"

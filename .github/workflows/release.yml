name: Release

on:
  push:
    tags: ["v[0-9]+.[0-9]+.[0-9]+"]
  workflow_dispatch:

permissions:
  contents: read

env:
  NuGetAudit: "true"

jobs:
  test:
    runs-on: ubuntu-24.04
    timeout-minutes: 90
    steps:
      - uses: actions/checkout@v4
        with:
          fetch-depth: 0 # The rolling upgrade builds the last release.
      - uses: actions/setup-dotnet@v4
        with:
          global-json-file: global.json
      - uses: actions/setup-node@v4
        with:
          node-version: 26
      - run: .ci/run

  downloads:
    runs-on: ubuntu-24.04
    # The native executable needs the C library of the system that links it, or a later one. So that system is an old one.
    container: ubuntu:22.04
    timeout-minutes: 60
    steps:
      - name: Install the tools of the build
        run: |
          apt-get update -qq
          apt-get install -y -qq ca-certificates curl gcc git libicu70 python3 zlib1g-dev
          git config --global --add safe.directory "$GITHUB_WORKSPACE"
        env:
          DEBIAN_FRONTEND: noninteractive
      - uses: actions/checkout@v4
        with:
          fetch-depth: 0 # The version counts commits.
      - uses: actions/setup-dotnet@v4
        with:
          global-json-file: global.json
      - run: eng/release/release.py
      - uses: actions/upload-artifact@v4
        with:
          name: downloads
          path: artifacts/release
          compression-level: 0

  # This check needs namespaces, which a container may not create.
  installation:
    needs: downloads
    runs-on: ubuntu-24.04
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@v4
      - uses: actions/setup-dotnet@v4
        with:
          global-json-file: global.json
      - uses: actions/download-artifact@v4
        with:
          name: downloads
          path: artifacts/release
      - name: Install the archive and the Debian package, and run the first steps
        run: sudo env "PATH=$PATH" TESTED_RELEASE=artifacts/release eng/platforms/check.sh downloads

  publish:
    if: github.ref_type == 'tag'
    needs: [test, installation]
    runs-on: ubuntu-24.04
    timeout-minutes: 60
    concurrency: publish
    permissions:
      contents: write
    env:
      REGISTRY: ${{ secrets.REGISTRY }}
    steps:
      - name: Check the secrets, and log in
        run: |
          for name in NUGET_API_KEY REGISTRY REGISTRY_USER REGISTRY_PASSWORD; do
            if [ -z "${!name}" ]; then
              echo "::error::Nothing was published. Set the secret $name, as CONTRIBUTING.md says, and run this job again."
              exit 1
            fi
          done
          docker login "${REGISTRY%%/*}" --username "$REGISTRY_USER" --password-stdin <<<"$REGISTRY_PASSWORD"
          helm registry login "${REGISTRY%%/*}" --username "$REGISTRY_USER" --password-stdin <<<"$REGISTRY_PASSWORD"
        env:
          NUGET_API_KEY: ${{ secrets.NUGET_API_KEY }}
          REGISTRY_USER: ${{ secrets.REGISTRY_USER }}
          REGISTRY_PASSWORD: ${{ secrets.REGISTRY_PASSWORD }}
      - uses: actions/checkout@v4
      - uses: actions/setup-dotnet@v4
        with:
          global-json-file: global.json
      - uses: actions/download-artifact@v4
        with:
          name: downloads
          path: artifacts/release
      # The image comes first, because its build can fail, and a package cannot be withdrawn.
      - run: eng/release/upload.sh "$GITHUB_REF_NAME" image "$REGISTRY"
      - run: eng/release/upload.sh "$GITHUB_REF_NAME" chart "$REGISTRY"
      - run: eng/release/upload.sh "$GITHUB_REF_NAME" packages
        env:
          NUGET_API_KEY: ${{ secrets.NUGET_API_KEY }}
      - run: eng/release/upload.sh "$GITHUB_REF_NAME" archives
        env:
          GH_TOKEN: ${{ github.token }}

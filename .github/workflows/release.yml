name: Release

on:
  push:
    tags: ["v*"]
  workflow_dispatch:

permissions:
  contents: read

jobs:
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
      # A maintainer publishes these files.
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

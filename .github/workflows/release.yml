name: Release

on:
  push:
    tags: ["v*"]
  workflow_dispatch:

permissions:
  contents: read

jobs:
  downloads:
    # The native executable needs the C library of this system, or a later one.
    runs-on: ubuntu-22.04
    timeout-minutes: 60
    steps:
      - uses: actions/checkout@v4
        with:
          fetch-depth: 0 # The version counts commits.
      - uses: actions/setup-dotnet@v4
        with:
          global-json-file: global.json
      - run: eng/release.py
      - name: Install the archive and the Debian package, and run the first steps
        run: sudo env "PATH=$PATH" TESTED_RELEASE=artifacts/release eng/platforms/check.sh downloads
      # A maintainer publishes these files.
      - uses: actions/upload-artifact@v4
        with:
          name: downloads
          path: artifacts/release
          compression-level: 0

name: CI

on:
  push:
    branches: [main]
  pull_request:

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
      # The runner is an ordinary user. The script uses sudo for packages and for the tests that need root.
      - run: .ci/run
      - if: failure()
        uses: actions/upload-artifact@v4
        with:
          name: test-results
          path: artifacts/test-results

  platforms:
    strategy:
      fail-fast: false
      matrix:
        include:
          - { system: windows-2022, runtime: win-x64 }
          - { system: macos-15, runtime: osx-arm64 }
          - { system: ubuntu-24.04-arm, runtime: linux-arm64 }
    runs-on: ${{ matrix.system }}
    timeout-minutes: 30
    env:
      RUNTIME: ${{ matrix.runtime }}
      SkipBrowserExplorer: "true"
    defaults:
      run:
        shell: bash
    steps:
      - uses: actions/checkout@v4
      - uses: actions/setup-dotnet@v4
        with:
          global-json-file: global.json
      - uses: actions/setup-python@v5
        with:
          python-version: "3.11"
      - name: Tests that need only the SDK
        run: pwsh -NoProfile -File eng/test/test.ps1
      - name: Build the download and an application
        run: |
          python eng/release/release.py --no-native "$RUNTIME"
          if [ "$RUNNER_OS" = Windows ]; then
            python -m zipfile -e artifacts/release/*.zip artifacts
          else
            tar -xzf artifacts/release/*.tar.gz -C artifacts
          fi
          mv artifacts/synod-*-"$RUNTIME" artifacts/download
          dotnet publish samples/Synod.Samples.Inventory -c Release -o artifacts/application -p:RunAnalyzers=false
      - name: The life of a cluster
        run: |
          root=${GITHUB_WORKSPACE//\\//}
          python eng/platforms/life.py --synod "$root/artifacts/download/synod" \
            --application "dotnet $root/artifacts/application/Synod.Samples.Inventory.dll"
      - name: The service of Windows
        if: runner.os == 'Windows'
        run: python eng/platforms/service.py "$GITHUB_WORKSPACE\\artifacts\\download\\synod.exe" "$RUNNER_TEMP\\service"

name: Nightly

on:
  schedule:
    - cron: "17 2 * * *"
  workflow_dispatch:

permissions:
  contents: read

env:
  NuGetAudit: "true"

jobs:
  soak:
    runs-on: ubuntu-24.04
    timeout-minutes: 330
    steps:
      - uses: actions/checkout@v4
      - uses: actions/setup-dotnet@v4
        with:
          global-json-file: global.json
      - run: ./test.sh --soak 300
      - name: Show the summary
        if: always()
        run: sed 's/^/    /' artifacts/soak/summary.txt >>"$GITHUB_STEP_SUMMARY"

  parts:
    runs-on: ubuntu-24.04
    timeout-minutes: 5
    outputs:
      names: ${{ steps.list.outputs.names }}
    steps:
      - uses: actions/checkout@v4
      - id: list
        run: echo "names=$(./test.sh --long --list | cut -d' ' -f1 | jq -Rnc '[inputs]')" >>"$GITHUB_OUTPUT"

  long:
    needs: parts
    strategy:
      fail-fast: false
      matrix:
        part: ${{ fromJSON(needs.parts.outputs.names) }}
    runs-on: ubuntu-24.04
    # The checks of other systems use the Wine, musl and qemu of Debian, and namespaces.
    container: ${{ contains(fromJSON('["windows", "platforms"]'), matrix.part) && fromJSON('{"image":"debian:12","options":"--privileged"}') || '' }}
    timeout-minutes: 60
    steps:
      - name: Install the tools that the container lacks
        if: job.container.id
        run: |
          apt-get update -qq
          apt-get install -y -qq bzip2 ca-certificates curl gcc git iproute2 libicu72 procps python3 zlib1g-dev
          git config --global --add safe.directory "$GITHUB_WORKSPACE"
      - uses: actions/checkout@v4
        with:
          fetch-depth: 0 # The rolling upgrades build the releases.
      - uses: actions/setup-dotnet@v4
        with:
          global-json-file: global.json
      - uses: actions/setup-node@v4
        with:
          node-version: 26
      - if: contains(fromJSON('["kubernetes", "platforms"]'), matrix.part)
        uses: mamba-org/setup-micromamba@v2
      - run: ./test.sh --long "$PART"
        env:
          PART: ${{ matrix.part }}
      - if: failure()
        uses: actions/upload-artifact@v4
        with:
          name: test-results-${{ matrix.part }}
          path: artifacts/test-results

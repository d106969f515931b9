name: CI

on:
  push:
    branches: [main]
  pull_request:
  schedule:
    - cron: "17 2 * * *"

permissions:
  contents: read

jobs:
  test:
    runs-on: ubuntu-latest
    timeout-minutes: 45
    strategy:
      fail-fast: false
      matrix:
        tier: ["", "--slow --shard 1/3", "--slow --shard 2/3", "--slow --shard 3/3", "--soak 20"]
        # New seeds can find bugs that have nothing to do with a change, so they run only at night.
        exclude:
          - tier: ${{ github.event_name != 'schedule' && '--soak 20' || 'none' }}
    # The tests install servers from Debian's packages and create network namespaces.
    container:
      image: node:26-bookworm
      options: --privileged --init
    steps:
      - uses: actions/checkout@v4
        with:
          fetch-depth: 0
      - run: git config --global --add safe.directory "$GITHUB_WORKSPACE"
      # The slow tier installs Helm, Kubernetes and oauth2-proxy from conda-forge.
      - if: startsWith(matrix.tier, '--slow')
        uses: mamba-org/setup-micromamba@v2
      - run: .ci/run ${{ matrix.tier }}

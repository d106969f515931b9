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
    timeout-minutes: ${{ github.event_name == 'schedule' && 360 || 45 }}
    # The tests install servers from Debian's packages and create network namespaces.
    container:
      image: node:22-bookworm
      options: --privileged --init
    steps:
      - uses: actions/checkout@v4
        with:
          fetch-depth: 0
      - run: git config --global --add safe.directory "$GITHUB_WORKSPACE"
      # Debian has no package of Helm, which only the full run needs.
      - if: github.event_name == 'schedule'
        uses: azure/setup-helm@v4
      - run: .ci/run ${{ github.event_name == 'schedule' && '--full' || '' }}

name: Audit

# This is separate from CI, because a new advisory must not block unrelated changes.
on:
  schedule:
    - cron: "43 5 * * *"
  pull_request:
    paths: [package-lock.json]
  workflow_dispatch:

permissions:
  contents: read

jobs:
  audit:
    runs-on: ubuntu-latest
    timeout-minutes: 10
    steps:
      - uses: actions/checkout@v4
      - name: Audit the packages in the binary
        run: npm audit --omit=dev --audit-level=moderate
      - name: Audit the development tools
        if: ${{ !cancelled() }}
        run: npm audit --audit-level=high

name: Tests

on:
  push:
    branches: [main]
    tags: ["*"]
  pull_request:
  workflow_dispatch:
  schedule:
    - cron: "23 2 * * 0"

permissions:
  contents: read

jobs:
  quick:
    runs-on: ubuntu-latest
    timeout-minutes: 15
    strategy:
      fail-fast: false
      matrix:
        python: ["3.11", "3.12", "3.13", "3.14", "3.15"]
    steps:
      - uses: actions/checkout@v4
      - uses: actions/setup-python@v5
        with:
          python-version: ${{ matrix.python }}
      - run: .ci/quick ${{ matrix.python }}

  all:
    runs-on: ubuntu-latest
    timeout-minutes: 240
    steps:
      - uses: actions/checkout@v4
        with:
          fetch-depth: 0 # .ci/run clones the checkout
      - uses: actions/setup-python@v5
        with:
          # The last version becomes python3.
          python-version: |
            3.15
            3.11
      - name: Install the programs that tests compare with
        run: sudo apt-get update && sudo apt-get install -y etcd-server redis-server spin
      - name: Default and middle tests
        if: github.event_name == 'pull_request' || (github.event_name == 'push' && github.ref_type == 'branch')
        run: .ci/run
      - name: Full tests
        if: github.event_name == 'schedule' || github.event_name == 'workflow_dispatch' || github.ref_type == 'tag'
        run: .ci/run --full

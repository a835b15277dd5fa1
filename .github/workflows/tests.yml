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
        python: ["3.14", "3.15"]
    steps:
      - uses: actions/checkout@v7
      - uses: actions/setup-python@v7
        with:
          python-version: ${{ matrix.python }}
      - run: .ci/quick ${{ matrix.python }}

  all:
    runs-on: ubuntu-24.04 # the image of 26.04 has no conda
    timeout-minutes: 240
    env:
      FULL: ${{ github.event_name == 'schedule' || github.event_name == 'workflow_dispatch' || github.ref_type == 'tag' }}
    steps:
      - uses: actions/checkout@v7
        with:
          fetch-depth: 0 # .ci/run clones the checkout
      - uses: actions/setup-python@v7
        with:
          # The last version becomes python3.
          python-version: |
            3.15
            3.14
      - name: Install the programs that tests compare with
        run: sudo apt-get update && sudo apt-get install -y etcd-server redis-server spin
      - uses: actions/setup-node@v7
        with:
          node-version: "26"
      - uses: actions/setup-go@v7
        with:
          go-version: "1.26"
          cache: false # there is no go.sum
      - name: Install the libraries of the examples in Go
        run: sudo apt-get install -y --no-install-recommends golang-etcd-server-dev golang-github-hashicorp-raft-dev
      - name: Default and middle tests
        if: env.FULL != 'true'
        run: .ci/run --middle
      - name: Install ZooKeeper and Kubernetes
        if: env.FULL == 'true'
        run: |
          sudo apt-get install -y zookeeper
          "$CONDA/bin/conda" create --quiet --yes --prefix "$RUNNER_TEMP/kubernetes" \
            --override-channels --channel conda-forge kubernetes-server=1.34
          sudo ln -s "$RUNNER_TEMP/kubernetes/bin/kube-apiserver" /usr/local/bin/
          # Without these, their tests would be skipped unnoticed.
          test -e /usr/share/java/zookeeper.jar
          kube-apiserver --version
      - name: Full tests
        if: env.FULL == 'true'
        run: .ci/run --full

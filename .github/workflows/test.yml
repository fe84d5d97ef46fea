---
name: Test

on:
  push:
  pull_request:
  schedule:
    - cron: "17 2 * * *"
  workflow_dispatch:

permissions:
  contents: read

jobs:
  change:
    if: github.event_name == 'push' || github.event_name == 'pull_request'
    name: ${{ matrix.name }}
    runs-on: ubuntu-24.04
    timeout-minutes: ${{ matrix.minutes }}
    strategy:
      fail-fast: false
      matrix:
        include:
          - {name: quick, arguments: "", minutes: 30}
          - {name: ci, arguments: ci, minutes: 75}
    steps:
      - uses: actions/checkout@v7
        with: {fetch-depth: 0, persist-credentials: false}  # some tests check out earlier releases
      - uses: mamba-org/setup-micromamba@v3  # it installs Docker Compose
        with: {init-shell: none}
      - uses: ./.github/actions/test
        with:
          name: ${{ matrix.name }}
          arguments: ${{ matrix.arguments }}

  containers:
    runs-on: ubuntu-24.04
    timeout-minutes: 30
    strategy:
      fail-fast: false
      matrix:
        image: [docker.io/library/debian:13, docker.io/library/ubuntu:24.04, quay.io/rockylinux/rockylinux:9, quay.io/rockylinux/rockylinux:10]
    steps:
      - uses: actions/checkout@v7
        with: {persist-credentials: false}
      - uses: actions/setup-python@v7
        with: {python-version-file: .python-version}
      - run: pip install -r requirements/dev.txt
      - run: sudo env "PATH=$PATH" "HOLDFAST_IMAGE=$IMAGE" molecule test -s containers
        env:
          IMAGE: ${{ matrix.image }}

  parts:
    if: github.event_name == 'schedule' || github.event_name == 'workflow_dispatch'
    runs-on: ubuntu-24.04
    timeout-minutes: 60
    strategy:
      fail-fast: false
      matrix:
        part: [slow-daemon, slow-collection, package, model, oldest_python, databases, rclone, unpinned]
    steps:
      - uses: actions/checkout@v7
        with: {fetch-depth: 0, persist-credentials: false}
      - uses: mamba-org/setup-micromamba@v3
        with: {init-shell: none}
      - uses: ./.github/actions/test
        with:
          name: ${{ matrix.part }}
          arguments: ${{ matrix.part }}

  nightly:
    if: github.event_name == 'schedule' || github.event_name == 'workflow_dispatch'
    runs-on: ubuntu-24.04
    timeout-minutes: 90
    strategy:
      fail-fast: false
      matrix:
        # Every scenario that neither `scripts/test ci` nor `package` runs in full.
        scenario: [acme, clients, cluster, cluster_members, cluster_upgrade, database_cluster, database_pair, distributions, hosts,
                   installation, interrupted, interrupted_member, lost_database, monitoring, patroni, restore, runner, servers, snapshots,
                   standby_promotion, store, upgrade]
    steps:
      - uses: actions/checkout@v7
        with: {fetch-depth: 0, persist-credentials: false}
      - uses: mamba-org/setup-micromamba@v3  # it installs the S3 server, and the programs of the stand-ins
        if: matrix.scenario == 'snapshots' || matrix.scenario == 'distributions'
        with: {init-shell: none}
      - uses: ./.github/actions/test
        with:
          name: ${{ matrix.scenario }}
          arguments: molecule ${{ matrix.scenario }}

# The checks are scripts in .ci/, so that they run in the same way on a developer's machine.
name: CI

on:
  pull_request:
  push:
    branches: [main]
  schedule:
    - cron: "17 2 * * *"
  workflow_dispatch:

permissions:
  contents: read

concurrency:
  group: ${{ github.event_name }}-${{ github.ref }}
  cancel-in-progress: ${{ github.event_name == 'pull_request' }}

jobs:
  # The nightly steps together exceed the time limit of one job, so each gets its own.
  plan:
    runs-on: ubuntu-24.04
    outputs:
      checks: ${{ steps.list.outputs.checks }}
    steps:
      - uses: actions/checkout@v4
        with:
          persist-credentials: false
      - id: list
        run: |
          checks=run
          case $GITHUB_EVENT_NAME in
            schedule | workflow_dispatch) checks+=" $(.ci/nightly --list | xargs)" ;;
          esac
          echo "checks=$(jq -Rc 'split(" ")' <<<"$checks")" >>"$GITHUB_OUTPUT"

  checks:
    needs: plan
    strategy:
      fail-fast: false
      matrix:
        check: ${{ fromJSON(needs.plan.outputs.checks) }}
    runs-on: ubuntu-24.04
    timeout-minutes: 360
    container:
      # The scripts install Debian packages.
      image: rust:1.100-bookworm
      # Some tests create network namespaces, and some expect orphaned processes to be reaped.
      options: --privileged --init
    env:
      CHECK: ${{ matrix.check }}
    steps:
      - uses: actions/checkout@v4
        with:
          # The rolling upgrade builds the latest release.
          fetch-depth: 0
          persist-credentials: false

      - name: Prepare Git and Rust
        run: |
          git config --global --add safe.directory "$GITHUB_WORKSPACE"
          git config --global --add safe.directory "$GITHUB_WORKSPACE/.git"
          rustup component add clippy rustfmt

      # The checks install SeaweedFS, Kubernetes and Consul from conda-forge.
      - uses: mamba-org/setup-micromamba@v2
        with:
          init-shell: none

      - run: .ci/run
        if: matrix.check == 'run'

      - name: Install the tools of the nightly step
        if: matrix.check != 'run'
        run: |
          .ci/install
          case $CHECK in
            failures_under_load) apt-get install -y -qq --no-install-recommends wrk ;;
            serf) apt-get install -y -qq --no-install-recommends serf ;;
            miri) rustup toolchain install nightly --profile minimal --component miri,rust-src ;;
            fuzz) cargo install --locked cargo-fuzz ;;
          esac

      - run: .ci/nightly "$CHECK"
        if: matrix.check != 'run'

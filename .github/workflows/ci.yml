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
  checks:
    runs-on: ubuntu-24.04
    timeout-minutes: 360
    container:
      # The scripts install Debian packages. The Rust version is the workspace's `rust-version`.
      image: rust:1.95-bookworm
      # Some tests create network namespaces, and some expect orphaned processes to be reaped.
      options: --privileged --init
    env:
      NIGHTLY: ${{ github.event_name == 'schedule' || github.event_name == 'workflow_dispatch' }}
    steps:
      - uses: actions/checkout@v4
        with:
          # The compatibility checks build the released commits.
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

      - name: Install the tools of the nightly checks
        if: env.NIGHTLY == 'true'
        run: |
          apt-get update -qq
          apt-get install -y -qq --no-install-recommends serf
          rustup toolchain install nightly --profile minimal --component miri,rust-src
          cargo install --locked cargo-fuzz

      - run: .ci/nightly
        if: env.NIGHTLY == 'true'

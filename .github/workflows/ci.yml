name: CI

on:
  push:
    branches: ['**']
  pull_request:
  workflow_call:
    inputs:
      extent:
        description: With sample, the parts of .ci/run run side by side. With all, those of .ci/run all, with every story.
        type: string
        default: sample
      seed:
        description: A number, or random. Without it, the tests play their fixed seed.
        type: string

permissions:
  contents: read

# A new push ends the run of the push before. The name keeps the nightly run and that of a tag apart from these.
concurrency:
  group: ci-${{ github.workflow }}-${{ github.ref }}
  cancel-in-progress: true

jobs:
  check:
    # A pull request from a branch of this repository is checked by its push.
    if: github.event_name != 'pull_request' || github.event.pull_request.head.repo.full_name != github.repository
    strategy:
      # A failed part can be repeated alone, so the others go on.
      fail-fast: false
      matrix:
        part: ${{ fromJSON(inputs.extent == 'all' && '["all 1/4", "all 2/4", "all 3/4", "all 4/4"]' || '["fast", "slow 1/4", "slow 2/4", "slow 3/4", "slow 4/4"]') }}
    runs-on: ubuntu-24.04
    timeout-minutes: ${{ inputs.extent == 'all' && 300 || 30 }}
    # .ci/run installs Debian's packages, and only as root. The tests of the node program make mounts, namespaces and
    # containers, which takes --privileged. Those that kill processes need --init, which reaps them.
    container:
      image: node:24-bookworm
      options: --privileged --init --shm-size 2g
    env:
      # Only .ci/run all reads this.
      BASCULE_STORIES: all
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          # Tests read the released node programs from the history.
          fetch-depth: 0
          persist-credentials: false
      - name: Give the checkout to root, since git refuses the repository of another account
        run: chown -R root:root .
      - run: ${{ inputs.seed && format('BASCULE_SEED={0}', inputs.seed) }} .ci/run ${{ matrix.part }}

name: Nightly

on:
  schedule:
    - cron: '17 2 * * *'
  workflow_dispatch:

permissions:
  contents: read

jobs:
  full:
    strategy:
      fail-fast: false
      matrix:
        runtime: [jvm, native]
    uses: ./.github/workflows/script.yaml
    with:
      script: .ci/full
      runtime: ${{ matrix.runtime }}
      timeout-minutes: 210

  list-load-stages:
    runs-on: ubuntu-24.04
    timeout-minutes: 5
    outputs:
      stages: ${{ steps.list.outputs.stages }}
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          persist-credentials: false
      - id: list
        run: echo "stages=$(.ci/load --list | jq -cRn '[inputs]')" >>"$GITHUB_OUTPUT"

  # One job for each stage, because together they can exceed the time limit of a job.
  load:
    needs: list-load-stages
    strategy:
      fail-fast: false
      matrix:
        stage: ${{ fromJSON(needs.list-load-stages.outputs.stages) }}
    uses: ./.github/workflows/script.yaml
    with:
      script: .ci/load
      stage: ${{ matrix.stage }}
      timeout-minutes: 150

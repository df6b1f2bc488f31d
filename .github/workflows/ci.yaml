name: CI

on:
  push:
  pull_request:

permissions:
  contents: read

jobs:
  run:
    uses: ./.github/workflows/script.yaml
    with:
      script: .ci/run
      timeout-minutes: 45

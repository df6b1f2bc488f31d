# Fails if a dependency that we ship has a published vulnerability. It runs daily, because advisories appear without any
# change to this repository.
name: Security advisories

on:
  schedule:
    - cron: '43 4 * * *'
  pull_request:
    paths: ['**/pom.xml', '**/go.mod']
  workflow_dispatch:

permissions:
  contents: read

jobs:
  scan:
    runs-on: ubuntu-24.04
    timeout-minutes: 20
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          persist-credentials: false
      - uses: ./.github/actions/setup-maven
      - uses: mamba-org/setup-micromamba@d7c9bd84e824b79d2af72a2d4196c7f4300d3476 # v3.0.0
        with:
          environment-name: scan
          create-args: osv-scanner=2.2.2
      - name: Build the bill of materials
        run: |
          mvn -B -q package -DskipTests
          cp fabric-cli/target/sbom.json fabric-cli.cdx.json
      - name: Look up the advisories
        run: >-
          micromamba run -n scan osv-scanner scan source --no-call-analysis go
          --lockfile fabric-cli.cdx.json --lockfile fabric-peer/netstack/src/main/go/go.mod

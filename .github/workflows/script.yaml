name: Run a CI script on Debian 12

on:
  workflow_call:
    inputs:
      script:
        type: string
        required: true
      stage:
        description: The only stage to run. By default, all of them run.
        type: string
      runtime:
        description: The runtime of peers and CLI commands, jvm or native.
        type: string
        default: jvm
      timeout-minutes:
        type: number
        required: true

permissions:
  contents: read

jobs:
  script:
    runs-on: ubuntu-24.04
    timeout-minutes: ${{ inputs.timeout-minutes }}
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          persist-credentials: false
          # The tests build the previous release from the history.
          fetch-depth: 0
      - uses: mamba-org/setup-micromamba@d7c9bd84e824b79d2af72a2d4196c7f4300d3476 # v3.0.0
        with:
          micromamba-binary-path: ${{ runner.temp }}/bin/micromamba
          init-shell: none
      - if: inputs.script == '.ci/load' || inputs.runtime == 'native'
        uses: graalvm/setup-graalvm@0def53c0fd8534bc13416c9469f5be45265824fd # v1.6.3
        with:
          distribution: graalvm-community
          java-version: '25'
          set-java-home: false
      - name: Raise the neighbor table limit, which a container cannot change
        run: sudo sysctl -w net.ipv4.neigh.default.gc_thresh3=32768
      # The tests create network namespaces, loop devices and a Docker engine of their own.
      - name: Run ${{ inputs.script }}
        env:
          SCRIPT: ${{ inputs.script }}
          STAGE: ${{ inputs.stage }}
          FABRIC_RUNTIME: ${{ inputs.runtime }}
        run: >-
          docker run --rm --init --privileged --cgroupns host
          --volume /var/lib/docker
          --volume "$RUNNER_TEMP/bin/micromamba:/usr/local/bin/micromamba:ro"
          --volume "$PWD:/src" --workdir /src
          --env GIT_CONFIG_COUNT=1 --env GIT_CONFIG_KEY_0=safe.directory --env GIT_CONFIG_VALUE_0=/src
          ${GRAALVM_HOME:+--volume "$GRAALVM_HOME:/opt/graalvm:ro" --env GRAALVM_HOME=/opt/graalvm}
          --env LANG=C.UTF-8 --env FABRIC_RUNTIME
          debian:12 "$SCRIPT" ${STAGE:+"$STAGE"}
      - name: Make the logs readable
        if: always()
        run: sudo chown -R "$USER" .
      - name: Upload the logs
        if: always()
        uses: actions/upload-artifact@bbbca2ddaa5d8feaa63e36b76fdaad77386f024f # v7.0.0
        with:
          name: logs-${{ inputs.stage || 'all' }}-${{ inputs.runtime }}
          path: |
            target/ci/*/*.log
            scale-tests/target/kernel.log
            scale-tests/target/logs

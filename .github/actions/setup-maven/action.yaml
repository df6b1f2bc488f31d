name: Set up the JDK and Maven
description: Puts the versions that the build requires on the PATH of an Ubuntu runner.

runs:
  using: composite
  steps:
    - shell: bash
      run: |
        maven=$(sudo .ci/install --maven)
        printf '%s/bin\n' "$JAVA_HOME_25_X64" "$maven" >>"$GITHUB_PATH"
        echo "JAVA_HOME=$JAVA_HOME_25_X64" >>"$GITHUB_ENV"

#!/usr/bin/env bash
# jgroups-raft does not start on the module path with the dependencies that Maven resolves.
#
# Its POM marks mashona-logwriting as optional, but its module descriptor requires it without "static". The class path
# is not affected. The workaround is to add the dependency explicitly.
#
# Observed with jgroups-raft 1.1.4.Final on Java 17. The script fails if its output differs from the expected output
# below.
# Requires Maven.
set -euo pipefail
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
cd "$work"
cat >pom.xml <<'POM'
<project><modelVersion>4.0.0</modelVersion><groupId>a</groupId><artifactId>a</artifactId><version>1</version><dependencies>
<dependency><groupId>org.jgroups</groupId><artifactId>jgroups-raft</artifactId><version>1.1.4.Final</version></dependency>
</dependencies></project>
POM
plugin=org.apache.maven.plugins:maven-dependency-plugin:3.11.0
mvn -B -q "$plugin:copy-dependencies" -DoutputDirectory=given "$plugin:copy" -Dartifact=io.mashona:mashona-logwriting:1.1.0 >/dev/null
mkdir more
mv given/mashona-* more/
starts() {
  if java -p "$1" --add-modules org.jgroups.raft -version >log 2>&1; then echo starts; else grep Exception log; fi
}
{
  echo "as resolved by Maven: $(starts given)"
  echo "with mashona: $(starts given:more)"
} | tee actual
diff actual - <<'EXPECTED'
as resolved by Maven: java.lang.module.FindException: Module mashona.logwriting not found, required by org.jgroups.raft
with mashona: starts
EXPECTED
echo 'reproduced'

#!/usr/bin/env bash
# jgroups-raft does not start on the module path with the dependencies that Maven gives it.
#
# Its POM calls mashona-logwriting optional, and its module descriptor requires that module without "static". On the class
# path nobody notices. Adding the jar by hand is enough.
#
# Seen with jgroups-raft 1.1.4.Final on Java 17; the output is below, and the script fails if it changes. Needs Maven.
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
  echo "as Maven gives it: $(starts given)"
  echo "with mashona: $(starts given:more)"
} | tee seen
diff seen - <<'SEEN'
as Maven gives it: java.lang.module.FindException: Module mashona.logwriting not found, required by org.jgroups.raft
with mashona: starts
SEEN
echo 'as described'

#!/usr/bin/env bash
# Java 25 accepts a CDS archive that was moved together with its jars, but its classes then have no code source
# location.
#
# CodeSource.getLocation() returns null, so a program that uses it to find its own jar fails, but only if the directory
# was moved after the archive was created.
#
# Observed with Temurin 25.0.3. The script fails if its output differs from the expected output below.
# Requires JDK 25, in JAVA_HOME or on the PATH.
set -euo pipefail
PATH=${JAVA_HOME:+$JAVA_HOME/bin:}$PATH
java -version 2>&1 | grep -q 'version "25' || { echo 'JDK 25 is required: set JAVA_HOME' >&2; exit 2; }
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
cd "$work"

cat >Where.java <<'JAVA'
public class Where {
    public static void main(String[] arguments) {
        System.out.println(Where.class.getProtectionDomain().getCodeSource().getLocation());
    }
}
JAVA
javac Where.java
mkdir before
jar --create --file before/where.jar Where.class
printf '%s\n' java/lang/Object Where >classes.list
java -Xshare:dump -XX:SharedClassListFile=classes.list -XX:SharedArchiveFile=before/classes.jsa -cp "$work/before/where.jar" >/dev/null

where() {
  java "-Xshare:$2" -XX:SharedArchiveFile="$1/classes.jsa" -cp "$work/$1/where.jar" Where | sed "s|$work||; s|^|$1, sharing $2: |"
}

{
  where before on
  mv before after
  where after on
  where after off
} | tee actual

diff - actual <<'EXPECTED'
before, sharing on: file:/before/where.jar
after, sharing on: null
after, sharing off: file:/after/where.jar
EXPECTED

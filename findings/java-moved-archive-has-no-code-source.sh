#!/usr/bin/env bash
# Java 25 takes an archive of classes (CDS) whose jars were moved with it, but gives its classes no location.
#
# CodeSource.getLocation() is null then, so a program that looks for its own jar in this usual way fails, and only in a
# folder that was moved after the archive was made.
#
# Seen with Temurin 25.0.3; the output is below, and the script fails if it changes.
# Needs a JDK 25, in JAVA_HOME or on the search path.
set -euo pipefail
PATH=${JAVA_HOME:+$JAVA_HOME/bin:}$PATH
java -version 2>&1 | grep -q 'version "25' || { echo 'this needs a JDK 25: set JAVA_HOME' >&2; exit 2; }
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
} | tee seen

diff - seen <<'SEEN'
before, sharing on: file:/before/where.jar
after, sharing on: null
after, sharing off: file:/after/where.jar
SEEN

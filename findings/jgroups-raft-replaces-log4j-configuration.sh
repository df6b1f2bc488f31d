#!/usr/bin/env bash
# jgroups-raft replaces the Log4j 2 configuration of every application that has it on the class path.
#
# Its jar contains log4j2-test.xml, which Log4j and Spring Boot prefer to log4j2.xml and log4j2-spring.xml wherever it is
# on the class path. The application's appenders are never created, and everything below WARN is dropped, without any
# message. The workaround is to name the configuration file explicitly.
#
# Observed with jgroups-raft 1.1.4.Final, Log4j 2.26.1 and Spring Boot 4.2.1 on Java 17. The script fails if its output
# differs from the expected output below.
# Requires Maven.
set -euo pipefail
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
cd "$work"
cat >pom.xml <<'POM'
<project><modelVersion>4.0.0</modelVersion><groupId>a</groupId><artifactId>a</artifactId><version>1</version><dependencies>
<dependency><groupId>org.apache.logging.log4j</groupId><artifactId>log4j-core</artifactId><version>2.26.1</version></dependency>
<dependency><groupId>org.springframework.boot</groupId><artifactId>spring-boot</artifactId><version>4.2.1</version></dependency>
</dependencies></project>
POM
plugin=org.apache.maven.plugins:maven-dependency-plugin:3.11.0
mvn -B -q "$plugin:copy-dependencies" -DoutputDirectory=lib "$plugin:copy" -Dartifact=org.jgroups:jgroups-raft:1.1.4.Final >/dev/null
mkdir raft plain boot
mv lib/jgroups-raft-* raft/
cat >Main.java <<'JAVA'
import org.apache.logging.log4j.LogManager;
import org.springframework.boot.Banner;
import org.springframework.boot.builder.SpringApplicationBuilder;

public class Main {
    public static void main(String[] arguments) {
        if (arguments[0].equals("boot")) {
            new SpringApplicationBuilder(Main.class).bannerMode(Banner.Mode.OFF).logStartupInfo(false).run();
        }
        LogManager.getLogger("shop").info("info");
        LogManager.getLogger("shop").warn("warning");
    }
}
JAVA
javac -proc:none -cp 'lib/*' Main.java
tee plain/log4j2.xml >boot/log4j2-spring.xml <<'XML'
<Configuration>
  <Appenders><Console name="out"><PatternLayout pattern="own %m%n"/></Console></Appenders>
  <Loggers><Root level="info"><AppenderRef ref="out"/></Root></Loggers>
</Configuration>
XML
# run plain|boot [JARS]: the application's own files come first on the class path.
run() { env -u LOG_LEVEL java -cp "$1:.:lib/*:${2-}" Main "$1" 2>&1 | sed -E 's/^[0-9:,]+ /TIME /' | paste -sd '|'; }
{
  echo "Log4j alone: $(run plain)"
  echo "with jgroups-raft: $(run plain 'raft/*')"
  echo 'log4j2.configurationFile=log4j2.xml' >plain/log4j2.component.properties
  echo "with log4j2.configurationFile: $(run plain 'raft/*')"
  echo "Spring Boot alone: $(run boot)"
  echo "with jgroups-raft: $(run boot 'raft/*')"
  echo 'logging.config=classpath:log4j2-spring.xml' >boot/application.properties
  echo "with logging.config: $(run boot 'raft/*')"
} | tee actual
diff actual - <<'EXPECTED'
Log4j alone: own info|own warning
with jgroups-raft: TIME [WARN] [main] (shop): warning
with log4j2.configurationFile: own info|own warning
Spring Boot alone: own info|own warning
with jgroups-raft: TIME [WARN] [main] (shop): warning
with logging.config: own info|own warning
EXPECTED
echo 'reproduced'

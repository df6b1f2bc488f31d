<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>

  <parent>
    <groupId>io.wgfabric</groupId>
    <artifactId>wireguard-fabric</artifactId>
    <version>0.3.0</version>
  </parent>

  <artifactId>scale-tests</artifactId>
  <description>End-to-end suites, each selected by a JUnit tag, and benchmarks.</description>

  <properties>
    <!-- The heap must hold the handshakes that HandshakeOverloadTest prepares, which are more on a faster CPU.
         The C2 compiler would take CPU time from the nodes. -->
    <scale.java>-Xmx4g -XX:TieredStopAtLevel=1 -XX:+UseSerialGC</scale.java>
    <!-- Each suite needs the whole machine. -->
    <fabric.test.forks>1</fabric.test.forks>
  </properties>

  <dependencies>
    <dependency>
      <groupId>org.slf4j</groupId>
      <artifactId>slf4j-jdk14</artifactId>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>io.wgfabric</groupId>
      <artifactId>fabric-lab</artifactId>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>io.etcd</groupId>
      <artifactId>jetcd-core</artifactId>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>org.eclipse.jetty.http2</groupId>
      <artifactId>jetty-http2-client</artifactId>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>org.eclipse.jetty</groupId>
      <artifactId>jetty-alpn-java-client</artifactId>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>org.apache.tomcat.embed</groupId>
      <artifactId>tomcat-embed-core</artifactId>
      <version>${tomcat.version}</version>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>org.hdrhistogram</groupId>
      <artifactId>HdrHistogram</artifactId>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>org.commonmark</groupId>
      <artifactId>commonmark</artifactId>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>org.commonmark</groupId>
      <artifactId>commonmark-ext-gfm-tables</artifactId>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>org.bouncycastle</groupId>
      <artifactId>bcpkix-jdk18on</artifactId>
      <scope>test</scope>
    </dependency>
  </dependencies>

  <build>
    <plugins>
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-surefire-plugin</artifactId>
        <configuration>
          <argLine>@{jacoco.argLine} ${scale.java} -Djava.net.preferIPv4Stack=true</argLine>
          <!-- The test kit removes its own containers, so Testcontainers need not pull helper images. -->
          <environmentVariables>
            <TESTCONTAINERS_RYUK_DISABLED>true</TESTCONTAINERS_RYUK_DISABLED>
            <TESTCONTAINERS_CHECKS_DISABLE>true</TESTCONTAINERS_CHECKS_DISABLE>
            <TESTCONTAINERS_TINYIMAGE_CONTAINER_IMAGE>debian:trixie-slim</TESTCONTAINERS_TINYIMAGE_CONTAINER_IMAGE>
          </environmentVariables>
        </configuration>
      </plugin>
    </plugins>
  </build>

  <profiles>
    <!-- mvn -Pbench -pl scale-tests -am verify -DskipTests -Dbench=CommitThroughputBenchmark (see docs/concepts/performance.md) -->
    <profile>
      <id>bench</id>
      <properties>
        <bench>CommitThroughputBenchmark</bench>
        <!-- Options for the benchmark JVM, which does not inherit Maven's. -->
        <bench.options/>
      </properties>
      <build>
        <plugins>
          <plugin>
            <groupId>org.codehaus.mojo</groupId>
            <artifactId>exec-maven-plugin</artifactId>
            <executions>
              <execution>
                <id>bench</id>
                <phase>verify</phase>
                <goals>
                  <goal>exec</goal>
                </goals>
                <configuration>
                  <skip>false</skip>
                  <classpathScope>test</classpathScope>
                  <commandlineArgs>${bench.options} -classpath %classpath io.wgfabric.scale.bench.${bench}</commandlineArgs>
                  <environmentVariables>
                    <TESTCONTAINERS_RYUK_DISABLED>true</TESTCONTAINERS_RYUK_DISABLED>
                    <TESTCONTAINERS_CHECKS_DISABLE>true</TESTCONTAINERS_CHECKS_DISABLE>
                    <TESTCONTAINERS_TINYIMAGE_CONTAINER_IMAGE>debian:trixie-slim</TESTCONTAINERS_TINYIMAGE_CONTAINER_IMAGE>
                  </environmentVariables>
                </configuration>
              </execution>
            </executions>
          </plugin>
        </plugins>
      </build>
    </profile>
  </profiles>
</project>

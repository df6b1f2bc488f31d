<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>

  <parent>
    <groupId>io.wgfabric</groupId>
    <artifactId>wireguard-fabric</artifactId>
    <version>0.2.0</version>
  </parent>

  <artifactId>scale-tests</artifactId>
  <description>What takes minutes, each in a profile: chaos with real managers, managers under thousands of agents, the data plane under traffic, NATs, the kernel's WireGuard, and measurements beside jgroups-raft and etcd.</description>

  <properties>
    <!-- Tags of the suites that run: none, unless a profile says so. -->
    <scale.groups/>
    <!-- Histories of an hour are kept in memory. The second compiler would take the processors from the nodes. -->
    <scale.java>-Xmx1g -XX:TieredStopAtLevel=1 -XX:+UseSerialGC</scale.java>
    <!-- Each suite wants the machine to itself. -->
    <fabric.test.forks>1</fabric.test.forks>
    <scale.excludedGroups>agents | chaos | containers | dataplane | drills | kernel | nat | runbook | scale | siege</scale.excludedGroups>
  </properties>

  <dependencies>
    <dependency>
      <groupId>org.slf4j</groupId>
      <artifactId>slf4j-jdk14</artifactId>
    </dependency>
    <dependency>
      <groupId>io.wgfabric</groupId>
      <artifactId>simulation</artifactId>
    </dependency>
    <dependency>
      <groupId>io.etcd</groupId>
      <artifactId>jetcd-core</artifactId>
    </dependency>
    <dependency>
      <groupId>org.eclipse.jetty.http2</groupId>
      <artifactId>jetty-http2-client</artifactId>
    </dependency>
    <dependency>
      <groupId>org.eclipse.jetty</groupId>
      <artifactId>jetty-alpn-java-client</artifactId>
    </dependency>
    <dependency>
      <groupId>org.hdrhistogram</groupId>
      <artifactId>HdrHistogram</artifactId>
    </dependency>
    <dependency>
      <groupId>org.openjdk.jmh</groupId>
      <artifactId>jmh-core</artifactId>
    </dependency>
  </dependencies>

  <build>
    <plugins>
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-compiler-plugin</artifactId>
        <configuration>
          <annotationProcessorPaths combine.children="append">
            <path>
              <groupId>org.openjdk.jmh</groupId>
              <artifactId>jmh-generator-annprocess</artifactId>
              <version>${jmh.version}</version>
            </path>
          </annotationProcessorPaths>
        </configuration>
      </plugin>
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-surefire-plugin</artifactId>
        <configuration>
          <argLine>@{jacoco.argLine} ${scale.java} -Djava.net.preferIPv4Stack=true</argLine>
          <groups>${scale.groups}</groups>
          <excludedGroups>${scale.excludedGroups}</excludedGroups>
          <!-- The test kit itself removes what it makes, so that no helper image is fetched. -->
          <environmentVariables>
            <TESTCONTAINERS_RYUK_DISABLED>true</TESTCONTAINERS_RYUK_DISABLED>
            <TESTCONTAINERS_CHECKS_DISABLE>true</TESTCONTAINERS_CHECKS_DISABLE>
            <TESTCONTAINERS_TINYIMAGE_CONTAINER_IMAGE>debian:bookworm-slim</TESTCONTAINERS_TINYIMAGE_CONTAINER_IMAGE>
          </environmentVariables>
        </configuration>
      </plugin>
    </plugins>
  </build>

  <profiles>
    <!-- mvn -Pchaos -pl scale-tests -am verify: managers as processes, faults, all histories checked -->
    <profile>
      <id>chaos</id>
      <properties>
        <scale.groups>chaos</scale.groups>
        <scale.excludedGroups/>
        <maven.test.skip>false</maven.test.skip>
      </properties>
    </profile>
    <!-- mvn -Pkernel -pl scale-tests -am verify: the agent in a virtual machine whose kernel has WireGuard -->
    <profile>
      <id>kernel</id>
      <properties>
        <scale.groups>kernel</scale.groups>
        <scale.excludedGroups/>
        <maven.test.skip>false</maven.test.skip>
      </properties>
    </profile>
    <!-- mvn -Pnat -pl scale-tests -am verify: peers behind NATs, in network namespaces -->
    <profile>
      <id>nat</id>
      <properties>
        <scale.groups>nat</scale.groups>
        <scale.excludedGroups/>
        <maven.test.skip>false</maven.test.skip>
      </properties>
    </profile>
    <!-- mvn -Pdataplane -pl scale-tests -am verify: real nodes, every packet counted while keys rotate and managers die
         -->
    <profile>
      <id>dataplane</id>
      <properties>
        <scale.groups>dataplane</scale.groups>
        <scale.excludedGroups/>
        <maven.test.skip>false</maven.test.skip>
      </properties>
    </profile>
    <!-- mvn -Pcontainers -pl scale-tests -am verify: the four scenarios that must pass, in containers; needs the images
         that deploy/images/build makes -->
    <profile>
      <id>containers</id>
      <properties>
        <scale.groups>containers</scale.groups>
        <scale.excludedGroups/>
        <maven.test.skip>false</maven.test.skip>
      </properties>
    </profile>
    <!-- mvn -Prunbook -pl scale-tests -am verify: every command of docs/RUNBOOK.md on real nodes, in network
         namespaces; with -Drunbook.write=true the document gets what was printed -->
    <profile>
      <id>runbook</id>
      <properties>
        <scale.groups>runbook</scale.groups>
        <scale.excludedGroups/>
        <maven.test.skip>false</maven.test.skip>
      </properties>
    </profile>
    <!-- mvn -Pdrills -pl scale-tests -am verify: disks are lost as docs/DRILL.md has it, and the packages that
         ".ci/packages repository" has made are upgraded under traffic -->
    <profile>
      <id>drills</id>
      <properties>
        <scale.groups>drills</scale.groups>
        <scale.excludedGroups/>
        <maven.test.skip>false</maven.test.skip>
      </properties>
    </profile>
    <!-- mvn -Pscale -pl scale-tests -am verify -Dfabric.peers=100: many nodes in containers, and what they cost -->
    <profile>
      <id>scale</id>
      <properties>
        <scale.groups>scale</scale.groups>
        <scale.excludedGroups/>
        <maven.test.skip>false</maven.test.skip>
      </properties>
    </profile>
    <!-- mvn -Pagents -pl scale-tests -am verify -Dfabric.agents=1000: managers as processes under thousands of agents
         without tunnels, which are all in one more process -->
    <profile>
      <id>agents</id>
      <properties>
        <scale.groups>agents</scale.groups>
        <scale.excludedGroups/>
        <scale.java>-Xmx4g</scale.java>
        <maven.test.skip>false</maven.test.skip>
      </properties>
    </profile>
    <profile>
      <id>siege</id>
      <properties>
        <scale.groups>siege</scale.groups>
        <scale.excludedGroups/>
        <scale.java>-Xmx4g</scale.java>
        <maven.test.skip>false</maven.test.skip>
      </properties>
    </profile>
    <!-- mvn -Pbench -pl scale-tests -am verify -DskipTests -Dbench=Commits (docs/BENCHMARKS.md has all names) -->
    <profile>
      <id>bench</id>
      <properties>
        <bench>Commits</bench>
        <!-- Options for the benchmark's own Java, which does not see those of Maven. -->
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
                  <executable>java</executable>
                  <commandlineArgs>${bench.options} -classpath %classpath io.wgfabric.scale.bench.${bench}</commandlineArgs>
                  <environmentVariables>
                    <TESTCONTAINERS_RYUK_DISABLED>true</TESTCONTAINERS_RYUK_DISABLED>
                    <TESTCONTAINERS_CHECKS_DISABLE>true</TESTCONTAINERS_CHECKS_DISABLE>
                    <TESTCONTAINERS_TINYIMAGE_CONTAINER_IMAGE>debian:bookworm-slim</TESTCONTAINERS_TINYIMAGE_CONTAINER_IMAGE>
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

<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>

  <!-- No parent, so that importing this BOM does not also import the build's dependency versions. -->
  <groupId>io.wgfabric</groupId>
  <artifactId>fabric-bom</artifactId>
  <version>0.2.0</version>
  <packaging>pom</packaging>

  <name>WireGuard Fabric BOM</name>
  <description>Bill of materials for the published WireGuard Fabric modules.</description>
  <licenses>
    <license>
      <name>Apache-2.0</name>
      <url>https://www.apache.org/licenses/LICENSE-2.0.txt</url>
    </license>
  </licenses>
  <url>https://wgfabric.io</url>
  <developers>
    <developer>
      <name>The WireGuard Fabric authors</name>
      <url>https://wgfabric.io</url>
    </developer>
  </developers>
  <scm>
    <connection>scm:git:https://github.com/wgfabric/wireguard-fabric.git</connection>
    <developerConnection>scm:git:https://github.com/wgfabric/wireguard-fabric.git</developerConnection>
    <url>https://github.com/wgfabric/wireguard-fabric</url>
  </scm>

  <dependencyManagement>
    <dependencies>
      <dependency>
        <groupId>io.wgfabric</groupId>
        <artifactId>fabric-api</artifactId>
        <version>${project.version}</version>
      </dependency>
      <dependency>
        <groupId>io.wgfabric</groupId>
        <artifactId>fabric-core</artifactId>
        <version>${project.version}</version>
      </dependency>
      <dependency>
        <groupId>io.wgfabric</groupId>
        <artifactId>fabric-raft</artifactId>
        <version>${project.version}</version>
      </dependency>
      <dependency>
        <groupId>io.wgfabric</groupId>
        <artifactId>fabric-jgroups</artifactId>
        <version>${project.version}</version>
      </dependency>
      <dependency>
        <groupId>io.wgfabric</groupId>
        <artifactId>fabric-agent</artifactId>
        <version>${project.version}</version>
      </dependency>
      <dependency>
        <groupId>io.wgfabric</groupId>
        <artifactId>fabric-manager</artifactId>
        <version>${project.version}</version>
      </dependency>
      <dependency>
        <groupId>io.wgfabric</groupId>
        <artifactId>fabric-test</artifactId>
        <version>${project.version}</version>
      </dependency>
      <dependency>
        <groupId>io.wgfabric</groupId>
        <artifactId>javalin-adapter</artifactId>
        <version>${project.version}</version>
      </dependency>
      <dependency>
        <groupId>io.wgfabric</groupId>
        <artifactId>fabric-peer</artifactId>
        <version>${project.version}</version>
      </dependency>
      <dependency>
        <groupId>io.wgfabric</groupId>
        <artifactId>fabric-cli</artifactId>
        <version>${project.version}</version>
      </dependency>
      <dependency>
        <groupId>io.wgfabric</groupId>
        <artifactId>simulation</artifactId>
        <version>${project.version}</version>
      </dependency>
    </dependencies>
  </dependencyManagement>

  <build>
    <pluginManagement>
      <plugins>
        <!-- Lets "mvn spotless:apply" resolve in this module, which has nothing to format. -->
        <plugin>
          <groupId>com.diffplug.spotless</groupId>
          <artifactId>spotless-maven-plugin</artifactId>
          <version>3.11.0</version>
        </plugin>
      </plugins>
    </pluginManagement>
  </build>

  <profiles>
    <profile>
      <id>release</id>
      <build>
        <plugins>
          <plugin>
            <groupId>org.apache.maven.plugins</groupId>
            <artifactId>maven-gpg-plugin</artifactId>
            <version>3.2.8</version>
            <executions>
              <execution>
                <goals>
                  <goal>sign</goal>
                </goals>
              </execution>
            </executions>
          </plugin>
          <plugin>
            <groupId>org.apache.maven.plugins</groupId>
            <artifactId>maven-deploy-plugin</artifactId>
            <version>3.2.0</version>
          </plugin>
        </plugins>
      </build>
    </profile>
  </profiles>
</project>

<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>

  <parent>
    <groupId>io.wgfabric</groupId>
    <artifactId>wireguard-fabric</artifactId>
    <version>0.2.0</version>
  </parent>

  <artifactId>fabric-manager</artifactId>
  <name>WireGuard Fabric Manager</name>
  <description>The manager, independent of any HTTP server: data directory, background tasks, and the REST API as a mountable handler.</description>

  <properties>
    <module.name>io.wgfabric.manager</module.name>
    <fabric.test.forks>4</fabric.test.forks>
  </properties>

  <dependencies>
    <dependency>
      <groupId>io.wgfabric</groupId>
      <artifactId>fabric-raft</artifactId>
    </dependency>
    <dependency>
      <groupId>io.wgfabric</groupId>
      <artifactId>fabric-agent</artifactId>
    </dependency>
    <dependency>
      <groupId>com.nimbusds</groupId>
      <artifactId>oauth2-oidc-sdk</artifactId>
    </dependency>
    <dependency>
      <groupId>io.nayuki</groupId>
      <artifactId>qrcodegen</artifactId>
    </dependency>
    <dependency>
      <groupId>io.micrometer</groupId>
      <artifactId>micrometer-registry-prometheus</artifactId>
    </dependency>
    <dependency>
      <groupId>jakarta.servlet</groupId>
      <artifactId>jakarta.servlet-api</artifactId>
      <scope>provided</scope>
    </dependency>
    <dependency>
      <groupId>io.wgfabric</groupId>
      <artifactId>fabric-jgroups</artifactId>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>org.awaitility</groupId>
      <artifactId>awaitility</artifactId>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>org.junit.platform</groupId>
      <artifactId>junit-platform-launcher</artifactId>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>org.slf4j</groupId>
      <artifactId>slf4j-jdk14</artifactId>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>io.vertx</groupId>
      <artifactId>vertx-openapi</artifactId>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>com.google.zxing</groupId>
      <artifactId>core</artifactId>
      <scope>test</scope>
    </dependency>
    <!-- Not on any class path; WireGuardClientConfigWriterTest extracts the Android app's configuration parser from it. -->
    <dependency>
      <groupId>com.wireguard.android</groupId>
      <artifactId>tunnel</artifactId>
      <version>${android-wireguard.version}</version>
      <type>aar</type>
      <scope>test</scope>
      <exclusions>
        <exclusion>
          <groupId>*</groupId>
          <artifactId>*</artifactId>
        </exclusion>
      </exclusions>
    </dependency>
  </dependencies>
</project>

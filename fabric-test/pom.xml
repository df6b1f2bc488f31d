<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>

  <parent>
    <groupId>io.wgfabric</groupId>
    <artifactId>wireguard-fabric</artifactId>
    <version>0.3.0</version>
  </parent>

  <artifactId>fabric-test</artifactId>
  <name>WireGuard Fabric Test Helpers</name>
  <description>A test clock, fake peers, and a cluster with real tunnels inside the JVM, for the tests of applications.</description>

  <dependencies>
    <dependency>
      <groupId>io.wgfabric</groupId>
      <artifactId>fabric-client</artifactId>
    </dependency>
    <!-- InMemoryFabric and TestFabric need these. Spring Boot would configure itself for the manager's Prometheus registry. -->
    <dependency>
      <groupId>io.wgfabric</groupId>
      <artifactId>fabric-manager</artifactId>
      <optional>true</optional>
    </dependency>
    <dependency>
      <groupId>io.wgfabric</groupId>
      <artifactId>fabric-peer</artifactId>
      <optional>true</optional>
    </dependency>
    <dependency>
      <groupId>org.awaitility</groupId>
      <artifactId>awaitility</artifactId>
      <scope>test</scope>
    </dependency>
  </dependencies>
</project>

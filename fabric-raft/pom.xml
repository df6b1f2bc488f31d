<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>

  <parent>
    <groupId>io.wgfabric</groupId>
    <artifactId>wireguard-fabric</artifactId>
    <version>0.2.0</version>
  </parent>

  <artifactId>fabric-raft</artifactId>
  <name>WireGuard Fabric Raft</name>
  <description>The built-in replication engine: Raft consensus, a write-ahead log and mutual TLS.</description>

  <properties>
    <module.name>io.wgfabric.raft</module.name>
    <fabric.test.forks>4</fabric.test.forks>
    <fabric.test.fixtures>${project.basedir}/../fabric-core/src/testFixtures</fabric.test.fixtures>
  </properties>

  <dependencies>
    <dependency>
      <groupId>io.wgfabric</groupId>
      <artifactId>fabric-core</artifactId>
    </dependency>
    <dependency>
      <groupId>io.netty</groupId>
      <artifactId>netty-handler</artifactId>
    </dependency>
    <dependency>
      <groupId>org.awaitility</groupId>
      <artifactId>awaitility</artifactId>
      <scope>test</scope>
    </dependency>
  </dependencies>
</project>

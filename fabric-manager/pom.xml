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
  </properties>

  <dependencies>
    <dependency>
      <groupId>io.wgfabric</groupId>
      <artifactId>fabric-jgroups</artifactId>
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
      <groupId>org.awaitility</groupId>
      <artifactId>awaitility</artifactId>
      <scope>test</scope>
    </dependency>
  </dependencies>
</project>

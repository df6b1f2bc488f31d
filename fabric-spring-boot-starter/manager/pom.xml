<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>

  <parent>
    <groupId>io.wgfabric</groupId>
    <artifactId>wireguard-fabric</artifactId>
    <version>0.3.0</version>
    <relativePath>../../pom.xml</relativePath>
  </parent>

  <artifactId>fabric-spring-boot-manager</artifactId>
  <packaging>pom</packaging>
  <name>WireGuard Fabric Spring Boot Manager</name>
  <description>The dependencies with which the Spring Boot starter embeds a manager: the manager and its HTTPS server.</description>

  <dependencies>
    <!-- The manager's server needs only Jetty's core. With its Servlet modules, Spring Boot could choose Jetty too. -->
    <dependency>
      <groupId>io.wgfabric</groupId>
      <artifactId>javalin-adapter</artifactId>
      <exclusions>
        <exclusion>
          <groupId>io.javalin</groupId>
          <artifactId>*</artifactId>
        </exclusion>
        <exclusion>
          <groupId>org.eclipse.jetty.ee10</groupId>
          <artifactId>*</artifactId>
        </exclusion>
        <exclusion>
          <groupId>org.eclipse.jetty.ee10.websocket</groupId>
          <artifactId>*</artifactId>
        </exclusion>
        <exclusion>
          <groupId>software.amazon.cryptools</groupId>
          <artifactId>*</artifactId>
        </exclusion>
      </exclusions>
    </dependency>
  </dependencies>
</project>

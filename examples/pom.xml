<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>

  <parent>
    <groupId>io.wgfabric</groupId>
    <artifactId>wireguard-fabric</artifactId>
    <version>0.3.0</version>
  </parent>

  <artifactId>examples</artifactId>
  <description>Example application that embeds the library: a store for edge devices, on Spring Boot, on Javalin and next to Infinispan.</description>

  <properties>
    <!-- Spring needs commons-logging, which is banned in the library modules. -->
    <enforcer.skip>true</enforcer.skip>
  </properties>

  <dependencies>
    <dependency>
      <groupId>org.springframework.boot</groupId>
      <artifactId>spring-boot-starter-webmvc</artifactId>
      <version>${spring-boot.version}</version>
    </dependency>
    <dependency>
      <groupId>org.infinispan</groupId>
      <artifactId>infinispan-core</artifactId>
      <version>${infinispan.version}</version>
    </dependency>
    <!-- Without it, javac warns about the annotations in Infinispan's classes. -->
    <dependency>
      <groupId>org.infinispan</groupId>
      <artifactId>infinispan-component-annotations</artifactId>
      <version>${infinispan.version}</version>
      <scope>provided</scope>
    </dependency>
    <dependency>
      <groupId>io.wgfabric</groupId>
      <artifactId>fabric-manager</artifactId>
    </dependency>
    <dependency>
      <groupId>io.wgfabric</groupId>
      <artifactId>fabric-spring-boot-starter</artifactId>
    </dependency>
    <!-- Only for managers that call tunnel(). -->
    <dependency>
      <groupId>io.wgfabric</groupId>
      <artifactId>fabric-agent</artifactId>
      <scope>runtime</scope>
    </dependency>
    <dependency>
      <groupId>io.wgfabric</groupId>
      <artifactId>javalin-adapter</artifactId>
    </dependency>
    <dependency>
      <groupId>io.wgfabric</groupId>
      <artifactId>fabric-test</artifactId>
    </dependency>
    <dependency>
      <groupId>io.wgfabric</groupId>
      <artifactId>simulation</artifactId>
      <scope>test</scope>
    </dependency>
    <!-- Runs the nodes of test clusters in network namespaces. -->
    <dependency>
      <groupId>io.wgfabric</groupId>
      <artifactId>fabric-cli</artifactId>
      <scope>test</scope>
    </dependency>
  </dependencies>
</project>

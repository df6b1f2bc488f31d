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

  <artifactId>fabric-native</artifactId>
  <name>WireGuard Fabric Native Executable</name>
  <description>The agent and the CLI as one executable. Built only with -Pnative.</description>

  <properties>
    <japicmp.skip>true</japicmp.skip>
    <maven.javadoc.skip>true</maven.javadoc.skip>
    <maven.deploy.skip>true</maven.deploy.skip>
    <!-- The oldest supported CPU. -->
    <native.march>compatibility</native.march>
  </properties>

  <!-- The exclusions are the libraries that neither the agent nor the CLI needs. -->
  <dependencies>
    <dependency>
      <groupId>io.wgfabric</groupId>
      <artifactId>fabric-cli</artifactId>
      <exclusions>
        <exclusion>
          <groupId>io.wgfabric</groupId>
          <artifactId>javalin-adapter</artifactId>
        </exclusion>
        <exclusion>
          <groupId>io.netty</groupId>
          <artifactId>netty-handler</artifactId>
        </exclusion>
        <exclusion>
          <groupId>io.netty</groupId>
          <artifactId>netty-codec-compression</artifactId>
        </exclusion>
      </exclusions>
    </dependency>
    <dependency>
      <groupId>io.wgfabric</groupId>
      <artifactId>fabric-manager</artifactId>
      <exclusions>
        <exclusion>
          <groupId>io.wgfabric</groupId>
          <artifactId>fabric-jgroups</artifactId>
        </exclusion>
        <exclusion>
          <groupId>com.nimbusds</groupId>
          <artifactId>oauth2-oidc-sdk</artifactId>
        </exclusion>
        <exclusion>
          <groupId>io.micrometer</groupId>
          <artifactId>*</artifactId>
        </exclusion>
      </exclusions>
    </dependency>
    <dependency>
      <groupId>io.wgfabric</groupId>
      <artifactId>fabric-core</artifactId>
    </dependency>
    <dependency>
      <groupId>org.slf4j</groupId>
      <artifactId>slf4j-jdk14</artifactId>
    </dependency>
    <dependency>
      <groupId>org.graalvm.sdk</groupId>
      <artifactId>nativeimage</artifactId>
      <version>${graalvm.version}</version>
      <scope>provided</scope>
    </dependency>
    <dependency>
      <groupId>info.picocli</groupId>
      <artifactId>picocli-codegen</artifactId>
      <version>${picocli.version}</version>
      <scope>provided</scope>
    </dependency>
  </dependencies>

  <build>
    <plugins>
      <!-- Sets a property to the path of each dependency. -->
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-dependency-plugin</artifactId>
        <executions>
          <execution>
            <id>paths</id>
            <goals>
              <goal>properties</goal>
            </goals>
          </execution>
        </executions>
      </plugin>
      <plugin>
        <groupId>org.codehaus.mojo</groupId>
        <artifactId>exec-maven-plugin</artifactId>
        <executions>
          <execution>
            <id>metadata</id>
            <phase>process-classes</phase>
            <goals>
              <goal>exec</goal>
            </goals>
            <configuration>
              <skip>false</skip>
              <executable>${java.home}/bin/java</executable>
              <classpathScope>compile</classpathScope>
              <arguments>
                <!-- Selects the commands that the executable has. -->
                <argument>-Dorg.graalvm.nativeimage.imagecode=buildtime</argument>
                <argument>-classpath</argument>
                <classpath/>
                <argument>io.wgfabric.cli.nativeimage.metadata.MetadataGenerator</argument>
                <argument>${project.build.outputDirectory}/META-INF/native-image/io.wgfabric/fabric-native</argument>
              </arguments>
            </configuration>
          </execution>
        </executions>
      </plugin>
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-surefire-plugin</artifactId>
        <configuration>
          <systemPropertyVariables>
            <org.graalvm.nativeimage.imagecode>buildtime</org.graalvm.nativeimage.imagecode>
          </systemPropertyVariables>
        </configuration>
      </plugin>
      <!-- The other options are in src/main/resources/META-INF/native-image. -->
      <plugin>
        <groupId>org.graalvm.buildtools</groupId>
        <artifactId>native-maven-plugin</artifactId>
        <version>1.1.19</version>
        <configuration>
          <mainClass>io.wgfabric.cli.nativeimage.NativeMain</mainClass>
          <!-- The result depends only on this module and the libraries' own metadata. -->
          <metadataRepository>
            <enabled>false</enabled>
          </metadataRepository>
          <environmentVariables>
            <!-- Sets the executable's encoding of file names and arguments. -->
            <LC_ALL>C.UTF-8</LC_ALL>
          </environmentVariables>
          <buildArgs>
            <buildArg>-march=${native.march}</buildArg>
            <!-- Fails the build, instead of the command, if a command needs one of the excluded libraries. -->
            <buildArg>--link-at-build-time-paths=${io.wgfabric:fabric-cli:jar}</buildArg>
            <!-- Netty would initialize its classes during the build, and keep the build machine's CPU count and addresses. -->
            <buildArg>--exclude-config</buildArg>
            <buildArg>/netty-[^/]*\.jar$</buildArg>
            <buildArg>/native-image\.properties$</buildArg>
          </buildArgs>
        </configuration>
        <executions>
          <execution>
            <id>executable</id>
            <phase>package</phase>
            <goals>
              <goal>compile-no-fork</goal>
            </goals>
          </execution>
        </executions>
      </plugin>
    </plugins>
  </build>

  <profiles>
    <!-- Without AES, CLMUL and AVX, a relay over TLS would take several times the CPU. -->
    <profile>
      <id>amd64</id>
      <activation>
        <os>
          <arch>amd64</arch>
        </os>
      </activation>
      <properties>
        <native.march>haswell</native.march>
      </properties>
    </profile>
  </profiles>
</project>

<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 https://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>
  <parent>
    <groupId>io.reactivelock</groupId>
    <artifactId>vertx-adapter-parent</artifactId>
    <version>0.1.0-SNAPSHOT</version>
  </parent>
  <artifactId>vertx-adapter-mutiny</artifactId>
  <packaging>pom</packaging>
  <name>Adapters: former name of reactive-lock-mutiny</name>
  <description>Deprecated: relocated to reactive-lock-mutiny</description>

  <distributionManagement>
    <relocation>
      <artifactId>reactive-lock-mutiny</artifactId>
      <message>vertx-adapter-mutiny is deprecated: depend on reactive-lock-mutiny</message>
    </relocation>
  </distributionManagement>

  <build>
    <plugins>
      <!-- flattened to have no parent, like every published pom -->
      <plugin>
        <groupId>org.codehaus.mojo</groupId>
        <artifactId>flatten-maven-plugin</artifactId>
        <configuration>
          <updatePomFile>true</updatePomFile>
          <!-- reactive-lock/integration-tests/consumers reads the pom from this place, even in a quick build -->
          <outputDirectory>${project.basedir}/target</outputDirectory>
          <pomElements>
            <distributionManagement>keep</distributionManagement>
          </pomElements>
        </configuration>
      </plugin>
    </plugins>
  </build>
</project>

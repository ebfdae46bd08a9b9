<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 https://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>
  <parent>
    <groupId>io.reactivelock</groupId>
    <artifactId>reactive-lock</artifactId>
    <version>0.1.0-SNAPSHOT</version>
    <relativePath>../../pom.xml</relativePath>
  </parent>
  <artifactId>reactive-lock-micrometer</artifactId>
  <name>Reactive Lock: Micrometer</name>
  <description>Micrometer meters and observations for locks and fencing guards</description>

  <properties>
    <module.name>io.reactivelock.micrometer</module.name>
  </properties>

  <dependencies>
    <dependency>
      <groupId>io.reactivelock</groupId>
      <artifactId>reactive-lock-core</artifactId>
      <version>${project.version}</version>
    </dependency>
    <dependency>
      <groupId>io.micrometer</groupId>
      <artifactId>micrometer-core</artifactId>
    </dependency>
    <!-- optional, for the guard's meters: every guard already depends on it -->
    <dependency>
      <groupId>io.reactivelock</groupId>
      <artifactId>fencing-guard-core</artifactId>
      <version>${project.version}</version>
      <optional>true</optional>
    </dependency>
    <!-- optional, for the observation's key in the Reactor Context, a constant that the compiler inlines -->
    <dependency>
      <groupId>io.micrometer</groupId>
      <artifactId>context-propagation</artifactId>
      <optional>true</optional>
    </dependency>
    <dependency>
      <groupId>io.reactivelock</groupId>
      <artifactId>reactive-lock-testkit</artifactId>
      <version>${project.version}</version>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>io.reactivelock</groupId>
      <artifactId>reactive-lock-recipes</artifactId>
      <version>${project.version}</version>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>io.reactivelock</groupId>
      <artifactId>reactive-lock-test-servers</artifactId>
      <version>${project.version}</version>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>io.micrometer</groupId>
      <artifactId>micrometer-observation-test</artifactId>
      <scope>test</scope>
    </dependency>
    <!-- for the names of the meters in the dashboard and the alerts -->
    <dependency>
      <groupId>io.micrometer</groupId>
      <artifactId>micrometer-registry-prometheus</artifactId>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>tools.jackson.core</groupId>
      <artifactId>jackson-databind</artifactId>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>org.slf4j</groupId>
      <artifactId>slf4j-nop</artifactId>
      <scope>test</scope>
    </dependency>
  </dependencies>
</project>

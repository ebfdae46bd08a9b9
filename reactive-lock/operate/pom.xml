<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 https://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>
  <parent>
    <groupId>io.reactivelock</groupId>
    <artifactId>reactive-lock</artifactId>
    <version>0.1.0-SNAPSHOT</version>
  </parent>
  <artifactId>reactive-lock-operate</artifactId>
  <name>Reactive Lock: operations</name>
  <description>Lists the locks of a store, revokes a lock safely, and serves a web page for both</description>

  <properties>
    <module.name>io.reactivelock.operate</module.name>
  </properties>

  <dependencies>
    <dependency>
      <groupId>io.reactivelock</groupId>
      <artifactId>reactive-lock-core</artifactId>
    </dependency>
    <dependency>
      <groupId>io.reactivelock</groupId>
      <artifactId>fencing-guard-core</artifactId>
    </dependency>
    <dependency>
      <groupId>io.reactivelock</groupId>
      <artifactId>reactive-lock-core</artifactId>
      <type>test-jar</type>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>io.reactivelock</groupId>
      <artifactId>reactive-lock-testkit</artifactId>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>io.reactivelock</groupId>
      <artifactId>reactive-lock-test-servers</artifactId>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>io.reactivelock</groupId>
      <artifactId>reactive-lock-redis</artifactId>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>io.reactivelock</groupId>
      <artifactId>reactive-lock-postgresql</artifactId>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>io.reactivelock</groupId>
      <artifactId>fencing-guard</artifactId>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>io.reactivelock</groupId>
      <artifactId>fencing-guard</artifactId>
      <type>test-jar</type>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>io.r2dbc</groupId>
      <artifactId>r2dbc-pool</artifactId>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>org.slf4j</groupId>
      <artifactId>slf4j-nop</artifactId>
      <scope>test</scope>
    </dependency>
  </dependencies>
</project>

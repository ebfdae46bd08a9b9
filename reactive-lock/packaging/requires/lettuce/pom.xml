<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 https://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>
  <parent>
    <groupId>io.reactivelock</groupId>
    <artifactId>reactive-lock-requires</artifactId>
    <version>0.1.0-SNAPSHOT</version>
  </parent>
  <artifactId>reactive-lock-requires-lettuce</artifactId>
  <name>Reactive Lock: modules for Lettuce</name>
  <description>Requires the Java modules for Lettuce</description>

  <properties>
    <library>lettuce</library>
    <requires>
      requires io.netty.handler;
      requires io.netty.resolver.dns;
      requires org.slf4j;
    </requires>
  </properties>

  <dependencies>
    <dependency>
      <groupId>io.lettuce</groupId>
      <artifactId>lettuce-core</artifactId>
      <scope>provided</scope>
    </dependency>
  </dependencies>
</project>

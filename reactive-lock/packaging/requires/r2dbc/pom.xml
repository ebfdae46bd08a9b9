<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 https://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>
  <parent>
    <groupId>io.reactivelock</groupId>
    <artifactId>reactive-lock-requires</artifactId>
    <version>0.1.0-SNAPSHOT</version>
  </parent>
  <artifactId>reactive-lock-requires-r2dbc</artifactId>
  <name>Reactive Lock: modules for R2DBC drivers</name>
  <description>Requires the Java modules for the R2DBC drivers on Reactor Netty</description>

  <properties>
    <library>r2dbc</library>
    <requires>
      requires io.netty.handler;
      requires io.netty.handler.proxy;
      requires io.netty.resolver.dns;
    </requires>
  </properties>

  <dependencies>
    <dependency>
      <groupId>io.netty</groupId>
      <artifactId>netty-handler-proxy</artifactId>
      <scope>provided</scope>
    </dependency>
    <dependency>
      <groupId>io.netty</groupId>
      <artifactId>netty-resolver-dns</artifactId>
      <scope>provided</scope>
    </dependency>
  </dependencies>
</project>

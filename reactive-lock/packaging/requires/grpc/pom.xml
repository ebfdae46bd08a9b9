<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 https://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>
  <parent>
    <groupId>io.reactivelock</groupId>
    <artifactId>reactive-lock-requires</artifactId>
    <version>0.1.0-SNAPSHOT</version>
  </parent>
  <artifactId>reactive-lock-requires-grpc</artifactId>
  <name>Reactive Lock: modules for gRPC</name>
  <description>Requires the Java modules for gRPC</description>

  <properties>
    <library>grpc</library>
    <requires>
      requires com.google.common;
      requires com.google.common.util.concurrent.internal;
      requires com.google.gson;
      requires io.netty.codec.http2;
      requires io.netty.handler.proxy;
      requires org.slf4j;
    </requires>
  </properties>

  <dependencies>
    <dependency>
      <groupId>io.grpc</groupId>
      <artifactId>grpc-netty</artifactId>
      <scope>provided</scope>
    </dependency>
    <dependency>
      <groupId>org.slf4j</groupId>
      <artifactId>slf4j-api</artifactId>
      <scope>provided</scope>
    </dependency>
  </dependencies>
</project>

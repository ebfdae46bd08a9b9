<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 https://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>
  <parent>
    <groupId>io.reactivelock</groupId>
    <artifactId>reactive-lock-requires</artifactId>
    <version>0.1.0-SNAPSHOT</version>
  </parent>
  <artifactId>reactive-lock-requires-scram</artifactId>
  <name>Reactive Lock: modules for SCRAM</name>
  <description>Requires the Java modules for a password login to PostgreSQL</description>

  <properties>
    <library>scram</library>
    <requires>
      requires com.ongres.scram.client;
    </requires>
  </properties>

  <dependencies>
    <!-- Users get it from their driver, because its classes clash with the SCRAM 2 of Spring Boot 3.5. -->
    <dependency>
      <groupId>com.ongres.scram</groupId>
      <artifactId>scram-client</artifactId>
      <version>3.2</version>
      <scope>provided</scope>
    </dependency>
  </dependencies>
</project>

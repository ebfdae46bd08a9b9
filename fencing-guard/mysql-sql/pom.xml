<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 https://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>
  <parent>
    <groupId>io.reactivelock</groupId>
    <artifactId>fencing-guard-parent</artifactId>
    <version>0.1.0-SNAPSHOT</version>
  </parent>
  <artifactId>fencing-guard-mysql-sql</artifactId>
  <name>Fencing guard: SQL for MySQL</name>
  <description>The schema, SQL and error translation of the guards for MySQL and MariaDB, without a driver</description>

  <properties>
    <module.name>io.reactivelock.fencing.mysql.internal</module.name>
  </properties>

  <dependencies>
    <!-- has no driver; the guards for both servers share its calls, stages and RowFence -->
    <dependency>
      <groupId>io.reactivelock</groupId>
      <artifactId>fencing-guard-postgresql</artifactId>
      <version>${project.version}</version>
    </dependency>
    <dependency>
      <groupId>io.reactivelock</groupId>
      <artifactId>reactive-lock-sql</artifactId>
      <version>${project.version}</version>
    </dependency>
    <dependency>
      <groupId>io.reactivelock</groupId>
      <artifactId>reactive-lock-testkit</artifactId>
      <version>${project.version}</version>
      <scope>test</scope>
    </dependency>
  </dependencies>
</project>

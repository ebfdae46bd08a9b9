<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 https://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>
  <parent>
    <groupId>io.reactivelock</groupId>
    <artifactId>reactive-lock-parent</artifactId>
    <version>0.1.0-SNAPSHOT</version>
  </parent>
  <artifactId>reactive-lock</artifactId>
  <packaging>pom</packaging>
  <name>Reactive Lock: client</name>

  <modules>
    <module>bom</module>
    <module>core</module>
    <module>requires</module>
    <module>testkit</module>
    <module>test-servers</module>
    <module>record</module>
    <module>sql</module>
    <module>blocking</module>
    <module>backends/redis</module>
    <module>backends/postgresql</module>
    <module>backends/mysql</module>
    <module>backends/etcd</module>
    <module>backends/zookeeper</module>
    <module>backends/kubernetes</module>
    <module>backends/mongodb</module>
    <module>backends/hazelcast</module>
    <module>backends/dynamodb</module>
    <module>backends/quorum</module>
    <module>backends/azure-blob</module>
    <module>backends/sqlserver</module>
    <module>jdbc</module>
    <module>recipes</module>
    <module>operate</module>
    <module>shedlock</module>
    <module>micrometer</module>
    <module>kotlin</module>
    <module>spring-boot</module>
    <module>spring-integration</module>
  </modules>

  <profiles>
    <!-- -Dpublished leaves out the summary, which is the only module of integration-tests in the default build -->
    <profile>
      <id>summary</id>
      <activation>
        <property>
          <name>!published</name>
        </property>
      </activation>
      <modules>
        <module>integration-tests/summary</module>
      </modules>
    </profile>

    <!-- -Dpublished=only leaves out rlock, which is built from the sources and never installed -->
    <profile>
      <id>command</id>
      <activation>
        <property>
          <name>published</name>
          <value>!only</value>
        </property>
      </activation>
      <modules>
        <module>command</module>
      </modules>
    </profile>
  </profiles>
</project>

<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 https://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>
  <parent>
    <groupId>io.reactivelock</groupId>
    <artifactId>fencing-guard-parent</artifactId>
    <version>0.1.0-SNAPSHOT</version>
  </parent>
  <artifactId>fencing-guard-protocol</artifactId>
  <name>Fencing guard: protocol</name>
  <description>The internal protocol of the guards for PostgreSQL, MySQL and MariaDB, without a driver</description>

  <properties>
    <module.name>io.reactivelock.fencing.internal</module.name>
    <empty-javadoc.phase>package</empty-javadoc.phase>
  </properties>

  <dependencies>
    <dependency>
      <groupId>io.reactivelock</groupId>
      <artifactId>fencing-guard-postgresql</artifactId>
      <version>${project.version}</version>
    </dependency>
    <dependency>
      <groupId>io.reactivelock</groupId>
      <artifactId>fencing-guard-mysql-sql</artifactId>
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

  <profiles>
    <profile>
      <id>pit-guard-postgresql</id>
      <properties>
        <pit.report>guard-postgresql</pit.report>
        <!-- The other classes need a server, so the modules of the drivers test them. -->
        <targetClasses>*.FenceSql,*.FencedStatement*,*.Lexemes,*.PostgresErrors,*.WriteStatement*,*.OperationLimits,*.FenceLimits,*.FenceErrors</targetClasses>
        <targetTests>io.reactivelock.fencing.internal.*</targetTests>
      </properties>
      <build>
        <plugins>
          <plugin>
            <groupId>org.pitest</groupId>
            <artifactId>pitest-maven</artifactId>
            <configuration>
              <mutationThreshold>89</mutationThreshold>
            </configuration>
          </plugin>
        </plugins>
      </build>
    </profile>
  </profiles>
</project>

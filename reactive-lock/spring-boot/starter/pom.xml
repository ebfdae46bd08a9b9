<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 https://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>
  <parent>
    <groupId>io.reactivelock</groupId>
    <artifactId>reactive-lock-spring-boot</artifactId>
    <version>0.1.0-SNAPSHOT</version>
  </parent>
  <artifactId>reactive-lock-spring-boot-starter</artifactId>
  <name>Reactive Lock: Spring Boot starter</name>
  <description>Spring Boot starter for locks in Redis and fenced writes in PostgreSQL</description>

  <properties>
    <module.name>io.reactivelock.spring.starter</module.name>
    <empty-javadoc.phase>package</empty-javadoc.phase>
  </properties>

  <!--
    The lock backend and the guard. The application chooses its own web stack and repositories.
    Spring Data Redis is left out on purpose: Boot would move the application's caches to Redis.
    Adding reactive-lock-postgresql moves the locks to PostgreSQL, and adding reactive-lock-mysql to MySQL or MariaDB.
    fencing-guard-mysql is left out on purpose: adding it turns on the guard for MySQL and MariaDB.
  -->
  <dependencies>
    <dependency>
      <groupId>io.reactivelock</groupId>
      <artifactId>reactive-lock-spring-boot-autoconfigure</artifactId>
      <version>${project.version}</version>
    </dependency>
    <dependency>
      <groupId>io.reactivelock</groupId>
      <artifactId>reactive-lock-redis</artifactId>
      <version>${project.version}</version>
    </dependency>
    <dependency>
      <groupId>io.reactivelock</groupId>
      <artifactId>fencing-guard</artifactId>
      <version>${project.version}</version>
    </dependency>
    <dependency>
      <groupId>io.reactivelock</groupId>
      <artifactId>fencing-guard-idempotency</artifactId>
      <version>${project.version}</version>
    </dependency>
    <dependency>
      <groupId>io.reactivelock</groupId>
      <artifactId>reactive-lock-recipes</artifactId>
      <version>${project.version}</version>
    </dependency>
    <dependency>
      <groupId>io.reactivelock</groupId>
      <artifactId>reactive-lock-operate</artifactId>
      <version>${project.version}</version>
    </dependency>
    <!-- inactive without a registry; included so that metrics need no extra dependency -->
    <dependency>
      <groupId>io.reactivelock</groupId>
      <artifactId>reactive-lock-micrometer</artifactId>
      <version>${project.version}</version>
    </dependency>

    <dependency>
      <groupId>io.reactivelock</groupId>
      <artifactId>reactive-lock-test-servers</artifactId>
      <version>${project.version}</version>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>org.springframework.boot</groupId>
      <artifactId>spring-boot-starter-test</artifactId>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>org.springframework.boot</groupId>
      <artifactId>spring-boot-cache</artifactId>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>org.springframework.boot</groupId>
      <artifactId>spring-boot-docker-compose</artifactId>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>org.springframework.boot</groupId>
      <artifactId>spring-boot-testcontainers</artifactId>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>com.github.ben-manes.caffeine</groupId>
      <artifactId>caffeine</artifactId>
      <scope>test</scope>
    </dependency>
  </dependencies>

  <profiles>
    <!-- the starter has no code, but Maven Central requires a sources jar -->
    <profile>
      <id>release</id>
      <build>
        <plugins>
          <plugin>
            <groupId>org.apache.maven.plugins</groupId>
            <artifactId>maven-source-plugin</artifactId>
            <configuration>
              <forceCreation>true</forceCreation>
            </configuration>
          </plugin>
        </plugins>
      </build>
    </profile>
  </profiles>
</project>

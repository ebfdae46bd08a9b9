<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 https://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>
  <parent>
    <groupId>io.reactivelock</groupId>
    <artifactId>vertx-adapter-parent</artifactId>
    <version>0.1.0-SNAPSHOT</version>
  </parent>
  <artifactId>fencing-guard-mutiny</artifactId>
  <name>Fencing guard for Mutiny</name>
  <description>The fencing guard on the Mutiny SQL client, Hibernate Reactive and Panache</description>

  <properties>
    <module.name>io.reactivelock.fencing.mutiny</module.name>
    <vertx.version>${quarkus-lts.vertx.version}</vertx.version>
    <netty.version>${quarkus-lts.netty.version}</netty.version>
    <mutiny.version>${quarkus-lts.mutiny.version}</mutiny.version>
  </properties>

  <dependencies>
    <dependency>
      <groupId>io.reactivelock</groupId>
      <artifactId>reactive-lock-mutiny</artifactId>
      <version>${project.version}</version>
    </dependency>
    <!-- the driver, without its Vert.x 5: the application brings the client of its own pool -->
    <dependency>
      <groupId>io.reactivelock</groupId>
      <artifactId>vertx-adapter-pg-guard</artifactId>
      <version>${project.version}</version>
      <exclusions>
        <exclusion>
          <groupId>io.vertx</groupId>
          <artifactId>*</artifactId>
        </exclusion>
        <exclusion>
          <groupId>com.ongres.scram</groupId>
          <artifactId>*</artifactId>
        </exclusion>
      </exclusions>
    </dependency>
    <dependency>
      <groupId>io.smallrye.reactive</groupId>
      <artifactId>smallrye-mutiny-vertx-sql-client</artifactId>
      <version>${quarkus-lts.mutiny-vertx.version}</version>
      <optional>true</optional>
    </dependency>
    <dependency>
      <groupId>org.hibernate.reactive</groupId>
      <artifactId>hibernate-reactive-core</artifactId>
      <version>${quarkus-lts.hibernate-reactive.version}</version>
      <optional>true</optional>
    </dependency>
    <dependency>
      <groupId>io.vertx</groupId>
      <artifactId>vertx-pg-client</artifactId>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>io.vertx</groupId>
      <artifactId>vertx-mysql-client</artifactId>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>org.mariadb.jdbc</groupId>
      <artifactId>mariadb-java-client</artifactId>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>io.reactivelock</groupId>
      <artifactId>reactive-lock-testkit</artifactId>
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
      <groupId>org.slf4j</groupId>
      <artifactId>slf4j-nop</artifactId>
      <scope>test</scope>
    </dependency>
  </dependencies>

  <build>
    <plugins>
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-jar-plugin</artifactId>
        <executions>
          <execution>
            <!-- shares Hibernate's set-up with the generated tests -->
            <id>shared-pool</id>
            <goals>
              <goal>test-jar</goal>
            </goals>
            <configuration>
              <!-- builds an empty jar when tests are skipped, because another module depends on it -->
              <skip>false</skip>
            </configuration>
          </execution>
        </executions>
      </plugin>
    </plugins>
  </build>
</project>

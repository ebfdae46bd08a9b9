<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 https://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>
  <parent>
    <groupId>io.reactivelock</groupId>
    <artifactId>reactive-lock</artifactId>
    <version>0.1.0-SNAPSHOT</version>
    <relativePath>../../pom.xml</relativePath>
  </parent>
  <artifactId>reactive-lock-requires</artifactId>
  <packaging>pom</packaging>
  <name>Reactive Lock: modules for drivers</name>
  <description>Module descriptors that require what a driver needs but cannot declare</description>

  <modules>
    <module>lettuce</module>
    <module>r2dbc</module>
    <module>scram</module>
    <module>azure</module>
    <module>grpc</module>
    <module>zookeeper</module>
    <module>coroutines</module>
    <module>json</module>
    <module>jdk</module>
    <module>httpserver</module>
    <module>kubernetes</module>
  </modules>

  <properties>
    <module.name>io.reactivelock.requires.${library}</module.name>
    <empty-javadoc.phase>package</empty-javadoc.phase>
    <maven.javadoc.skip>true</maven.javadoc.skip>
    <spotless.check.skip>true</spotless.check.skip>
  </properties>

  <build>
    <sourceDirectory>${project.build.directory}/sources</sourceDirectory>
    <pluginManagement>
      <plugins>
        <!-- Two modules cannot share a package, so each gets its own copy of the template. -->
        <plugin>
          <groupId>org.apache.maven.plugins</groupId>
          <artifactId>maven-resources-plugin</artifactId>
          <executions>
            <execution>
              <id>sources</id>
              <phase>generate-sources</phase>
              <goals>
                <goal>copy-resources</goal>
              </goals>
              <configuration>
                <outputDirectory>${project.build.sourceDirectory}</outputDirectory>
                <resources>
                  <resource>
                    <directory>../template/module</directory>
                    <filtering>true</filtering>
                  </resource>
                  <resource>
                    <directory>../template/package</directory>
                    <targetPath>io/reactivelock/requires/${library}/internal</targetPath>
                    <filtering>true</filtering>
                  </resource>
                </resources>
              </configuration>
            </execution>
          </executions>
        </plugin>
      </plugins>
    </pluginManagement>
  </build>
</project>

<?xml version="1.0" encoding="UTF-8"?>
<!-- SPDX-License-Identifier: Apache-2.0 -->
<!-- A shop on Spring Boot, whose BOM chooses the Jedis below Polylock. Not part of Polylock's build: ./run.sh runs it. -->
<project xmlns="http://maven.apache.org/POM/4.0.0"
         xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>

  <groupId>com.example</groupId>
  <artifactId>shop</artifactId>
  <version>1</version>

  <properties>
    <boot>4.2.1</boot>
    <polylock>0.1.0-SNAPSHOT</polylock>
  </properties>

  <dependencyManagement>
    <dependencies>
      <dependency>
        <groupId>org.springframework.boot</groupId>
        <artifactId>spring-boot-dependencies</artifactId>
        <version>${boot}</version>
        <type>pom</type>
        <scope>import</scope>
      </dependency>
    </dependencies>
  </dependencyManagement>

  <dependencies>
    <dependency>
      <groupId>io.polylock</groupId>
      <artifactId>lock-spring-boot-starter</artifactId>
      <version>${polylock}</version>
    </dependency>
    <dependency>
      <groupId>io.polylock</groupId>
      <artifactId>lock-redis-simple</artifactId>
      <version>${polylock}</version>
    </dependency>
    <dependency>
      <!-- brings a real Redis to lock on -->
      <groupId>io.polylock</groupId>
      <artifactId>lock-servers</artifactId>
      <version>${polylock}</version>
    </dependency>
  </dependencies>
</project>

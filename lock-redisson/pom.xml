<?xml version="1.0" encoding="UTF-8"?>
<!-- SPDX-License-Identifier: Apache-2.0 -->
<project xmlns="http://maven.apache.org/POM/4.0.0"
         xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <!-- do_not_remove: published-with-gradle-metadata -->
  <modelVersion>4.0.0</modelVersion>

  <parent>
    <groupId>io.polylock</groupId>
    <artifactId>lock-parent</artifactId>
    <version>0.1.0-SNAPSHOT</version>
    <relativePath>../pom.xml</relativePath>
  </parent>

  <artifactId>lock-redisson</artifactId>
  <name>Polylock on Redisson</name>
  <description>Locks on Redis, through a Redisson client that the application has already.</description>

  <properties>
    <gradle.phase>process-resources</gradle.phase>
    <!-- Redisson would raise these libraries, so they are named here, and prefer its versions -->
    <gradle.netty>4.2.22.Final</gradle.netty>
    <gradle.dependencies>
      {"group": "${project.groupId}", "module": "lock-engine", "version": {"requires": "${project.version}"}},
      {"group": "io.polylock", "module": "lock-redis-support", "version": {"requires": "${project.version}"}},
      {"group": "org.redisson", "module": "redisson", "version": {"requires": "[4.7,)", "prefers": "${redisson.version}"}, "excludes": [
        {"group": "io.netty", "module": "*"},
        {"group": "io.projectreactor", "module": "*"},
        {"group": "io.reactivex.rxjava3", "module": "*"},
        {"group": "net.bytebuddy", "module": "*"},
        {"group": "org.slf4j", "module": "*"},
        {"group": "org.yaml", "module": "*"}]},
      {"group": "io.netty", "module": "netty-buffer", "version": {"requires": "[4.2,)", "prefers": "${gradle.netty}"}},
      {"group": "io.netty", "module": "netty-codec", "version": {"requires": "[4.2,)", "prefers": "${gradle.netty}"}},
      {"group": "io.netty", "module": "netty-common", "version": {"requires": "[4.2,)", "prefers": "${gradle.netty}"}},
      {"group": "io.netty", "module": "netty-handler", "version": {"requires": "[4.2,)", "prefers": "${gradle.netty}"}},
      {"group": "io.netty", "module": "netty-resolver", "version": {"requires": "[4.2,)", "prefers": "${gradle.netty}"}},
      {"group": "io.netty", "module": "netty-resolver-dns", "version": {"requires": "[4.2,)", "prefers": "${gradle.netty}"}},
      {"group": "io.netty", "module": "netty-transport", "version": {"requires": "[4.2,)", "prefers": "${gradle.netty}"}},
      {"group": "io.projectreactor", "module": "reactor-core", "version": {"requires": "[3.8,)", "prefers": "3.8.5"}},
      {"group": "io.reactivex.rxjava3", "module": "rxjava", "version": {"requires": "[3.1.12,)", "prefers": "3.1.12"}},
      {"group": "net.bytebuddy", "module": "byte-buddy", "version": {"requires": "[1.17,)", "prefers": "1.18.2"}},
      {"group": "org.slf4j", "module": "slf4j-api", "version": {"requires": "[2.0,)", "prefers": "${slf4j.version}"}},
      {"group": "org.yaml", "module": "snakeyaml", "version": {"requires": "[2.5,)", "prefers": "2.6"}}
    </gradle.dependencies>
  </properties>

  <dependencies>
    <dependency>
      <groupId>io.polylock</groupId>
      <artifactId>lock-api</artifactId>
    </dependency>
    <dependency>
      <groupId>io.polylock</groupId>
      <artifactId>lock-engine</artifactId>
    </dependency>
    <dependency>
      <groupId>io.polylock</groupId>
      <artifactId>lock-redis-support</artifactId>
    </dependency>
    <dependency>
      <groupId>org.redisson</groupId>
      <artifactId>redisson</artifactId>
    </dependency>
    <dependency>
      <groupId>org.jspecify</groupId>
      <artifactId>jspecify</artifactId>
      <scope>provided</scope>
    </dependency>
    <dependency>
      <groupId>com.google.errorprone</groupId>
      <artifactId>error_prone_annotations</artifactId>
      <scope>provided</scope>
    </dependency>
    <dependency>
      <groupId>io.polylock</groupId>
      <artifactId>lock-tck</artifactId>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>io.polylock</groupId>
      <artifactId>lock-servers</artifactId>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>org.junit.jupiter</groupId>
      <artifactId>junit-jupiter</artifactId>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>org.assertj</groupId>
      <artifactId>assertj-core</artifactId>
      <scope>test</scope>
    </dependency>
    <!-- sends plain commands, past Redisson's codecs -->
    <dependency>
      <groupId>redis.clients</groupId>
      <artifactId>jedis</artifactId>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>org.slf4j</groupId>
      <artifactId>slf4j-jdk14</artifactId>
      <scope>test</scope>
    </dependency>
  </dependencies>

  <build>
    <plugins>
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-javadoc-plugin</artifactId>
      </plugin>
    </plugins>
  </build>
</project>

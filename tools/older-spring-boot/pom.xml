<?xml version="1.0" encoding="UTF-8"?>
<!-- SPDX-License-Identifier: Apache-2.0 -->
<!--
  Runs the compiled unit tests of the starter and of lock-micrometer with the libraries that an older Spring Boot selects:
  mvn verify -Dboot=4.0 -pl tools/older-spring-boot -am
  It has no parent, because the parent's versions would override those of Spring Boot.
-->
<project xmlns="http://maven.apache.org/POM/4.0.0"
         xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>

  <groupId>io.polylock</groupId>
  <artifactId>older-spring-boot</artifactId>
  <version>0.1.0-SNAPSHOT</version>
  <packaging>pom</packaging>

  <properties>
    <!-- the tests that a line does not run -->
    <left-out/>
    <maven.deploy.skip>true</maven.deploy.skip>
    <root>${maven.multiModuleProjectDirectory}</root>
  </properties>

  <dependencyManagement>
    <dependencies>
      <!-- The first import wins. The tests are compiled against this JUnit. -->
      <dependency>
        <groupId>org.junit</groupId>
        <artifactId>junit-bom</artifactId>
        <version>6.1.3</version>
        <type>pom</type>
        <scope>import</scope>
      </dependency>
      <dependency>
        <groupId>io.polylock</groupId>
        <artifactId>lock-bom</artifactId>
        <version>${project.version}</version>
        <type>pom</type>
        <scope>import</scope>
      </dependency>
      <dependency>
        <groupId>org.springframework.boot</groupId>
        <artifactId>spring-boot-dependencies</artifactId>
        <version>${boot.version}</version>
        <type>pom</type>
        <scope>import</scope>
      </dependency>
    </dependencies>
  </dependencyManagement>

  <dependencies>
    <dependency><groupId>io.polylock</groupId><artifactId>lock-spring-boot-starter</artifactId></dependency>
    <dependency><groupId>io.polylock</groupId><artifactId>lock-jdbc</artifactId></dependency>
    <dependency><groupId>io.polylock</groupId><artifactId>lock-redis-simple</artifactId></dependency>
    <dependency><groupId>io.polylock</groupId><artifactId>lock-redisson</artifactId></dependency>
    <dependency><groupId>io.polylock</groupId><artifactId>lock-mongodb</artifactId></dependency>
    <dependency><groupId>io.polylock</groupId><artifactId>lock-micrometer</artifactId></dependency>
    <dependency><groupId>io.polylock</groupId><artifactId>lock-shedlock</artifactId></dependency>
    <dependency><groupId>io.polylock</groupId><artifactId>lock-servers</artifactId><version>${project.version}</version></dependency>
    <dependency><groupId>org.springframework.boot</groupId><artifactId>spring-boot-starter-jdbc</artifactId></dependency>
    <dependency><groupId>org.springframework.boot</groupId><artifactId>spring-boot-starter-data-redis</artifactId></dependency>
    <dependency><groupId>org.springframework.boot</groupId><artifactId>spring-boot-actuator-autoconfigure</artifactId></dependency>
    <dependency><groupId>org.springframework.boot</groupId><artifactId>spring-boot-data-mongodb</artifactId></dependency>
    <dependency><groupId>org.springframework.boot</groupId><artifactId>spring-boot-health</artifactId></dependency>
    <dependency><groupId>org.springframework.boot</groupId><artifactId>spring-boot-test</artifactId></dependency>
    <dependency><groupId>org.springframework</groupId><artifactId>spring-orm</artifactId></dependency>
    <dependency><groupId>org.springframework</groupId><artifactId>spring-r2dbc</artifactId></dependency>
    <dependency><groupId>org.springframework</groupId><artifactId>spring-test</artifactId></dependency>
    <dependency><groupId>org.springframework</groupId><artifactId>spring-webflux</artifactId></dependency>
    <dependency><groupId>org.springframework</groupId><artifactId>spring-webmvc</artifactId></dependency>
    <dependency><groupId>org.springframework.kafka</groupId><artifactId>spring-kafka</artifactId></dependency>
    <dependency><groupId>org.springframework.retry</groupId><artifactId>spring-retry</artifactId><version>2.0.13</version></dependency>
    <dependency><groupId>com.h2database</groupId><artifactId>h2</artifactId></dependency>
    <dependency><groupId>io.github.resilience4j</groupId><artifactId>resilience4j-spring6</artifactId><version>2.4.0</version></dependency>
    <dependency><groupId>io.micrometer</groupId><artifactId>context-propagation</artifactId></dependency>
    <dependency><groupId>io.micrometer</groupId><artifactId>micrometer-registry-prometheus</artifactId></dependency>
    <dependency><groupId>io.r2dbc</groupId><artifactId>r2dbc-h2</artifactId></dependency>
    <dependency><groupId>org.apache.tomcat.embed</groupId><artifactId>tomcat-embed-websocket</artifactId></dependency>
    <dependency><groupId>org.aspectj</groupId><artifactId>aspectjweaver</artifactId></dependency>
    <dependency><groupId>org.assertj</groupId><artifactId>assertj-core</artifactId><version>3.27.7</version></dependency>
    <dependency><groupId>org.hibernate.orm</groupId><artifactId>hibernate-core</artifactId></dependency>
    <dependency><groupId>org.jetbrains.kotlin</groupId><artifactId>kotlin-stdlib</artifactId></dependency>
    <dependency><groupId>org.jooq</groupId><artifactId>jooq</artifactId><version>3.21.10</version></dependency>
    <dependency><groupId>org.junit.jupiter</groupId><artifactId>junit-jupiter</artifactId></dependency>
    <dependency><groupId>org.mongodb</groupId><artifactId>mongodb-driver-reactivestreams</artifactId></dependency>
    <dependency><groupId>org.mybatis</groupId><artifactId>mybatis</artifactId><version>3.6.0</version></dependency>
    <dependency><groupId>org.mybatis</groupId><artifactId>mybatis-spring</artifactId><version>4.1.0</version></dependency>
  </dependencies>

  <build>
    <plugins>
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-surefire-plugin</artifactId>
        <version>3.7.0</version>
        <configuration>
          <failIfNoTests>true</failIfNoTests>
          <forkedProcessTimeoutInSeconds>1200</forkedProcessTimeoutInSeconds>
          <argLine>-XX:TieredStopAtLevel=1 -XX:+UseSerialGC "-Djava.util.logging.config.file=${root}/.mvn/test-logging.properties"</argLine>
          <excludes><exclude>**/*$*, ${left-out}</exclude></excludes>
          <systemPropertyVariables>
            <polylock.root>${root}</polylock.root>
            <spring-boot.version>${boot.version}</spring-boot.version>
          </systemPropertyVariables>
        </configuration>
        <executions>
          <execution>
            <id>micrometer</id>
            <goals><goal>test</goal></goals>
            <configuration>
              <testClassesDirectory>${root}/integrations/lock-micrometer/target/test-classes</testClassesDirectory>
            </configuration>
          </execution>
          <execution>
            <id>starter</id>
            <goals><goal>test</goal></goals>
            <configuration>
              <testClassesDirectory>${root}/integrations/lock-spring-boot-starter/target/test-classes</testClassesDirectory>
            </configuration>
          </execution>
        </executions>
      </plugin>
    </plugins>
  </build>

  <profiles>
    <profile>
      <id>boot-4.0</id>
      <activation><property><name>boot</name><value>4.0</value></property></activation>
      <properties>
        <boot.version>4.0.10</boot.version>
      </properties>
    </profile>
    <profile>
      <id>boot-4.1</id>
      <activation><property><name>boot</name><value>4.1</value></property></activation>
      <properties>
        <boot.version>4.1.3</boot.version>
        <!-- They run on 4.0 and on the newest line. -->
        <left-out>Mongo*, *CombinationsTest</left-out>
      </properties>
    </profile>
  </profiles>
</project>

// SPDX-License-Identifier: Apache-2.0
package io.polylock.checks.beans;

import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The libraries of an application on one line of Spring Boot.
 *
 * @param artifacts Maven coordinates, or the end of the name of a starter of Spring Boot
 * @param slices annotations of test slices
 * @param ownBeans beans that Polylock must add because of these libraries
 */
record Stack(String boot, String name, List<String> artifacts, List<String> slices, List<String> ownBeans) {

    private static final String BOOT = "org.springframework.boot";
    private static final String JDBC_STORE = "polylockJdbcStore";

    static List<Stack> onBoot3() {
        String slices = BOOT + ".test.autoconfigure.";
        return Stream.of(
                        of("jdbc", "data-jdbc", JDBC_STORE).withSlices("jdbc.JdbcTest", "data.jdbc.DataJdbcTest"),
                        of("jpa", "data-jpa", JDBC_STORE).withSlices("orm.jpa.DataJpaTest"),
                        of("r2dbc", "data-r2dbc", "polylockInnerAdvisor").withSlices("data.r2dbc.DataR2dbcTest"),
                        of("mongodb", "data-mongodb").withSlices("data.mongo.DataMongoTest"),
                        of("kafka", "org.springframework.kafka:spring-kafka"),
                        of("jooq", "jooq", JDBC_STORE).withSlices("jooq.JooqTest"),
                        of("mybatis", "org.mybatis.spring.boot:mybatis-spring-boot-starter:3.0.5", JDBC_STORE),
                        of("redis", "data-redis", "polylockRedisStore").withSlices("data.redis.DataRedisTest"),
                        of("redisson", "org.redisson:redisson-spring-boot-starter:3.52.0", "polylockRedissonStore"),
                        of("mvc", "web actuator", "polylockExceptionResolver", "polylockMetrics")
                                .withSlices("web.servlet.WebMvcTest"),
                        of("webflux", "webflux", "polylockWebExceptionHandler").withSlices("web.reactive.WebFluxTest"))
                .map(stack -> stack.on("3.5.16", slices))
                .toList();
    }

    static List<Stack> onBoot4() {
        return Stream.of(
                        of("jdbc", "data-jdbc-test", JDBC_STORE)
                                .withSlices(
                                        "jdbc.test.autoconfigure.JdbcTest",
                                        "data.jdbc.test.autoconfigure.DataJdbcTest"),
                        of("jpa", "data-jpa-test", JDBC_STORE).withSlices("data.jpa.test.autoconfigure.DataJpaTest"),
                        of("r2dbc", "data-r2dbc-test", "polylockInnerAdvisor")
                                .withSlices("data.r2dbc.test.autoconfigure.DataR2dbcTest"),
                        of("mongodb", "data-mongodb-test").withSlices("data.mongodb.test.autoconfigure.DataMongoTest"),
                        of("kafka", "kafka"),
                        // Later versions of jOOQ need Java 21.
                        of("jooq", "jooq-test org.jooq:jooq:3.19.28", JDBC_STORE)
                                .withSlices("jooq.test.autoconfigure.JooqTest"),
                        of("mybatis", "org.mybatis.spring.boot:mybatis-spring-boot-starter:4.0.0", JDBC_STORE),
                        of("redis", "data-redis-test", "polylockRedisStore")
                                .withSlices("data.redis.test.autoconfigure.DataRedisTest"),
                        of("redisson", "org.redisson:redisson-spring-boot-starter:4.7.0", "polylockRedissonStore"),
                        of("mvc", "webmvc-test actuator", "polylockExceptionResolver", "polylockMetrics")
                                .withSlices("webmvc.test.autoconfigure.WebMvcTest"),
                        of("webflux", "webflux-test", "polylockWebExceptionHandler")
                                .withSlices("webflux.test.autoconfigure.WebFluxTest"))
                .map(stack -> stack.on("4.2.1", BOOT + "."))
                .toList();
    }

    private static Stack of(String name, String artifacts, String... ownBeans) {
        return new Stack("", name, List.of(artifacts.split(" ")), List.of(), List.of(ownBeans));
    }

    private Stack withSlices(String... annotations) {
        return new Stack(boot, name, artifacts, List.of(annotations), ownBeans);
    }

    private Stack on(String version, String packageOfSlices) {
        List<String> annotations = slices.stream().map(packageOfSlices::concat).toList();
        return new Stack(version, name, artifacts, annotations, ownBeans);
    }

    String id() {
        return name + "-" + boot;
    }

    String pom() {
        String dependencies = Stream.concat(artifacts.stream(), Stream.of("test"))
                .map(artifact -> artifact.contains(":") ? artifact : BOOT + ":spring-boot-starter-" + artifact)
                .map(artifact -> "<dependency>" + coordinates(artifact) + "</dependency>")
                .collect(Collectors.joining());
        return "<project><modelVersion>4.0.0</modelVersion>" + coordinates("example:" + id() + ":1")
                + "<dependencyManagement><dependencies><dependency>"
                + coordinates(BOOT + ":spring-boot-dependencies:" + boot)
                + "<type>pom</type><scope>import</scope></dependency></dependencies></dependencyManagement>"
                + "<dependencies>" + dependencies + "</dependencies></project>";
    }

    private static String coordinates(String artifact) {
        String[] parts = artifact.split(":", -1);
        return "<groupId>" + parts[0] + "</groupId><artifactId>" + parts[1] + "</artifactId>"
                + (parts.length > 2 ? "<version>" + parts[2] + "</version>" : "");
    }
}

// SPDX-License-Identifier: Apache-2.0
package io.polylock.checks.beans;

import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The libraries of an application on Spring Boot.
 *
 * @param artifacts Maven coordinates, or the end of the name of a starter of Spring Boot
 * @param slices annotations of test slices
 * @param ownBeans beans that Polylock must add because of these libraries
 */
record Stack(String name, List<String> artifacts, List<String> slices, List<String> ownBeans) {

    private static final String BOOT = "org.springframework.boot";
    private static final String BOOT_VERSION = "4.2.1";
    private static final String JDBC_STORE = "polylockJdbcStore";

    static List<Stack> all() {
        return List.of(
                of("jdbc", "data-jdbc-test", JDBC_STORE)
                        .withSlices("jdbc.test.autoconfigure.JdbcTest", "data.jdbc.test.autoconfigure.DataJdbcTest"),
                of("jpa", "data-jpa-test", JDBC_STORE).withSlices("data.jpa.test.autoconfigure.DataJpaTest"),
                of("r2dbc", "data-r2dbc-test", "polylockInnerAdvisor")
                        .withSlices("data.r2dbc.test.autoconfigure.DataR2dbcTest"),
                of("mongodb", "data-mongodb-test").withSlices("data.mongodb.test.autoconfigure.DataMongoTest"),
                of("kafka", "kafka"),
                of("jooq", "jooq-test", JDBC_STORE).withSlices("jooq.test.autoconfigure.JooqTest"),
                of("mybatis", "org.mybatis.spring.boot:mybatis-spring-boot-starter:4.1.0", JDBC_STORE),
                of("redis", "data-redis-test", "polylockRedisStore")
                        .withSlices("data.redis.test.autoconfigure.DataRedisTest"),
                of("redisson", "org.redisson:redisson-spring-boot-starter:4.9.0", "polylockRedissonStore"),
                of("mvc", "webmvc-test actuator", "polylockExceptionResolver", "polylockMetrics")
                        .withSlices("webmvc.test.autoconfigure.WebMvcTest"),
                of("webflux", "webflux-test", "polylockWebExceptionHandler")
                        .withSlices("webflux.test.autoconfigure.WebFluxTest"));
    }

    private static Stack of(String name, String artifacts, String... ownBeans) {
        return new Stack(name, List.of(artifacts.split(" ")), List.of(), List.of(ownBeans));
    }

    private Stack withSlices(String... annotations) {
        return new Stack(
                name,
                artifacts,
                Stream.of(annotations)
                        .map(annotation -> BOOT + "." + annotation)
                        .toList(),
                ownBeans);
    }

    String pom() {
        String dependencies = Stream.concat(artifacts.stream(), Stream.of("test"))
                .map(artifact -> artifact.contains(":") ? artifact : BOOT + ":spring-boot-starter-" + artifact)
                .map(artifact -> "<dependency>" + coordinates(artifact) + "</dependency>")
                .collect(Collectors.joining());
        return "<project><modelVersion>4.0.0</modelVersion>" + coordinates("example:" + name + ":1")
                + "<dependencyManagement><dependencies><dependency>"
                + coordinates(BOOT + ":spring-boot-dependencies:" + BOOT_VERSION)
                + "<type>pom</type><scope>import</scope></dependency></dependencies></dependencyManagement>"
                + "<dependencies>" + dependencies + "</dependencies></project>";
    }

    private static String coordinates(String artifact) {
        String[] parts = artifact.split(":", -1);
        return "<groupId>" + parts[0] + "</groupId><artifactId>" + parts[1] + "</artifactId>"
                + (parts.length > 2 ? "<version>" + parts[2] + "</version>" : "");
    }
}

// SPDX-License-Identifier: Apache-2.0
package io.polylock.checks;

import static org.assertj.core.api.Assertions.assertThat;

import io.polylock.servers.ChildJvm;
import io.polylock.servers.MongoServer;
import io.polylock.servers.MySqlServer;
import io.polylock.servers.PostgresServer;
import io.polylock.servers.RedisCluster;
import io.polylock.servers.RedisQuorum;
import io.polylock.servers.RedisSentinels;
import io.polylock.servers.RedisServer;
import io.polylock.servers.RedisServerOptions;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/**
 * An application server can unload an application whose managers are closed. Each test has a new JVM, because only the code that
 * starts a shared thread of the JDK leaves its class loader there.
 */
@Timeout(180)
@Tag("tools")
class UndeploymentIT {

    @Test
    void afterLocksInMemoryRedisPostgresqlAndAQuorum() throws Exception {
        try (RedisServer redis = RedisServer.start();
                RedisQuorum quorum = RedisQuorum.start(3);
                PostgresServer postgres = PostgresServer.start()) {
            assertNothingStays(
                    DeployedLocks.class,
                    "memory:deployed",
                    redis.url(),
                    postgres.url() + "&polylock.createTable=true",
                    quorum.url() + "?tokens=unfenced&nodeDeadline=1000&maxSkew=0&maxTtl="
                            + DeployedLocks.TTL.toMillis());
        }
    }

    @Test
    void afterLocksThroughRedisson() throws Exception {
        try (RedisServer redis = RedisServer.start()) {
            assertNothingStays(DeployedLocks.class, redis.url().replace("redis:", "redisson:"));
        }
    }

    @Test
    void afterLocksOnSentinelAndCluster() throws Exception {
        try (RedisSentinels sentinels = RedisSentinels.start(RedisServerOptions.DEFAULTS);
                RedisCluster cluster = RedisCluster.start(RedisServerOptions.DEFAULTS)) {
            assertNothingStays(DeployedLocks.class, sentinels.url(), cluster.url());
        }
    }

    @Test
    @Tag("mysql")
    void afterLocksOnMySql() throws Exception {
        try (MySqlServer mysql = MySqlServer.start()) {
            assertNothingStays(DeployedLocks.class, mysql.url() + "&polylock.createTable=true");
        }
    }

    @Test
    @Tag("mongodb")
    void afterLocksOnMongoDb() throws Exception {
        try (MongoServer mongo = MongoServer.start()) {
            assertNothingStays(DeployedLocks.class, mongo.url());
        }
    }

    @Test
    void afterLockedMethodsOfSpring() throws Exception {
        assertNothingStays(DeployedShop.class, "memory:deployed");
    }

    private static void assertNothingStays(Class<?> application, String... urls) throws Exception {
        List<String> options = List.of(
                "-XX:TieredStopAtLevel=1",
                "-XX:+UseSerialGC",
                // Caches of the JDK refer to classes softly, which does not keep them when memory is needed.
                "-XX:SoftRefLRUPolicyMSPerMB=0",
                // Netty would register a listener with Flight Recorder, which keeps the class loader.
                "-Dio.netty.jfr.enabled=false");
        List<String> arguments =
                Stream.concat(Stream.of(application.getName()), Stream.of(urls)).toList();
        try (ChildJvm server = ChildJvm.start(
                options, ApplicationServer.class, arguments, process -> process.redirectErrorStream(true))) {
            List<String> output =
                    server.process().inputReader(StandardCharsets.UTF_8).lines().toList();

            assertThat(output).contains("class loader collected: true", "threads left: []");
        }
    }
}

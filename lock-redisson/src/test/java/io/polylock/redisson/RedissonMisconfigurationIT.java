// SPDX-License-Identifier: Apache-2.0
package io.polylock.redisson;

import static io.polylock.servers.testing.HastyRequests.fresh;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import io.polylock.LockBackendException;
import io.polylock.LockBackendException.Outcome;
import io.polylock.servers.RedisCluster;
import io.polylock.servers.RedisServer;
import io.polylock.servers.RedisServerOptions;
import io.polylock.servers.RedisUser;
import io.polylock.servers.TestCertificates;
import io.polylock.spi.LockBackend;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.redisson.Redisson;
import org.redisson.api.RedissonClient;
import org.redisson.config.Config;

/** Messages for servers that do not match the URL, or do not permit the commands of a lock. */
@Timeout(120)
@Tag("gate")
class RedissonMisconfigurationIT {

    /** Longer than a connection attempt, so that the attempt fails before the request. */
    private static final Duration LONG = Duration.ofSeconds(60);

    /** The first connection of a JVM takes long on a busy machine. */
    private static final String CONNECT_TIMEOUT = "?connectTimeout=20000";

    private static LockBackendException failure(String url, String name) {
        try (LockBackend backend = new RedissonFixture().open(url.contains("?") ? url : url + CONNECT_TIMEOUT)) {
            return catchThrowableOfType(
                    LockBackendException.class,
                    () -> backend.tryAcquire(fresh(name).withAnswerWithin(LONG)));
        }
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "-time      | +time",
                "-hset      | +hset",
                "-evalsha   | +evalsha",
                "-ping      | +ping",
                "resetkeys  | the key of the lock, and ~polylock*"
            })
    void theMessageNamesTheMissingPermission(String rule, String missing) {
        RedisUser user = new RedisUser("locks", Optional.of("pw"), List.of("~*", "&*", "+@all", rule));
        try (RedisServer server = RedisServer.start(RedisServerOptions.DEFAULTS.withUser(user))) {
            assertThat(failure(server.url(), "forbidden"))
                    .hasMessageContaining("does not give this user a permission that locks need: " + missing)
                    .satisfies(failure -> assertThat(failure.outcome()).isEqualTo(Outcome.REFUSED));
        }
    }

    /** The password may have been corrected in the meantime. */
    @Test
    void aRefusedAttemptDoesNotDecideTheOutcomeOfTheNextOne() {
        RedisServerOptions options = RedisServerOptions.DEFAULTS.withPassword("right");
        try (RedisServer server = RedisServer.start(options);
                LockBackend backend = new RedissonFixture().open(server.url().replace("right", "wrong"))) {
            assertOutcome(backend, LONG, Outcome.REFUSED);
            server.pause();
            assertOutcome(backend, Duration.ofMillis(200), Outcome.NOT_APPLIED);
        }
    }

    private static void assertOutcome(LockBackend backend, Duration answerWithin, Outcome outcome) {
        assertThatExceptionOfType(LockBackendException.class)
                .isThrownBy(() -> backend.tryAcquire(fresh("retried").withAnswerWithin(answerWithin)))
                .withMessageContaining("WRONGPASS")
                .satisfies(failure -> assertThat(failure.outcome()).isEqualTo(outcome));
    }

    @Test
    void theMessageSuggestsTlsIfTheServerClosesTheConnection() {
        try (RedisServer server = RedisServer.start(RedisServerOptions.DEFAULTS.withTls(TestCertificates.create()))) {
            String withoutTls = server.url().replace("rediss:", "redis:").replaceFirst("\\?.*", "");

            assertThat(failure(withoutTls, "plain"))
                    .hasMessageContaining("if it speaks TLS, the URL must begin with redissons://");
        }
    }

    @Test
    void theMessageSuggestsNoTlsIfTheHandshakeIsNotAnswered() {
        try (RedisServer server = RedisServer.start()) {
            assertThat(failure(server.url().replace("redis:", "rediss:") + "?connectTimeout=20000", "encrypted"))
                    .hasMessageContaining("it does not answer a TLS handshake")
                    .hasMessageContaining("the URL must begin with redisson://");
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"redis://:s3cr/x@127.0.0.1:1", "redis://:%s3cr@127.0.0.1:1"})
    void aMessageDoesNotQuoteAnInvalidAddress(String address) {
        Config config = new Config().setLazyInitialization(true);
        config.useClusterServers().addNodeAddress(address);
        RedissonClient client = Redisson.create(config);
        try (RedissonLockBackend backend = RedissonLockBackend.of(client)) {
            assertThatExceptionOfType(LockBackendException.class)
                    .isThrownBy(() -> backend.tryAcquire(fresh("misread")))
                    .withMessageEndingWith("an address of its client is not redis://host:port")
                    .withNoCause();
        } finally {
            client.shutdown();
        }
    }

    @Test
    void theMessageRecognisesANodeOfACluster() {
        try (RedisCluster cluster = RedisCluster.start(RedisServerOptions.DEFAULTS)) {
            assertThat(failure(cluster.strangerTo("elsewhere").url(), "elsewhere"))
                    .hasMessageContaining("is a node of a cluster")
                    .hasMessageContaining("clusterServersConfig (redisson:file.yaml)")
                    .satisfies(failure -> assertThat(failure.outcome()).isEqualTo(Outcome.REFUSED));
        }
    }
}

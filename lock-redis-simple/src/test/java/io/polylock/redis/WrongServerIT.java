// SPDX-License-Identifier: Apache-2.0
package io.polylock.redis;

import static io.polylock.servers.testing.HastyRequests.fresh;
import static io.polylock.servers.testing.TestRequests.failure;
import static io.polylock.servers.testing.TestRequests.token;
import static org.assertj.core.api.Assertions.assertThat;

import io.polylock.LockBackendException;
import io.polylock.LockBackendException.Outcome;
import io.polylock.servers.RedisCluster;
import io.polylock.servers.RedisServer;
import io.polylock.servers.RedisServerOptions;
import io.polylock.servers.TestCertificates;
import io.polylock.spi.BackendUrl;
import io.polylock.spi.LockBackend;
import io.polylock.spi.QuorumMember;
import java.util.Optional;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** URLs that do not fit the server. The message of the first request names the URL to use. */
@Tag("gate")
class WrongServerIT {

    private static final String NAME = "orders/42";

    @ParameterizedTest
    @ValueSource(strings = {"redis://%s", "valkey://%s", "redis+cluster://%s", "redis+sentinel://%s/locks"})
    void reportsAPortThatExpectsTls(String form) {
        try (RedisServer server = RedisServer.start(RedisServerOptions.DEFAULTS.withTls(TestCertificates.create()));
                LockBackend backend = open(form.replace("%s", server.url().replaceAll("^rediss://|\\?.*$", "")))) {
            refused(backend, "expects TLS on this port: the URL must begin with rediss");
        }
    }

    @Test
    void suggestsAUrlWithoutTlsIfTheServerDoesNotAnswer() {
        try (RedisServer server = RedisServer.start();
                LockBackend backend = open(server.url().replace("redis:", "rediss:"))) {
            LockBackendException silent = failure(() -> backend.tryAcquire(fresh(NAME)));

            assertThat(silent.outcome()).isEqualTo(Outcome.NOT_APPLIED);
            assertThat(silent).hasMessageContaining("for a port without TLS the URL must begin with redis");
        }
        try (FakeServer server = FakeServer.replyingWith("-ERR what?\r\n");
                LockBackend backend = open(server.url("").replace("redis:", "rediss:"))) {
            refused(backend, "its port does not speak TLS; for a port without TLS the URL must begin with redis");
        }
    }

    @Test
    void refusesAnOldServerWithTheFirstRequest() {
        String facts = "redis_version:6.0.5\r\nredis_mode:standalone\r\n";
        String reply = "$" + facts.length() + "\r\n" + facts + "\r\n";
        try (FakeServer old =
                        FakeServer.replyingWith(reply, "-ERR unknown command `GETEX`, with args beginning with: \r\n");
                LockBackend backend = open(old.url(""))) {
            for (int i = 0; i < 2; i++) {
                refused(backend, "is Redis 6.0.5, which is too old: locks need Redis 6.2 or later");
            }
        }
    }

    @Test
    void namesTheRequiredVersionIfACommandIsMissing() {
        RedisServerOptions without = RedisServerOptions.DEFAULTS.withConfigLine("rename-command GETEX \"\"");
        try (RedisServer server = RedisServer.start(without);
                LockBackend backend = open(server.url())) {
            token(backend.tryAcquire(fresh(NAME)));
            refused(backend, "does not support a command that locks need: it must be Redis 6.2 or later");
        }
    }

    @Test
    @Tag("failover")
    void reportsThatAServerIsANodeOfACluster() {
        try (RedisCluster cluster = RedisCluster.start(RedisServerOptions.DEFAULTS);
                LockBackend backend = open(cluster.masters().get(0).url())) {
            int elsewhere = 0;
            for (int i = 0; i < 20; i++) {
                String name = "job " + i;
                try {
                    token(backend.tryAcquire(fresh(name)));
                } catch (LockBackendException e) {
                    elsewhere++;
                    isRefusal(e, "open the cluster by redis+cluster://host:port");
                }
                isRefusal(
                        failure(() -> backend.feature(QuorumMember.class)
                                .orElseThrow()
                                .join(fresh(name), Optional.empty())),
                        "is a node of a cluster");
            }
            assertThat(elsewhere).isPositive();
        }
    }

    private static void refused(LockBackend backend, String why) {
        isRefusal(failure(() -> backend.tryAcquire(fresh(NAME))), why);
    }

    private static void isRefusal(LockBackendException failure, String why) {
        assertThat(failure).hasMessageContaining(why);
        assertThat(failure.outcome()).isEqualTo(Outcome.REFUSED);
    }

    private static LockBackend open(String url) {
        return new RedisLockBackendFactory().open(BackendUrl.parse(url));
    }
}

// SPDX-License-Identifier: Apache-2.0
package io.polylock.redisbackends;

import static io.polylock.servers.testing.Eventually.until;
import static io.polylock.servers.testing.TestRequests.answered;
import static io.polylock.servers.testing.TestRequests.failure;
import static io.polylock.servers.testing.TestRequests.fresh;
import static io.polylock.servers.testing.TestRequests.token;
import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;

import io.polylock.LockBackendException;
import io.polylock.LockBackendException.Outcome;
import io.polylock.servers.LogCapture;
import io.polylock.servers.RedisServer;
import io.polylock.servers.RedisServerOptions;
import io.polylock.servers.ServerProxy;
import io.polylock.spi.AsyncRequests;
import io.polylock.spi.LockBackend;
import io.polylock.spi.LockRequest;
import io.polylock.spi.Ownership;
import io.polylock.tck.FaultProxy;
import io.polylock.tck.RequestReader;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.time.Duration;
import java.util.List;
import java.util.logging.Level;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;

/** With default options, a write counts when the replicas that keep up have it, or when the address still leads to its master. */
@Tag("gate")
@ParameterizedClass
@EnumSource
class InSyncReplicasIT {

    private static final Duration LIMIT = Duration.ofSeconds(30);
    private static final String NAME = "orders/42";

    private final RedisBackend kind;

    @AutoClose
    private final RedisServer master = RedisServer.start();

    @AutoClose
    private final RedisServer replica = startReplica();

    @AutoClose
    private final ServerProxy address = ServerProxy.to(master);

    InSyncReplicasIT(RedisBackend kind) {
        this.kind = kind;
    }

    @Test
    void aFormerMasterGrantsNothingAlthoughOneOfTwoReplicasStaysWithIt() {
        try (RedisServer _ = startReplica();
                LockBackend backend = kind.open(address.url())) {
            LockRequest held = warm(backend);
            promoteReplica();

            boolean isGranted = isAnswered(() -> token(backend.tryAcquire(fresh(NAME))));

            assertThat(replica.ask("EXISTS", kind.key(NAME))).containsExactly(isGranted ? "1" : "0");

            token(answered(() -> backend.tryAcquire(fresh("next"))));
            assertThat(replica.ask("EXISTS", kind.key("next"))).containsExactly("1");
            assertThat(backend.release(held)).isEqualTo(Ownership.HELD);
        }
    }

    @Test
    void aReleaseOnAFormerMasterIsUnknownAndItsRepetitionReachesTheNewOne() {
        try (LockBackend backend = kind.open(address.url())) {
            LockRequest held = warm(backend);
            promoteReplica();

            if (!isAnswered(() -> backend.release(held))) {
                assertThat(answered(() -> backend.release(held))).isEqualTo(Ownership.HELD);
            }

            assertThat(replica.ask("EXISTS", kind.key("held"))).containsExactly("0");
        }
    }

    @Test
    void theAddressIsFollowedAlsoIfItMovesOnlyAfterOneOfTwoReplicasHasLeft() {
        try (RedisServer _ = startReplica();
                LockBackend backend = kind.open(address.url())) {
            warm(backend);
            replica.ask("REPLICAOF", "NO", "ONE");
            token(backend.tryAcquire(fresh(NAME)));

            address.redirectTo(replica);

            until(LIMIT, () -> replica.ask("EXISTS", kind.key(NAME)).equals(List.of("1")));
        }
    }

    @Test
    void aLeaseThatNoReplicaHasFollowsTheAddressWithoutARequestOfItsHolder() {
        try (LockBackend backend = kind.open(address.url())) {
            warm(backend);
            replica.ask("REPLICAOF", "NO", "ONE");
            token(backend.tryAcquire(fresh(NAME)));

            address.redirectTo(replica);

            until(LIMIT, () -> replica.ask("EXISTS", kind.key(NAME)).equals(List.of("1")));
        }
    }

    @Test
    void aHangingReplicaCostsOneWaitAndConcurrentRequestsShareTheQuestion() {
        try (LockBackend backend = kind.open(address.url() + "?pool=4")) {
            warm(backend);
            replica.pause();
            AsyncRequests requests = backend.feature(AsyncRequests.class).orElseThrow();
            address.forgetRequests();

            IntStream.range(0, 100)
                    .mapToObj(i -> requests.tryAcquire(fresh(NAME + i)).toCompletableFuture())
                    .toList()
                    .forEach(answer -> token(answer.join()));
            assertThat(address.requests())
                    .contains("WAIT")
                    .filteredOn("INFO"::equals)
                    .hasSizeBetween(1, 20);

            address.forgetRequests();
            token(backend.tryAcquire(fresh(NAME)));
            assertThat(address.requests()).doesNotContain("WAIT");
        }
    }

    @Test
    void aRequestInAHurryDoesNotLowerTheNumberOfReplicas() {
        try (LockBackend backend = kind.open(address.url())) {
            warm(backend);
            replica.pause();
            assertThat(failure(() -> backend.tryAcquire(fresh(NAME).withAnswerWithin(Duration.ofMillis(400))))
                            .outcome())
                    .isNotEqualTo(Outcome.REFUSED);
            replica.resume();
            master.awaitAcknowledgingReplicas();
            address.forgetRequests();

            token(answered(() -> backend.tryAcquire(fresh("next"))));

            assertThat(address.requests()).contains("WAIT");
        }
    }

    @ParameterizedTest
    @CsvSource({"wait, does not permit WAIT", "info, does not say who it is"})
    void aUserWithoutACommandGetsLocksAndOneWarning(String command, String warning) {
        master.ask("ACL", "SETUSER", "locks", "on", ">x", "~*", "&*", "+@all", "-" + command, "-config");
        assertLocksWithOneWarning(master.url().replace("//", "//locks:x@"), warning);
    }

    /** So does twemproxy for each command that it does not know. */
    @ParameterizedTest
    @CsvSource({"WAIT, does not permit WAIT", "INFO, does not say who it is"})
    void aProxyThatClosesTheConnectionAtACommandGivesLocksAndOneWarning(String command, String warning)
            throws IOException {
        RequestReader closing = (in, copy) -> {
            byte[] bytes = new byte[65_536];
            int length = in.read(bytes);
            if (length < 0 || new String(bytes, 0, length, ISO_8859_1).contains("\r\n" + command + "\r\n")) {
                return RequestReader.Kind.END;
            }
            copy.write(bytes, 0, length);
            return RequestReader.Kind.WORK;
        };
        try (FaultProxy proxy = FaultProxy.on(
                new ServerSocket(), () -> new InetSocketAddress(master.host(), master.port()), () -> closing)) {
            assertLocksWithOneWarning("redis://127.0.0.1:" + proxy.port(), warning);
        }
    }

    private void assertLocksWithOneWarning(String url, String warning) {
        try (LogCapture log = LogCapture.of(Level.WARNING);
                LockBackend backend = kind.open(url)) {
            for (int i = 0; i < 3; i++) {
                assertThat(backend.release(warm(backend))).isEqualTo(Ownership.HELD);
            }
            assertThat(log.messages())
                    .filteredOn(message -> message.contains(warning))
                    .hasSize(1);
        }
    }

    private RedisServer startReplica() {
        RedisServer started = RedisServer.start(
                RedisServerOptions.DEFAULTS.withConfigLine("replicaof " + master.host() + " " + master.port()));
        until(LIMIT, () -> started.ask("INFO", "replication").getFirst().contains("master_link_status:up"));
        master.awaitAcknowledgingReplicas();
        return started;
    }

    /** Open connections stay with the former master, as after the change of a DNS record. */
    private void promoteReplica() {
        address.redirectTo(replica);
        replica.ask("REPLICAOF", "NO", "ONE");
    }

    private static LockRequest warm(LockBackend backend) {
        LockRequest held = fresh("held");
        token(backend.tryAcquire(held));
        assertThat(backend.renew(held)).isEqualTo(Ownership.HELD);
        return held;
    }

    /** Returns whether the request was answered, which it may be if the pool has opened a new connection for it. */
    private static boolean isAnswered(Runnable request) {
        try {
            request.run();
            return true;
        } catch (LockBackendException failure) {
            assertThat(failure.outcome()).isIn(Outcome.UNKNOWN, Outcome.NOT_APPLIED);
            return false;
        }
    }
}

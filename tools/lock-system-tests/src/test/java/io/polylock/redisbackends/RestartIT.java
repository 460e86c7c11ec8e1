// SPDX-License-Identifier: Apache-2.0
package io.polylock.redisbackends;

import static io.polylock.servers.testing.Eventually.until;
import static io.polylock.servers.testing.TestRequests.answered;
import static io.polylock.servers.testing.TestRequests.contended;
import static io.polylock.servers.testing.TestRequests.failure;
import static io.polylock.servers.testing.TestRequests.fresh;
import static io.polylock.servers.testing.TestRequests.token;
import static org.assertj.core.api.Assertions.assertThat;

import io.polylock.Lease;
import io.polylock.LockBackendException;
import io.polylock.LockBackendException.Outcome;
import io.polylock.LockManager;
import io.polylock.LockMode;
import io.polylock.servers.RedisServer;
import io.polylock.servers.RedisServerOptions;
import io.polylock.servers.ServerProxy;
import io.polylock.spi.Handover;
import io.polylock.spi.Holder;
import io.polylock.spi.Inspection;
import io.polylock.spi.LockBackend;
import io.polylock.spi.LockName;
import io.polylock.spi.LockRequest;
import io.polylock.spi.Ownership;
import java.time.Duration;
import java.util.List;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Holders write their leases back to a restarted server, and the other backends wait for that. */
@Tag("gate")
@ParameterizedClass
@EnumSource
class RestartIT {

    private static final Duration LIMIT = Duration.ofSeconds(30);
    private static final String NAME = "orders/42";

    private final RedisBackend kind;

    @AutoClose
    private final RedisServer server = RedisServer.start();

    RestartIT(RedisBackend kind) {
        this.kind = kind;
    }

    @Test
    void leasesReturnWithTheirTokensAndTimesWithoutARequestOfTheirHolders() {
        try (LockBackend holder = kind.open(server.url());
                LockBackend operator = kind.open(server.url())) {
            LockRequest fixed = fresh("fixed", Duration.ofMinutes(5));
            long token = token(holder.tryAcquire(fixed));
            List<LockRequest> readers =
                    List.of(fresh("read").withMode(LockMode.READ), fresh("read").withMode(LockMode.READ));
            long ofGroup = token(holder.tryAcquire(readers.getFirst()));
            token(holder.tryAcquire(readers.getLast()));
            LockRequest giver = fresh("passed");
            LockRequest heir = fresh("passed");
            token(holder.tryAcquire(giver));
            token(holder.feature(Handover.class).orElseThrow().handOver(giver.owner(), heir));
            LockRequest released = fresh("released");
            token(holder.tryAcquire(released));
            assertThat(holder.release(released)).isEqualTo(Ownership.HELD);

            restartEmpty();
            until(LIMIT, () -> Stream.of("fixed", "read", "passed").allMatch(this::exists));

            assertThat(holderOf(operator, "fixed").fencingToken()).hasValue(token);
            assertThat(holderOf(operator, "fixed").remaining().orElseThrow())
                    .isBetween(Duration.ofMinutes(4), Duration.ofMinutes(5));
            assertThat(holderOf(operator, "read").fencingToken()).hasValue(ofGroup);
            assertThat(Stream.of(fixed, heir, readers.getFirst(), readers.getLast())
                            .map(holder::release))
                    .containsOnly(Ownership.HELD);
            assertThat(exists("released")).isFalse();
            assertThat(token(answered(() -> operator.tryAcquire(fresh("fixed")))))
                    .isGreaterThan(token);
        }
    }

    /** A manager that locks each message for an hour would otherwise keep them all in its heap. */
    @Test
    void ofReleasedLeasesInALongMinimumHoldOnlyTheLatestThousandReturn() throws InterruptedException {
        try (LockManager locks = LockManager.of(kind.open(server.url()))) {
            Duration hour = Duration.ofHours(1);
            Lease held = locks.lock("held").withMinHold(hour).acquire(LIMIT);
            for (int i = 0; i < 1_100; i++) {
                locks.lock("messages/" + i).withMinHold(hour).acquire(LIMIT).close();
            }

            restartEmpty();
            until(LIMIT, () -> IntStream.range(100, 1_100).allMatch(i -> exists("messages/" + i)));
            until(LIMIT, () -> exists(held.lockName()));

            assertThat(IntStream.range(0, 100)).noneMatch(i -> exists("messages/" + i));
            held.close();
        }
    }

    @Test
    void anotherBackendWaitsForAHolderThatIsLate() {
        try (ServerProxy way = ServerProxy.to(server);
                LockBackend holder = kind.open(way.url());
                LockBackend rival = kind.open(server.url() + "?restoreWithin=600000")) {
            LockRequest held = fresh(NAME);
            token(holder.tryAcquire(held));
            contended(rival.tryAcquire(fresh(NAME)));
            way.faults().cut();
            restartEmpty();

            awaitPause(rival);
            assertThat(exists(NAME)).isFalse();
            way.faults().heal();
            assertThat(answered(() -> holder.renew(held))).isEqualTo(Ownership.HELD);
        }
    }

    /** The server takes a new id when its replica returns, which must not end the pause. */
    @Test
    void thePauseOutlastsTheReturnOfAReplica() {
        try (LockBackend rival = kind.open(server.url() + "?restoreWithin=600000")) {
            token(rival.tryAcquire(fresh("before")));
            restartEmpty();
            awaitPause(rival);
            try (RedisServer _ = startReplica()) {
                assertThat(rival.renew(fresh("any"))).isEqualTo(Ownership.ABSENT);
                awaitPause(rival);
            }
        }
    }

    @Test
    void aLeaseReplacesAnEarlierHolderFromASnapshot() {
        try (LockBackend holder = kind.open(server.url())) {
            List<LockRequest> earlier =
                    List.of(fresh("a"), fresh("b"), fresh("c").withMode(LockMode.READ));
            List<LockRequest> later = List.of(fresh("a"), fresh("b").withMode(LockMode.READ), fresh("c"));
            earlier.forEach(request -> token(holder.tryAcquire(request)));
            server.ask("SAVE");
            earlier.forEach(holder::release);
            later.forEach(request -> token(holder.tryAcquire(request)));
            server.kill();
            server.restart();

            assertThat(later)
                    .allSatisfy(request ->
                            assertThat(answered(() -> holder.renew(request))).isEqualTo(Ownership.HELD));
            assertThat(earlier)
                    .allSatisfy(request -> assertThat(holder.renew(request)).isEqualTo(Ownership.OTHER_OWNER));
        }
    }

    @ParameterizedTest
    @EnumSource
    void aLeaseReplacesNeitherALaterGrantNorTheLockOfAnotherProgram(LockMode mode) {
        try (ServerProxy way = ServerProxy.to(server);
                LockBackend holder = kind.open(way.url());
                LockBackend newcomer = kind.open(server.url())) {
            List<LockRequest> held = Stream.of("taken", "passed", "foreign")
                    .map(name -> fresh(name).withMode(mode))
                    .toList();
            held.forEach(request -> token(holder.tryAcquire(request)));
            way.faults().cut();
            restartEmpty();
            LockRequest taken = fresh("taken");
            LockRequest passed = fresh("passed");
            token(newcomer.tryAcquire(taken));
            token(newcomer.tryAcquire(passed));
            assertThat(newcomer.release(passed)).isEqualTo(Ownership.HELD);
            server.ask("SET", kind.key("foreign"), "theirs", "PX", "60000");
            way.faults().heal();

            assertThat(held.stream().map(request -> answered(() -> holder.renew(request))))
                    .containsExactly(Ownership.OTHER_OWNER, Ownership.ABSENT, Ownership.OTHER_OWNER);
            assertThat(newcomer.renew(taken)).isEqualTo(Ownership.HELD);
        }
    }

    @Test
    void aFlushAndAFirstReplicaCauseNoPauseAndAFlushIsFinal() {
        try (LockBackend backend = kind.open(server.url() + "?restoreWithin=600000")) {
            LockRequest flushed = fresh(NAME);
            token(backend.tryAcquire(flushed));
            server.ask("FLUSHALL");
            token(backend.tryAcquire(fresh("after the flush")));
            assertThat(backend.renew(flushed)).isEqualTo(Ownership.ABSENT);
            try (RedisServer _ = startReplica()) {
                token(backend.tryAcquire(fresh("with a replica")));
                assertThat(exists(NAME)).isFalse();
            }
        }
    }

    /** The connection of such a caller is new, and what it knows about the server is old. */
    @Test
    void aRareCallerNeedsOneRequestForALock() {
        try (ServerProxy way = ServerProxy.to(server);
                LockBackend backend = kind.open(way.url())) {
            LockRequest first = fresh(NAME);
            token(backend.tryAcquire(first));
            assertThat(backend.release(first)).isEqualTo(Ownership.HELD);
            server.ask("CONFIG", "SET", "timeout", "1");
            String connection = server.ask("CLIENT", "LIST")
                    .getFirst()
                    .lines()
                    .filter(line -> line.contains("cmd=eval"))
                    .findFirst()
                    .orElseThrow();
            String id = connection.substring("id=".length(), connection.indexOf(' '));
            until(LIMIT, () -> server.ask("CLIENT", "LIST", "ID", id).getFirst().isEmpty());
            server.ask("CONFIG", "SET", "timeout", "0");
            way.forgetRequests();

            token(backend.tryAcquire(fresh(NAME)));

            assertThat(way.requests())
                    .filteredOn(command -> !command.equals("PING"))
                    .startsWith("EVALSHA")
                    .doesNotContain("INFO", "WAIT");
        }
    }

    private void restartEmpty() {
        server.kill();
        server.restartEmpty();
    }

    private RedisServer startReplica() {
        RedisServer replica = RedisServer.start(
                RedisServerOptions.DEFAULTS.withConfigLine("replicaof " + server.host() + " " + server.port()));
        server.awaitAcknowledgingReplicas();
        return replica;
    }

    /** The first requests may find their connections broken. */
    private static void awaitPause(LockBackend backend) {
        until(LIMIT, () -> {
            LockBackendException refusal =
                    failure(() -> backend.tryAcquire(fresh(NAME).withAnswerWithin(Duration.ofSeconds(2))));
            return refusal.outcome() == Outcome.NOT_APPLIED
                    && String.valueOf(refusal.getMessage()).contains("has restarted or was replaced");
        });
    }

    private boolean exists(String name) {
        return server.ask("EXISTS", kind.key(name)).equals(List.of("1"));
    }

    private static Holder holderOf(LockBackend backend, String name) {
        return backend.feature(Inspection.class)
                .orElseThrow()
                .inspect(new LockName(name), LIMIT)
                .orElseThrow();
    }
}

// SPDX-License-Identifier: Apache-2.0
package io.polylock.redisson;

import static io.polylock.servers.testing.Eventually.until;
import static io.polylock.servers.testing.HastyRequests.fresh;
import static io.polylock.servers.testing.TestRequests.answered;
import static io.polylock.servers.testing.TestRequests.failure;
import static io.polylock.servers.testing.TestRequests.token;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;

import io.polylock.LockBackendException.Outcome;
import io.polylock.LockMode;
import io.polylock.servers.RedisServer;
import io.polylock.servers.RedisServerOptions;
import io.polylock.servers.testing.Readers;
import io.polylock.spi.Acquisition;
import io.polylock.spi.BatchRenewal;
import io.polylock.spi.Handover;
import io.polylock.spi.LockBackend;
import io.polylock.spi.LockRequest;
import io.polylock.spi.Ownership;
import io.polylock.spi.RenewResult;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.redisson.Redisson;
import org.redisson.api.RedissonClient;
import org.redisson.config.Config;
import redis.clients.jedis.Jedis;
import redis.clients.jedis.Protocol;
import redis.clients.jedis.exceptions.JedisBusyException;

/** Requests that wait for a replica are batches of Redisson, which handles their scripts and errors in another way. */
@Tag("gate")
@Timeout(60)
class ReplicaAcknowledgementIT {

    private static final Duration LIMIT = Duration.ofSeconds(20);

    private final RedisServer master = RedisServer.start(RedisServerOptions.DEFAULTS);
    private final RedisServer replica = RedisServer.start(
            RedisServerOptions.DEFAULTS.withConfigLine("replicaof " + master.host() + " " + master.port()));
    private final Jedis operator = new Jedis(master.host(), master.port());
    private final LockRequest held = fresh("held");
    private RedissonClient client;
    private LockBackend backend;

    @BeforeEach
    void connect() {
        master.awaitAcknowledgingReplicas();
        Config config = new Config().setNettyThreads(2);
        config.useMasterSlaveServers()
                .setMasterAddress(master.url())
                .addSlaveAddress(replica.url())
                .setMasterConnectionPoolSize(2)
                .setMasterConnectionMinimumIdleSize(1)
                .setSlaveConnectionMinimumIdleSize(1);
        client = Redisson.create(config);
        backend = RedissonLockBackend.of(client);
        token(answered(() -> backend.tryAcquire(held)));
        assertThat(backend.renew(held)).isEqualTo(Ownership.HELD);
    }

    @AfterEach
    void stop() {
        backend.close();
        client.shutdown();
        operator.close();
        replica.close();
        master.close();
    }

    @Test
    void flushedScriptsAreSentAgainAndStillNeedAReplica() {
        operator.scriptFlush();

        token(backend.tryAcquire(fresh("other")));
        assertThat(backend.renew(held)).isEqualTo(Ownership.HELD);
        token(backend.feature(Handover.class).orElseThrow().handOver(held.owner(), fresh("held")));

        operator.scriptFlush();
        replica.pause();
        assertThat(failure(() -> backend.tryAcquire(fresh("alone").withAnswerWithin(LIMIT))))
                .hasMessageContaining("no replica of");
    }

    @Test
    void oneWaitServesABatchAndNoGrantCountsWithoutIt() {
        Batches batches = new Batches(backend);
        operator.configResetStat();

        batches.together(master, "occupier", () -> batches.acquireAll("n", 10)).forEach(each -> token(each.join()));
        assertThat(operator.info("commandstats")).contains("cmdstat_wait:calls=2,");

        replica.pause();
        List<CompletableFuture<Acquisition>> alone =
                batches.together(master, "held", () -> batches.acquireAll("alone", 10));
        assertThat(backend.release(held)).isEqualTo(Ownership.HELD);
        assertThat(alone).map(Batches::failureOf).allSatisfy(failure -> {
            assertThat(failure).hasMessageContaining("no replica of");
            assertThat(failure.outcome()).isEqualTo(Outcome.UNKNOWN);
        });
    }

    @Test
    void aReplicaMustAcknowledgeTheGrantAndTheRenewalOfAReaderButNotItsRelease() {
        Readers readers = new Readers(backend);
        LockRequest reader = fresh("read").withAnswerWithin(LIMIT);
        token(readers.tryAcquire(reader));
        assertThat(readers.renew(reader)).isEqualTo(Ownership.HELD);

        replica.pause();

        assertThat(List.of(
                        failure(() -> readers.tryAcquire(fresh("read").withAnswerWithin(LIMIT))),
                        failure(() -> readers.renew(reader))))
                .allSatisfy(failure -> assertThat(failure).hasMessageContaining("no replica of"));
        readers.holdBackReaders(reader);
        assertThat(readers.release(reader)).isEqualTo(Ownership.HELD);
    }

    @Test
    void oneWaitServesABatchOfRenewalsAndNoneCountsWithoutIt() {
        BatchRenewal renewal = backend.feature(BatchRenewal.class).orElseThrow();
        LockRequest reader = fresh("read").withMode(LockMode.READ);
        token(backend.tryAcquire(reader));
        List<LockRequest> leases = List.of(held, reader);
        RenewResult renewed = new RenewResult.Answered(Ownership.HELD);
        operator.scriptFlush();
        assertThat(renewal.renewAll(leases)).containsExactly(renewed, renewed);

        operator.configResetStat();
        assertThat(renewal.renewAll(leases)).containsExactly(renewed, renewed);
        assertThat(operator.info("commandstats")).contains("cmdstat_wait:calls=1,");

        replica.pause();
        assertThat(renewal.renewAll(leases))
                .hasSize(2)
                .allSatisfy(result -> assertThat(result)
                        .isInstanceOfSatisfying(
                                RenewResult.Failed.class,
                                failed -> assertThat(failed.failure()).hasMessageContaining("no replica of")));
    }

    @Test
    void anErrorOfTheServerIsNoTimeout() {
        operator.configSet("min-replicas-to-write", "2");
        assertNotApplied("NOREPLICAS");

        operator.configSet("lua-time-limit", "1");
        try (Jedis busy = new Jedis(master.host(), master.port())) {
            busy.getConnection().sendCommand(Protocol.Command.EVAL, "for i = 1, 2e9 do end", "0");
            assertThat(busy.getConnection().getMany(0)).isEmpty(); // flushes the command
            until(LIMIT, () -> catchThrowable(operator::ping) instanceof JedisBusyException);
            assertNotApplied("BUSY");
            operator.scriptKill();
        }
    }

    private void assertNotApplied(String error) {
        assertThat(List.of(failure(() -> backend.tryAcquire(fresh("other"))), failure(() -> backend.renew(held))))
                .allSatisfy(failure -> {
                    assertThat(failure).hasMessageContaining(error);
                    assertThat(failure.outcome()).isEqualTo(Outcome.NOT_APPLIED);
                });
    }
}

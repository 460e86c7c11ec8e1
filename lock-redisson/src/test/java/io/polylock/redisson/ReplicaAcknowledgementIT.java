// SPDX-License-Identifier: Apache-2.0
package io.polylock.redisson;

import static io.polylock.redisson.Confirmation.assertUnconfirmed;
import static io.polylock.redisson.Confirmation.grantElsewhere;
import static io.polylock.redisson.Confirmation.introduce;
import static io.polylock.servers.testing.Eventually.until;
import static io.polylock.servers.testing.HastyRequests.fresh;
import static io.polylock.servers.testing.TestRequests.answered;
import static io.polylock.servers.testing.TestRequests.failure;
import static io.polylock.servers.testing.TestRequests.granted;
import static io.polylock.servers.testing.TestRequests.token;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;

import io.polylock.LockBackendException.Outcome;
import io.polylock.LockMode;
import io.polylock.servers.RedisServer;
import io.polylock.servers.RedisServerOptions;
import io.polylock.servers.ServerProxy;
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
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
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
    private final RedisServer successor = RedisServer.start();
    private final ServerProxy address = ServerProxy.to(master);
    private final Jedis operator = new Jedis(master.host(), master.port());
    private final LockRequest held = fresh("held");
    private RedissonClient client;
    private LockBackend backend;

    @BeforeEach
    void connect() {
        master.awaitAcknowledgingReplicas();
        Config config = new Config().setNettyThreads(2);
        config.useMasterSlaveServers()
                .setMasterAddress(address.url())
                .addSlaveAddress(replica.url())
                .setMasterConnectionPoolSize(2)
                .setMasterConnectionMinimumIdleSize(2)
                .setSlaveConnectionMinimumIdleSize(1);
        client = Redisson.create(config);
        backend = RedissonLockBackend.of(client);
        grantElsewhere(client, held);
        introduce(backend, "first");
        assertThat(backend.renew(held)).isEqualTo(Ownership.HELD);
    }

    @AfterEach
    void stop() {
        backend.close();
        client.shutdown();
        operator.close();
        address.close();
        successor.close();
        replica.close();
        master.close();
    }

    /** The open connections stay with the master. */
    private void replaceMaster() {
        replica.pause();
        address.redirectTo(successor);
    }

    @Test
    void flushedScriptsAreSentAgainAndStillNeedAReplica() {
        operator.scriptFlush();

        token(backend.tryAcquire(fresh("other")));
        assertThat(backend.renew(held)).isEqualTo(Ownership.HELD);
        token(backend.feature(Handover.class).orElseThrow().handOver(held.owner(), fresh("held")));

        operator.scriptFlush();
        replaceMaster();
        assertUnconfirmed(Outcome.UNKNOWN, () -> backend.tryAcquire(fresh("alone")));
    }

    /** Unlike a grant, a release cannot be repeated with a WAIT. */
    @Test
    void aReleaseWhoseScriptWasFlushedNeedsAReplica() {
        operator.scriptFlush();
        replaceMaster();

        assertUnconfirmed(Outcome.UNKNOWN, () -> backend.release(held));
    }

    @Test
    void aMasterWhoseReplicaHangsGoesOnIfANewConnectionLeadsToIt() {
        replica.pause();

        token(backend.tryAcquire(fresh("alone")));

        operator.configResetStat();
        assertThat(backend.renew(held)).isEqualTo(Ownership.HELD);
        assertThat(backend.release(held)).isEqualTo(Ownership.HELD);
        assertThat(operator.info("commandstats")).doesNotContain("cmdstat_wait");
    }

    /** The application shares the connections of its client. */
    @Test
    void anAddressThatAcceptsNoNewConnectionConfirmsNothingAndKeepsTheOpenOnes() {
        List<String> open = connections();
        successor.kill();

        replaceMaster();

        assertUnconfirmed(Outcome.UNKNOWN, () -> backend.renew(held));
        address.redirectTo(master);
        assertThat(answered(() -> backend.renew(held))).isEqualTo(Ownership.HELD);
        assertThat(connections()).containsAll(open);
    }

    private List<String> connections() {
        return operator.clientList().lines().map(line -> line.split(" ", 2)[0]).toList();
    }

    @Test
    void aClientOfASingleServerWaitsForItsReplicaToo() {
        try (LockBackend single = RedissonFixture.openPatiently(address.url())) {
            introduce(single, "first");

            replaceMaster();

            assertUnconfirmed(Outcome.UNKNOWN, () -> single.tryAcquire(fresh("alone")));
            granted(single, fresh("moved"));
            assertThat(successor.ask("EXISTS", "moved")).containsExactly("1");
        }
    }

    @Test
    void oneWaitServesABatchAndNoGrantCountsWithoutIt() {
        Batches batches = new Batches(backend);
        operator.configResetStat();

        batches.together(master, "occupier", () -> batches.acquireAll("n", 10)).forEach(each -> token(each.join()));
        assertThat(operator.info("commandstats")).contains("cmdstat_wait:calls=2,");
        batches.releaseAll();

        replaceMaster();
        List<CompletableFuture<Acquisition>> alone =
                batches.together(master, "held", () -> batches.acquireAll("alone", 10));
        assertThat(alone).map(Batches::failureOf).allSatisfy(failure -> assertUnconfirmed(Outcome.UNKNOWN, failure));
    }

    @ParameterizedTest
    @ValueSource(strings = {"grant", "renewal", "release"})
    void aReplicaMustAcknowledgeEachStepOfAReader(String step) {
        Readers readers = new Readers(backend);
        LockRequest reader = fresh("read").withMode(LockMode.READ);
        grantElsewhere(client, reader);

        replaceMaster();

        readers.holdBackReaders(fresh("other"));
        assertUnconfirmed(Outcome.UNKNOWN, () -> {
            var _ = switch (step) {
                case "grant" -> readers.tryAcquire(fresh("read"));
                case "renewal" -> readers.renew(reader);
                default -> readers.release(reader);
            };
        });
    }

    @Test
    void oneWaitServesABatchOfRenewalsAndNoneCountsWithoutIt() {
        BatchRenewal renewal = backend.feature(BatchRenewal.class).orElseThrow();
        LockRequest reader = fresh("read").withMode(LockMode.READ);
        grantElsewhere(client, reader);
        List<LockRequest> leases = List.of(held, reader);
        RenewResult renewed = new RenewResult.Answered(Ownership.HELD);
        operator.scriptFlush();
        assertThat(renewal.renewAll(leases)).containsExactly(renewed, renewed);

        operator.configResetStat();
        assertThat(renewal.renewAll(leases)).containsExactly(renewed, renewed);
        assertThat(operator.info("commandstats")).contains("cmdstat_wait:calls=1,");

        replaceMaster();
        assertThat(renewal.renewAll(leases))
                .hasSize(2)
                .allSatisfy(result -> assertThat(result)
                        .isInstanceOfSatisfying(
                                RenewResult.Failed.class,
                                failed -> assertUnconfirmed(Outcome.UNKNOWN, failed.failure())));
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

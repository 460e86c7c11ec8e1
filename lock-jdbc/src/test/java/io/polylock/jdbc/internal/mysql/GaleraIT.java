// SPDX-License-Identifier: Apache-2.0
package io.polylock.jdbc.internal.mysql;

import static io.polylock.servers.testing.TestRequests.answered;
import static io.polylock.servers.testing.TestRequests.failure;
import static io.polylock.servers.testing.TestRequests.fresh;
import static io.polylock.servers.testing.TestRequests.granted;
import static org.assertj.core.api.Assertions.assertThat;

import io.polylock.Lease;
import io.polylock.LockBackendException;
import io.polylock.LockManager;
import io.polylock.ReleaseOutcome;
import io.polylock.jdbc.Firewall;
import io.polylock.jdbc.ForgetfulCounter;
import io.polylock.jdbc.Outages;
import io.polylock.jdbc.Pool;
import io.polylock.jdbc.internal.driver.PlainSql;
import io.polylock.servers.GaleraCluster;
import io.polylock.servers.MySqlServer;
import io.polylock.spi.BackendUrl;
import io.polylock.spi.LockBackend;
import io.polylock.spi.LockRequest;
import io.polylock.spi.Ownership;
import java.io.IOException;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;

/** Faults that leave the cluster whole. The test of operations has the others. */
@Tag("mysql")
@Tag("galera")
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@Tag("failover")
class GaleraIT {

    private static final Duration USUAL_LIMIT = Duration.ofSeconds(2);
    private static final int GRANTS = 100;
    private static final int LATE_STARTS = 8;

    @AutoClose
    private final GaleraCluster cluster = GaleraCluster.start();

    private final MySqlServer first = cluster.nodes().get(0);

    GaleraIT() {
        Pool.OWN.open(first.url(), 1).close();
    }

    @Test
    void aNodeThatIsBehindStillFindsALeaseOfAnotherNode() {
        first.execute(
                "CREATE TABLE orders (id INT PRIMARY KEY, state INT); INSERT INTO orders SELECT seq, 0 FROM seq_1_to_20000");
        try (Pool.Client here = Pool.APPLICATION.open(first.url(), 1);
                Pool.Client there = Pool.APPLICATION.open(cluster.nodes().get(1).url(), 1)) {
            for (int i = 0; i < 5; i++) {
                LockRequest request = fresh("behind/" + i);
                first.execute("UPDATE orders SET state = state + 1");
                var _ = granted(here.backend(), request);

                assertThat(there.backend().release(request)).isEqualTo(Ownership.HELD);
            }
        }
    }

    @Test
    void managersOnDifferentNodesExcludeEachOther() throws Exception {
        AtomicInteger holders = new AtomicInteger();
        List<Long> tokens = Collections.synchronizedList(new ArrayList<>());
        List<Callable<Integer>> clients = cluster.nodes().stream()
                .<Callable<Integer>>map(node -> () -> mostHolders(node, holders, tokens))
                .toList();
        ExecutorService threads = Executors.newCachedThreadPool();
        try {
            for (Future<Integer> client : threads.invokeAll(clients)) {
                assertThat(client.get()).isOne();
            }
        } finally {
            threads.shutdown();
        }
        assertThat(tokens).hasSize(clients.size() * GRANTS).isSorted().doesNotHaveDuplicates();
    }

    @Test
    void theFenceLosesNoUpdateOfHoldersOnDifferentNodes() throws Exception {
        ForgetfulCounter.assertNoUpdateIsLost(
                cluster.nodes().stream().map(MySqlServer::url).toList());
    }

    private static int mostHolders(MySqlServer node, AtomicInteger holders, List<Long> tokens)
            throws InterruptedException {
        int most = 0;
        try (LockManager manager = LockManager.open(node.url() + "&polylock.pollInterval=5")) {
            for (int i = 0; i < GRANTS; i++) {
                try (Lease lease = manager.lock("contended").acquire(Outages.PATIENCE)) {
                    most = Math.max(most, holders.incrementAndGet());
                    tokens.add(lease.fencingToken().orElseThrow());
                    holders.decrementAndGet();
                }
            }
        }
        return most;
    }

    @Test
    void theBackendLeavesANodeThatIsPausedForABackup() throws SQLException {
        try (Pool.Client client = Pool.OWN.open(cluster.url(), 2);
                Connection backup = first.connectAsAdmin()) {
            LockRequest held = Outages.unused(USUAL_LIMIT);
            var _ = granted(client.backend(), held);

            PlainSql.execute(backup, "FLUSH TABLES WITH READ LOCK");

            assertThat(answered(() -> client.backend().renew(held))).isEqualTo(Ownership.HELD);
        }
    }

    @Test
    void theBackendLeavesASilentNodeAndDoesNotReturn() throws IOException, SQLException {
        try (Firewall firewall = new Firewall(first.url());
                Pool.Client client = Pool.OWN.open(
                        cluster.url().replace(Firewall.address(first.url()), Firewall.address(firewall.url())), 2)) {
            LockRequest held = Outages.unused(USUAL_LIMIT);
            var _ = granted(client.backend(), held);

            firewall.dropSilently();
            failure(() -> client.backend().renew(held));

            assertThat(answered(() -> client.backend().renew(held))).isEqualTo(Ownership.HELD);
            long commits = localCommits();
            cluster.nodes().get(1).terminateConnections();
            granted(client.backend(), Outages.unused(USUAL_LIMIT));
            assertThat(localCommits()).isEqualTo(commits);
        }
    }

    /** The first query of some backends is under way when the node notices that it is alone. The fault needs a cluster of its own. */
    @Test
    void backendsThatStartWhileTheirNodeIsCutOffLeaveIt() throws Exception {
        ScheduledExecutorService threads = Executors.newScheduledThreadPool(LATE_STARTS);
        try (GaleraCluster parted = GaleraCluster.start()) {
            Pool.OWN.open(parted.url(), 1).close();
            parted.cutOff(0);
            Callable<ReleaseOutcome> call = () -> {
                try (LockManager manager = LockManager.open(parted.url())) {
                    return manager.lock("late/" + UUID.randomUUID())
                            .acquire(Outages.PATIENCE)
                            .release();
                }
            };
            List<Future<ReleaseOutcome>> calls = IntStream.range(0, LATE_STARTS)
                    .<Future<ReleaseOutcome>>mapToObj(second -> threads.schedule(call, second, TimeUnit.SECONDS))
                    .toList();

            assertThat(calls).allSatisfy(each -> assertThat(each).succeedsWithin(Outages.PATIENCE.multipliedBy(2)));
        } finally {
            threads.shutdownNow();
        }
    }

    /** The clock of a session stands in for that of a server. */
    @Test
    void nodesWhoseClocksDifferAreRefused() {
        first.execute("SET GLOBAL init_connect = 'SET timestamp = UNIX_TIMESTAMP() + 10'");
        try (LockBackend backend = LockBackend.open(BackendUrl.parse(cluster.url()))) {
            LockBackendException failure = failure(() -> backend.tryAcquire(Outages.unused(Outages.PATIENCE)));

            assertThat(failure).hasMessageContaining("synchronise the clocks");
            assertThat(failure.outcome()).isEqualTo(LockBackendException.Outcome.REFUSED);
        } finally {
            first.execute("SET GLOBAL init_connect = ''");
        }
    }

    private long localCommits() throws SQLException {
        try (Connection admin = first.connectAsAdmin()) {
            return Long.parseLong(
                    Database.row(
                            admin,
                            "SELECT VARIABLE_VALUE FROM information_schema.GLOBAL_STATUS WHERE VARIABLE_NAME = 'wsrep_local_commits'"));
        }
    }
}

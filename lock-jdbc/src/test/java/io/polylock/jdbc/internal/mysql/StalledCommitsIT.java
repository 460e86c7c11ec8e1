// SPDX-License-Identifier: Apache-2.0
package io.polylock.jdbc.internal.mysql;

import static io.polylock.servers.testing.HastyRequests.fresh;
import static io.polylock.servers.testing.TestRequests.failure;
import static io.polylock.servers.testing.TestRequests.granted;
import static io.polylock.servers.testing.TestRequests.token;
import static org.assertj.core.api.Assertions.assertThat;

import io.polylock.LockBackendException;
import io.polylock.LockBackendException.Outcome;
import io.polylock.jdbc.Firewall;
import io.polylock.jdbc.Outages;
import io.polylock.jdbc.Pool;
import io.polylock.servers.MySqlServer;
import io.polylock.servers.testing.Eventually;
import io.polylock.spi.BatchRenewal;
import io.polylock.spi.Handover;
import io.polylock.spi.LockBackend;
import io.polylock.spi.LockRequest;
import io.polylock.spi.RenewResult;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;

/** A primary whose commits wait for a semi-synchronous replica that does not exist. */
@Tag("mysql")
class StalledCommitsIT {

    @RegisterExtension
    static final Database DATABASE = new Database("log-bin=log", "server-id=1");

    private static final int POOL = 3;

    /** The connections that are not reserved for renewals. */
    private static final int FOR_ACQUIRING = 2;

    @AfterEach
    void endStall() {
        set("enabled = OFF");
        Eventually.until(Database.PATIENCE, () -> DATABASE.runningStatements() == 0);
    }

    @ParameterizedTest
    @CsvSource({"OWN, AFTER_SYNC", "OWN, AFTER_COMMIT", "APPLICATION, AFTER_SYNC", "APPLICATION, AFTER_COMMIT"})
    void noRequestCountsAndNoCommitStopsWaiting(Pool pool, String waitPoint) {
        LockBackend backend =
                DATABASE.closeLater(pool.open(DATABASE.server().url(), 8)).backend();
        LockRequest held = fresh("held");
        token(backend.tryAcquire(held));
        LockRequest unconfirmed = Outages.unused(Duration.ofSeconds(1));
        stall(waitPoint);

        assertThat(failure(() -> backend.tryAcquire(unconfirmed)).outcome()).isEqualTo(Outcome.UNKNOWN);
        LockRequest again = unconfirmed.withAnswerWithin(Outages.SHORT);
        failure(() -> backend.tryAcquire(again));
        assertThat(backend.feature(BatchRenewal.class)
                        .orElseThrow()
                        .renewAll(List.of(held.withTtl(Duration.ofSeconds(1)).withAnswerWithin(Outages.SHORT))))
                .hasOnlyElementsOfType(RenewResult.Failed.class);
        failure(() -> backend.renew(held.withTtl(Duration.ofSeconds(1)).withAnswerWithin(Outages.SHORT)));
        failure(() -> backend.feature(Handover.class)
                .orElseThrow()
                .handOver(held.owner(), fresh("held").withAnswerWithin(Outages.SHORT)));

        assertThat(waitingGrants()).isPositive();
    }

    @Test
    void closingTheBackendLeavesItsCommitWaiting() {
        LockBackend backend = DATABASE.closeLater(
                        Pool.OWN.open(DATABASE.server().url(), POOL))
                .backend();
        stall("AFTER_SYNC");
        String kills = DATABASE.row("SHOW GLOBAL STATUS LIKE 'Com_kill'");
        CompletableFuture<LockBackendException> request = CompletableFuture.supplyAsync(
                () -> failure(() -> backend.tryAcquire(Outages.unused(Database.PATIENCE))));
        Eventually.until(Database.PATIENCE, () -> waitingGrants() == 1);

        backend.close();

        assertThat(request.join().outcome()).isEqualTo(Outcome.UNKNOWN);
        assertThat(DATABASE.row("SHOW GLOBAL STATUS LIKE 'Com_kill'")).isEqualTo(kills);
    }

    @ParameterizedTest
    @EnumSource(Pool.class)
    void abandonedCommitsCountAgainstThePoolUntilTheStallEnds(Pool pool) {
        LockBackend backend =
                DATABASE.closeLater(pool.open(DATABASE.server().url(), POOL)).backend();
        stall("AFTER_SYNC");

        fillPool(backend);

        assertThat(DATABASE.runningStatements()).isBetween((long) FOR_ACQUIRING, 2L * FOR_ACQUIRING);
        set("enabled = OFF");
        granted(backend, Outages.unused(Database.PATIENCE));
    }

    @Test
    void theBackendLeavesAStalledServerThatStillAnswersOrIsSilent() throws IOException {
        MySqlServer next = DATABASE.closeLater(MySqlServer.start());
        next.execute(MySqlTable.creation("polylock"));
        Firewall firewall = DATABASE.closeLater(new Firewall(DATABASE.server().url()));
        Firewall silent = DATABASE.closeLater(new Firewall(DATABASE.server().url()));
        List<LockBackend> backends = Stream.of(firewall, silent)
                .flatMap(each -> Stream.of(Pool.values())
                        .map(pool ->
                                DATABASE.closeLater(pool.open(each.url(), POOL)).backend()))
                .toList();
        stall("AFTER_SYNC");
        backends.stream()
                .map(backend -> CompletableFuture.runAsync(() -> fillPool(backend), task -> new Thread(task).start()))
                .toList()
                .forEach(CompletableFuture::join);

        firewall.leadTo(next.url());
        silent.leadTo(next.url());
        silent.dropSilently();

        backends.forEach(backend -> granted(backend, Outages.unused(Outages.SHORT)));
    }

    private static void fillPool(LockBackend backend) {
        Supplier<LockBackendException> request = () -> failure(() -> backend.tryAcquire(Outages.unused(Outages.SHORT)));
        Eventually.until(
                Duration.ofMinutes(1),
                () -> String.valueOf(request.get().getMessage()).contains("has not finished " + FOR_ACQUIRING));

        assertThat(Stream.generate(request).limit(POOL))
                .extracting(LockBackendException::outcome)
                .containsOnly(Outcome.NOT_APPLIED);
    }

    private static long waitingGrants() {
        return DATABASE.number(
                "SELECT COUNT(*) FROM information_schema.PROCESSLIST WHERE STATE LIKE '%semi-sync ACK%' AND USER = 'polylock' AND INFO LIKE '%INSERT%'");
    }

    private static void stall(String waitPoint) {
        set("timeout = 600000");
        set("wait_point = " + waitPoint);
        set("enabled = ON");
    }

    private static void set(String setting) {
        if (DATABASE.server().isMariaDb()) {
            DATABASE.execute("SET GLOBAL rpl_semi_sync_master_" + setting);
            return;
        }
        if (DATABASE.row("SHOW VARIABLES LIKE 'rpl_semi_sync_source_enabled'").isEmpty()) {
            DATABASE.execute("INSTALL PLUGIN rpl_semi_sync_source SONAME 'semisync_source.so'");
        }
        DATABASE.execute("SET GLOBAL rpl_semi_sync_source_" + setting);
    }
}

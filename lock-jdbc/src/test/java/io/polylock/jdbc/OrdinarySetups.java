// SPDX-License-Identifier: Apache-2.0
package io.polylock.jdbc;

import static io.polylock.servers.testing.TestRequests.failure;
import static org.assertj.core.api.Assertions.assertThat;

import com.zaxxer.hikari.HikariDataSource;
import io.polylock.Lease;
import io.polylock.LockBackendException;
import io.polylock.LockBackendException.Outcome;
import io.polylock.LockManager;
import io.polylock.ManagerOptions;
import io.polylock.ReleaseOutcome;
import io.polylock.servers.LogCapture;
import io.polylock.spi.LockBackend;
import io.polylock.spi.LockRequest;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.logging.Level;
import java.util.stream.Stream;
import javax.sql.DataSource;
import org.junit.jupiter.api.DynamicTest;
import org.springframework.jdbc.datasource.DelegatingDataSource;
import org.springframework.jdbc.datasource.DriverManagerDataSource;

/**
 * Data sources that serve an application. They must lock, wait and close without a warning, unless they hide several hosts from the
 * backend. Those must be refused until the application shares them.
 */
final class OrdinarySetups {

    private static final Duration PATIENCE = Duration.ofSeconds(30);
    private static final ManagerOptions PATIENT = ManagerOptions.DEFAULTS.withAnswerWithin(PATIENCE);

    private final String primary;

    OrdinarySetups(String primary) {
        this.primary = primary;
        LockManager.open(primary + "&polylock.createTable=true", PATIENT).close();
    }

    private interface Check {
        void on(DataSource source) throws Exception;
    }

    /** Each pool, a data source without a pool, a pool around that, and a wrapper around a pool. */
    Stream<DynamicTest> onEachDataSource(String form, String url) {
        Check uncopied = url.contains(",") ? this::assertWorksOnlyIfShared : this::assertWorks;
        Stream<DynamicTest> pools = Stream.of(PoolLibrary.values())
                .map(library -> DynamicTest.dynamicTest(library + ", " + form, () -> {
                    PoolLibrary.Opened opened = library.open(url, PoolLibrary.Commit.AUTO);
                    try (var _ = opened.pool()) {
                        Check check = library == PoolLibrary.HIKARI ? this::assertWorks : uncopied;
                        check.on(opened.source());
                    }
                }));
        DataSource plain = new DriverManagerDataSource(url);
        return Stream.concat(
                pools,
                Stream.of(
                        DynamicTest.dynamicTest("no pool, " + form, () -> uncopied.on(plain)),
                        onHikari("around a data source, " + form, pool -> pool.setDataSource(plain), uncopied),
                        onHikari(
                                "behind a wrapper, " + form,
                                pool -> pool.setJdbcUrl(url),
                                pool -> uncopied.on(new DelegatingDataSource(pool)))));
    }

    /** For a URL with which the driver chooses among several hosts. */
    DynamicTest refusedWithoutPool(String form, String url) {
        return DynamicTest.dynamicTest(
                "refused, " + form, () -> assertWorksOnlyIfShared(new DriverManagerDataSource(url)));
    }

    /** For a URL that the backend cannot open itself. */
    DynamicTest refusedOnHikari(String form, String url) {
        return onHikari("refused, " + form, pool -> pool.setJdbcUrl(url), this::assertWorksOnlyIfShared);
    }

    DynamicTest withoutPool(String form, String url) {
        return DynamicTest.dynamicTest("no pool, " + form, () -> assertWorks(new DriverManagerDataSource(url)));
    }

    DynamicTest onHikari(String form, Consumer<HikariDataSource> settings) {
        return onHikari(form, settings, this::assertWorks);
    }

    private static DynamicTest onHikari(String form, Consumer<HikariDataSource> settings, Check check) {
        return DynamicTest.dynamicTest("HikariCP, " + form, () -> {
            try (HikariDataSource pool = new HikariDataSource()) {
                pool.setMaximumPoolSize(PoolLibrary.SIZE);
                settings.accept(pool);
                check.on(pool);
            }
        });
    }

    Stream<DynamicTest> withOptions(String url, String... options) {
        return Stream.of(options).map(option -> onHikari(option, pool -> pool.setJdbcUrl(url + "&" + option)));
    }

    DynamicTest byUrl(String form, String url) {
        return DynamicTest.dynamicTest("URL, " + form, () -> assertWorks(() -> LockManager.open(url, PATIENT)));
    }

    private void assertWorksOnlyIfShared(DataSource source) throws Exception {
        source.getConnection().close();
        try (LockBackend backend = JdbcLockBackend.of(source)) {
            LockRequest request = Outages.unused(PATIENCE);
            for (LockBackendException refusal : List.of(
                    failure(() -> backend.tryAcquire(request)),
                    failure(() -> backend.renew(request)),
                    failure(() -> backend.release(request)))) {
                assertThat(refusal.outcome()).isEqualTo(Outcome.REFUSED);
                assertThat(refusal).hasMessageContainingAll("several hosts", "open the manager with the URL");
                assertThat(Stream.<Throwable>iterate(refusal, Objects::nonNull, Throwable::getCause))
                        .as("quotes a URL, which may contain a password")
                        .noneMatch(cause -> cause.toString().matches("(?s).*(jdbc:|user=|127\\.0).*"));
            }
        }
        assertWorks(() -> LockManager.of(JdbcLockBackend.of(source).withSharedPool(), PATIENT));
    }

    private void assertWorks(DataSource source) throws Exception {
        source.getConnection().close();
        assertWorks(() -> LockManager.of(JdbcLockBackend.of(source), PATIENT));
    }

    private void assertWorks(Supplier<LockManager> opening) throws InterruptedException {
        String name = UUID.randomUUID().toString();
        try (LockManager other = LockManager.open(primary, PATIENT)) {
            Lease ofOther = other.lock(name).acquire(PATIENCE);
            try (LogCapture log = LogCapture.of("io.polylock", Level.WARNING)) {
                try (LockManager locks = opening.get()) {
                    CompletableFuture<Lease> waiting = locks.lock(name).acquireAsync(PATIENCE);
                    assertThat(locks.holder(name)).isPresent();
                    ofOther.close();
                    Lease lease = waiting.join();
                    assertThat(other.lock(name).tryAcquire()).isEmpty();
                    assertThat(lease.release()).isEqualTo(ReleaseOutcome.RELEASED);
                }
                assertThat(log.messages()).isEmpty();
            }
        }
    }
}

// SPDX-License-Identifier: Apache-2.0
package io.polylock.jdbc;

import static org.assertj.core.api.Assertions.assertThat;

import com.zaxxer.hikari.HikariDataSource;
import io.polylock.Lease;
import io.polylock.LockManager;
import io.polylock.ManagerOptions;
import io.polylock.ReleaseOutcome;
import io.polylock.servers.LogCapture;
import java.time.Duration;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.logging.Level;
import java.util.stream.Stream;
import javax.sql.DataSource;
import org.junit.jupiter.api.DynamicTest;
import org.springframework.jdbc.datasource.DriverManagerDataSource;

/**
 * Data sources that serve an application, and must therefore lock, wait and close without a needless warning.
 */
final class OrdinarySetups {

    private static final Duration PATIENCE = Duration.ofSeconds(30);
    private static final ManagerOptions PATIENT = ManagerOptions.DEFAULTS.withAnswerWithin(PATIENCE);

    private final String primary;
    private final List<String> warnings;

    OrdinarySetups(String primary) {
        this(primary, List.of());
        LockManager.open(primary + "&polylock.createTable=true", PATIENT).close();
    }

    private OrdinarySetups(String primary, List<String> warnings) {
        this.primary = primary;
        this.warnings = warnings;
    }

    /** For data sources with a list of hosts that the backend uses as they are. */
    private OrdinarySetups warningOfHosts() {
        return new OrdinarySetups(primary, List.of("cannot see the other hosts"));
    }

    /** Each pool, a data source without a pool, and a pool around that. */
    Stream<DynamicTest> onEachDataSource(String form, String url) {
        OrdinarySetups uncopied = url.contains(",") ? warningOfHosts() : this;
        Stream<DynamicTest> pools = Stream.of(PoolLibrary.values())
                .map(library -> DynamicTest.dynamicTest(library + ", " + form, () -> {
                    PoolLibrary.Opened opened = library.open(url, PoolLibrary.Commit.AUTO);
                    AutoCloseable pool = opened.pool();
                    try (pool) {
                        (opened.source() instanceof HikariDataSource ? this : uncopied).assertWorks(opened.source());
                    }
                }));
        DataSource plain = new DriverManagerDataSource(url);
        return Stream.concat(
                pools,
                Stream.of(
                        DynamicTest.dynamicTest("no pool, " + form, () -> uncopied.assertWorks(plain)),
                        uncopied.onHikari("around a data source, " + form, pool -> pool.setDataSource(plain))));
    }

    DynamicTest onHikari(String form, Consumer<HikariDataSource> settings) {
        return DynamicTest.dynamicTest("HikariCP, " + form, () -> {
            try (HikariDataSource pool = new HikariDataSource()) {
                pool.setMaximumPoolSize(PoolLibrary.SIZE);
                settings.accept(pool);
                assertWorks(pool);
            }
        });
    }

    Stream<DynamicTest> withOptions(String url, String... options) {
        return Stream.of(options).map(option -> onHikari(option, pool -> pool.setJdbcUrl(url + "&" + option)));
    }

    DynamicTest byUrl(String form, String url) {
        return DynamicTest.dynamicTest("URL, " + form, () -> assertWorks(() -> LockManager.open(url, PATIENT)));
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
                assertThat(log.messages())
                        .zipSatisfy(
                                warnings, (message, part) -> assertThat(message).contains(part));
            }
        }
    }
}

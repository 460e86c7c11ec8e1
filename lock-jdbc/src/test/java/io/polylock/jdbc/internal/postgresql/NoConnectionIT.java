// SPDX-License-Identifier: Apache-2.0
package io.polylock.jdbc.internal.postgresql;

import static io.polylock.servers.testing.HastyRequests.fresh;
import static io.polylock.servers.testing.TestRequests.token;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.alibaba.druid.pool.DruidPooledConnection;
import com.zaxxer.hikari.HikariConfig;
import com.zaxxer.hikari.HikariDataSource;
import com.zaxxer.hikari.HikariPoolMXBean;
import com.zaxxer.hikari.util.Credentials;
import io.polylock.Lease;
import io.polylock.LockBackendException;
import io.polylock.LockBackendException.Outcome;
import io.polylock.LockManager;
import io.polylock.jdbc.JdbcLockBackend;
import io.polylock.jdbc.JdbcLockBackendFactory;
import io.polylock.jdbc.Outages;
import io.polylock.jdbc.internal.Product;
import io.polylock.jdbc.internal.pool.ConnectionSource;
import io.polylock.jdbc.internal.pool.DirectConnection;
import io.polylock.jdbc.internal.pool.PoolState;
import io.polylock.servers.PostgresServer;
import io.polylock.servers.testing.Eventually;
import io.polylock.servers.testing.HastyRequests;
import io.polylock.servers.testing.TestRequests;
import io.polylock.spi.BackendUrl;
import io.polylock.spi.Deadline;
import io.polylock.spi.LockBackend;
import io.polylock.spi.LockName;
import io.polylock.spi.ReleaseSignals;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import javax.sql.DataSource;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.assertj.core.util.Throwables;
import org.h2.jdbcx.JdbcDataSource;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.jdbc.datasource.DelegatingDataSource;
import org.springframework.jdbc.datasource.TransactionAwareDataSourceProxy;

/** The error of a request that got no connection says why. */
@Tag("gate")
class NoConnectionIT {

    private static final String UNREACHABLE = "jdbc:postgresql://127.0.0.1:1/shop?user=me";

    private static PostgresServer server;

    @BeforeAll
    static void start() {
        server = PostgresServer.start();
        open(server.url() + "&polylock.createTable=true").close();
    }

    @AfterAll
    static void stop() {
        server.close();
    }

    @Test
    void anUnreachableServerIsReported() {
        try (LockBackend backend = open(UNREACHABLE)) {
            assertFails(backend, Outcome.NOT_APPLIED, "no connection to PostgreSQL at 127.0.0.1:1/shop", "refused");
        }
    }

    @Test
    void anUnreachableServerIsReportedThroughAPoolOfTheApplication() {
        try (HikariDataSource pool = pool(UNREACHABLE);
                LockBackend backend = JdbcLockBackend.of(pool)) {
            assertFails(backend, Outcome.NOT_APPLIED, "no connection to PostgreSQL (HikariDataSource)", "refused");
        }
    }

    @Test
    void aWrongPasswordIsRefused() {
        String url = server.url().replace("user=polylock", "user=postgres") + "&password=guessed";
        try (LockBackend backend = open(url);
                HikariDataSource pool = pool(url);
                LockBackend foreign = JdbcLockBackend.of(pool)) {
            assertFails(backend, Outcome.REFUSED, "refused the user name or password", "authentication failed");
            assertFails(foreign, Outcome.REFUSED, "refused the user name or password", "authentication failed");
        }
    }

    /** Spring's proxy borrows at its first use, once for each thread that uses it until then. */
    @Test
    void aTimeoutBehindALazyProxyLeavesNoConnectionBorrowed() throws SQLException {
        try (HikariDataSource pool = pool(server.url())) {
            pool.setMaximumPoolSize(1);
            try (LockBackend backend = JdbcLockBackend.of(lazyWithoutDruid(pool))) {
                token(backend.tryAcquire(fresh("lazy")));
                try (Connection taken = pool.getConnection()) {
                    assertThat(taken.isClosed()).isFalse();
                    TestRequests.failure(() -> backend.tryAcquire(Outages.unused(Outages.SHORT)));
                }

                HikariPoolMXBean state = pool.getHikariPoolMXBean();
                Eventually.until(
                        Outages.PATIENCE,
                        () -> state.getThreadsAwaitingConnection() == 0 && state.getActiveConnections() == 0);
                token(backend.tryAcquire(Outages.unused(Outages.PATIENCE)));
            }
        }
    }

    @Test
    void aDiagnosisOfAPoolExpires() {
        try (HikariDataSource pool = pool(UNREACHABLE)) {
            ConnectionSource source = ConnectionSource.ofApplication(pool, Product.syntaxes(), any -> Optional.empty());
            PoolState state = source.pool();
            state.startDiagnosis(Deadline.in(Duration.ofMillis(500)), source.threads());
            Eventually.until(Duration.ofSeconds(20), () -> state.failure().isPresent());
            Eventually.until(Duration.ofSeconds(20), () -> state.failure().isEmpty());
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"postgresql", "postgres"})
    void aPasswordInTheUrlOfAPoolIsNotShown(String scheme) {
        try (HikariDataSource pool = new HikariDataSource()) {
            pool.setDriverClassName("org.postgresql.Driver");
            pool.setJdbcUrl("jdbc:" + scheme + "://alice:hush@127.0.0.1/shop");
            try (LockBackend backend = JdbcLockBackend.of(pool)) {
                ReleaseSignals signals = backend.feature(ReleaseSignals.class).orElseThrow();
                assertHidden(() -> backend.tryAcquire(fresh("orders/42")));
                assertHidden(() -> signals.watch(
                        new LockName("orders/42"), new NoOpSignalListener(), HastyRequests.ANSWER_WITHIN));
            }
        }
    }

    @Test
    void aPoolWithACredentialsProviderIsNotDiagnosedWithOtherCredentials() {
        try (HikariDataSource pool = new HikariDataSource()) {
            pool.setJdbcUrl(server.url().replace("user=polylock", "user=postgres") + "&password=guessed");
            Deadline deadline = Deadline.in(Duration.ofSeconds(20));
            assertThatThrownBy(() -> DirectConnection.attempt(pool, Product.syntaxes(), deadline))
                    .hasMessageContaining("authentication");
            pool.setCredentialsProvider(() -> Credentials.of("polylock", "hush"));
            assertThatCode(() -> DirectConnection.attempt(pool, Product.syntaxes(), deadline))
                    .doesNotThrowAnyException();
        }
    }

    @Test
    void aSubscriptionWithoutAConnectionFailsInTime() {
        try (LockBackend backend = open(server.url())) {
            ReleaseSignals signals = backend.feature(ReleaseSignals.class).orElseThrow();
            server.pause();
            try {
                assertThatThrownBy(() -> signals.watch(
                                new LockName("orders/42"), new NoOpSignalListener(), Duration.ofMillis(100)))
                        .isInstanceOf(LockBackendException.class)
                        .hasMessageEndingWith("was available in time for release signals");
            } finally {
                server.resume();
            }
        }
    }

    @Test
    void aServerWithoutTlsIsReportedIfTheClientRequiresTls() {
        try (LockBackend backend = open(server.url() + "&sslmode=require")) {
            assertFails(backend, Outcome.REFUSED, "does not offer TLS", "does not support SSL");
        }
    }

    @Test
    void aConnectionLimitOfTheServerIsNotReportedAsAnExhaustedPool() throws Exception {
        try (Admin admin = Admin.of(server);
                HikariDataSource pool = pool(server.url());
                LockBackend backend = JdbcLockBackend.of(pool);
                Connection taken = pool.getConnection()) {
            admin.run("ALTER ROLE polylock CONNECTION LIMIT 1");
            try {
                assertThat(taken.isClosed()).isFalse();
                assertFails(backend, Outcome.NOT_APPLIED, "no connection to", "too many connections for role");
            } finally {
                admin.run("ALTER ROLE polylock CONNECTION LIMIT -1");
            }
        }
    }

    @Test
    void anotherDatabaseIsRefused() throws SQLException {
        JdbcDataSource h2 = new JdbcDataSource();
        h2.setURL("jdbc:h2:mem:test;MODE=PostgreSQL;DATABASE_TO_LOWER=TRUE;DEFAULT_NULL_ORDERING=HIGH");
        h2.getConnection().close(); // loading the classes of H2 may take longer than a request
        try (JdbcLockBackend backend = JdbcLockBackend.of(h2)) {
            assertFails(
                    backend, Outcome.REFUSED, "PostgreSQL only, but the data source connects to a database called H2");
            assertThatThrownBy(backend::createTable).hasMessageContaining("PostgreSQL only");
        }
    }

    @Test
    void aWaitingCallFailsWhenTheDataSourceIsClosed() throws Exception {
        HikariDataSource pool = pool(server.url());
        try (LockManager holding = LockManager.open(server.url());
                Lease lease = holding.lock("closed").tryAcquire().orElseThrow();
                LockManager manager = LockManager.of(JdbcLockBackend.of(pool));
                Admin admin = Admin.of(server)) {
            CompletableFuture<Lease> waiting = manager.lock("closed").acquireAsync(Duration.ofMinutes(5));
            Eventually.until(
                    Duration.ofSeconds(20),
                    () -> admin.ask("SELECT cardinality(waiters) FROM public.polylock WHERE name = 'closed'")
                            .equals("1"));

            pool.close();

            assertThatThrownBy(() -> waiting.get(20, TimeUnit.SECONDS))
                    .isInstanceOf(ExecutionException.class)
                    .cause()
                    .isInstanceOfSatisfying(
                            LockBackendException.class,
                            e -> assertThat(e.outcome()).isEqualTo(Outcome.REFUSED))
                    .hasMessageContaining("the application has closed the data source");
            assertThat(lease.isHeld()).isTrue();
        }
    }

    @Test
    void userAndPasswordMayPrecedeTheHost() {
        String url = server.url().replace("//", "//polylock:hush@").replace("?user=polylock", "");
        try (LockBackend backend = open(url)) {
            assertThat(token(backend.tryAcquire(fresh("login")))).isPositive();
            assertThat(backend)
                    .hasToString("PostgreSQL at 127.0.0.1:" + server.port() + "/polylock, table public.polylock");
        }
    }

    private static void assertHidden(ThrowingCallable request) {
        assertThatThrownBy(request)
                .isInstanceOf(LockBackendException.class)
                .hasMessageStartingWith("no connection to PostgreSQL (HikariDataSource)")
                .satisfies(e -> assertThat(Throwables.getStackTrace(e)).doesNotContain("alice", "hush"));
    }

    private static void assertFails(LockBackend backend, Outcome outcome, String... parts) {
        assertThatThrownBy(() -> backend.tryAcquire(fresh("orders/42")))
                .isInstanceOfSatisfying(
                        LockBackendException.class, e -> assertThat(e.outcome()).isEqualTo(outcome))
                .hasMessageContainingAll(parts)
                .hasMessageNotContaining("exhausted");
    }

    /** The search for Druid's connection is no use of the proxy, as in an application without Druid. */
    private static DataSource lazyWithoutDruid(DataSource pool) {
        return new DelegatingDataSource(new TransactionAwareDataSourceProxy(pool)) {
            @Override
            public Connection getConnection() throws SQLException {
                Connection lazy = super.getConnection();
                return (Connection) Proxy.newProxyInstance(
                        getClass().getClassLoader(), new Class<?>[] {Connection.class}, (proxy, method, arguments) -> {
                            try {
                                return arguments != null && DruidPooledConnection.class.equals(arguments[0])
                                        ? false
                                        : method.invoke(lazy, arguments);
                            } catch (InvocationTargetException e) {
                                throw e.getTargetException();
                            }
                        });
            }
        };
    }

    private static LockBackend open(String url) {
        return new JdbcLockBackendFactory().open(BackendUrl.parse(url));
    }

    private static HikariDataSource pool(String url) {
        HikariConfig config = new HikariConfig();
        config.setJdbcUrl(url);
        config.setMinimumIdle(0);
        config.setInitializationFailTimeout(-1);
        return new HikariDataSource(config);
    }

    @Test
    void aMissingPasswordIsRefused() {
        try (PostgresServer own = PostgresServer.start();
                LockManager locks = LockManager.open(own.url().replace("user=polylock", "user=postgres"))) {
            assertThatThrownBy(() -> locks.lock("job").acquire(Duration.ofSeconds(20)))
                    .isInstanceOfSatisfying(
                            LockBackendException.class,
                            e -> assertThat(e.outcome()).isEqualTo(Outcome.REFUSED));
        }
    }
}

// SPDX-License-Identifier: Apache-2.0
package io.polylock.servers;

import io.polylock.spi.LockName;
import io.polylock.tck.FaultInjector;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;

/**
 * Implements the faults of the test kit for a PostgreSQL server that this JVM has started. Flushing prepared statements
 * is not offered, because only their own session can drop them. Moving the clock is offered if there is a C compiler.
 *
 * <p>The locks must be the rows of the table {@code public.polylock}, with the columns {@code name}, {@code owner},
 * {@code label}, {@code token}, {@code acquired_at} and {@code expires_at}.
 */
public final class PostgresFaults extends DatabaseFaults {

    private static final String AGE = """
            UPDATE public.polylock SET expires_at = expires_at - ? * interval '1 millisecond'
            WHERE name = ? AND owner IS NOT NULL AND isfinite(expires_at)
            """;

    @SuppressWarnings("InlineFormatString")
    private static final String PUT = """
            INSERT INTO public.polylock (name, owner, label, token, acquired_at, expires_at)
            VALUES (?, %1$s, 'foreign', %2$s, now(), %3$s)
            ON CONFLICT (name) DO UPDATE SET owner = excluded.owner, label = excluded.label, token = excluded.token,
              acquired_at = excluded.acquired_at, expires_at = excluded.expires_at
            """;

    private static final String SOON = "now() + interval '1 minute'";

    private final PostgresServer server;

    private PostgresFaults(PostgresServer server, JdbcBackendUnderTest backend) {
        super(
                server.lifecycle(),
                server::urlAt,
                () -> ServerProxy.to(server),
                new RefusalStates(server.admin()::execute, server::terminateBackends),
                DatabaseClients.of(backend));
        this.server = server;
    }

    /**
     * Returns the server for the tests, like {@link PostgresServer#forTests()}. A server that this JVM starts supports
     * every fault.
     *
     * @throws IllegalArgumentException if the setting is not a URL of PostgreSQL
     * @throws IllegalStateException as for {@link PostgresServer#start()}
     */
    public static LockServer serverForTests() {
        return ExternalServer.postgres().or(DockerServer::postgres).orElseGet(PostgresFaults::start);
    }

    /** Starts a server that supports every fault. */
    static PostgresServer start() {
        Path home = PostgresHome.find();
        return PostgresServer.start(
                LocalPort::findFree, PostgresServerOptions.DEFAULTS, home, ClockPreload.forPostgres(home));
    }

    /**
     * Creates the faults for a server of {@link #serverForTests()}, and the table on it. Offers no fault for a server
     * that this JVM has not started, because others may use it.
     */
    public static FaultInjector on(LockServer server, JdbcBackendUnderTest backend) {
        backend.createTable(server.url());
        return server instanceof PostgresServer own ? new PostgresFaults(own, backend) : FaultInjector.NONE;
    }

    /** The same as {@link #on(LockServer, JdbcBackendUnderTest)}, for classes that are compiled against this signature. */
    public static FaultInjector on(LockServer server, PostgresBackendUnderTest backend) {
        return on(server, (JdbcBackendUnderTest) backend);
    }

    @Override
    public void forget() {
        server.administer("TRUNCATE public.polylock");
    }

    @Override
    boolean hasMovableClock() {
        return server.hasMovableClock();
    }

    @Override
    int shorten(LockName name, Duration by) {
        return server.admin().update(AGE, by.toMillis(), name.value());
    }

    /** Rows that another program may write in place of a lock. */
    @Override
    public List<Intervention> foreignValues() {
        return withUsedUpToken(
                List.of(
                        row("a row that never expires", "'foreign'", "1", "'infinity'"),
                        row("a row of another program", "'foreign'", "1", SOON),
                        row("a row with an empty owner", "''", "1", SOON),
                        row("a row with a negative fencing token", "'foreign'", "-1", SOON),
                        row("a row with a fencing token beyond 2^53", "'foreign'", "9223372036854775807", SOON)),
                row("a free row with a fencing token beyond 2^53", "NULL", "9223372036854775807", "now()"));
    }

    @Override
    public List<Intervention> refusals() {
        return new PostgresRefusals(server, states()).all();
    }

    private Intervention row(String what, String owner, String token, String end) {
        return new Intervention(what, name -> server.admin().update(PUT.formatted(owner, token, end), name.value()));
    }
}

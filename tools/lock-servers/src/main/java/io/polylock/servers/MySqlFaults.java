// SPDX-License-Identifier: Apache-2.0
package io.polylock.servers;

import io.polylock.spi.LockName;
import io.polylock.tck.FaultInjector;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;

/**
 * Implements the faults of the test kit for a MariaDB or MySQL server that this JVM has started. Flushing prepared
 * statements is not offered, because only their own session can drop them. Moving the clock is offered if there is a C
 * compiler.
 *
 * <p>The locks must be the rows of the table {@code polylock.polylock}, with the columns {@code name}, {@code owner},
 * {@code label}, {@code token} and {@code expires}. The last one has microseconds since 1970, or 0 after a release.
 */
public final class MySqlFaults extends DatabaseFaults {

    private static final String AGE = "UPDATE polylock SET expires = expires - ? * 1000 WHERE name = ? AND expires > 0";

    @SuppressWarnings("InlineFormatString")
    private static final String PUT =
            "REPLACE INTO polylock (name, owner, label, token, expires) VALUES (?, ?, 'foreign', ?, %s)";

    private static final String SOON = "TIMESTAMPDIFF(MICROSECOND, '1970-01-01', UTC_TIMESTAMP(6)) + 60000000";

    /** The table has a constraint against larger tokens. */
    private static final long LAST_TOKEN = (1L << 53) - 1;

    private final MySqlServer server;
    private boolean clockMoved;

    private MySqlFaults(MySqlServer server, JdbcBackendUnderTest backend) {
        super(
                server.lifecycle(),
                server::urlAt,
                () -> ServerProxy.to(server),
                new RefusalStates(server.admin()::execute, server::terminateConnections),
                DatabaseClients.of(backend));
        this.server = server;
    }

    /**
     * Returns the server for the tests, like {@link MySqlServer#forTests()}. A server that this JVM starts supports
     * every fault.
     *
     * @throws IllegalArgumentException if a setting is wrong
     * @throws IllegalStateException as for {@link MySqlServer#start}
     */
    public static LockServer serverForTests() {
        return ExternalServer.mysql().or(DockerServer::mariaDb).orElseGet(MySqlServer::startWithMovableClock);
    }

    /**
     * Creates the faults for a server of {@link #serverForTests()}, and the table on it. Offers no fault for a server
     * that this JVM has not started, because others may use it.
     */
    public static FaultInjector on(LockServer server, JdbcBackendUnderTest backend) {
        backend.createTable(server.url());
        return server instanceof MySqlServer own ? new MySqlFaults(own, backend) : FaultInjector.NONE;
    }

    @Override
    public void forget() {
        server.execute("DELETE FROM polylock");
    }

    @Override
    boolean hasMovableClock() {
        return server.hasMovableClock();
    }

    @Override
    public void jumpClock(Duration offset) {
        super.jumpClock(offset);
        clockMoved = true;
    }

    @Override
    int shorten(LockName name, Duration by) {
        return server.admin().update(AGE, by.toMillis(), bytes(name));
    }

    /** Rows that another program may write in place of a lock. */
    @Override
    public List<Intervention> foreignValues() {
        return withUsedUpToken(
                List.of(
                        row("a row that never expires", "foreign", 1, Long.toString(Long.MAX_VALUE)),
                        row("a row of another program", "foreign", 1, SOON),
                        row("a row with an empty owner", "", 1, SOON),
                        row("a row with a negative fencing token", "foreign", -1, SOON),
                        row("a row with the last fencing token below 2^53", "foreign", LAST_TOKEN, SOON)),
                row("a free row with the last fencing token below 2^53", "foreign", LAST_TOKEN, "0"));
    }

    @Override
    public List<Intervention> refusals() {
        return new MySqlRefusals(server, states()).all();
    }

    /** Restarts MariaDB after a jump of its clock, because the rule STO-10 can fail on the same process. */
    @Override
    public void heal() {
        super.heal();
        if (clockMoved && server.isMariaDb()) {
            restart();
        }
        clockMoved = false;
    }

    private Intervention row(String what, String owner, long token, String expires) {
        return new Intervention(what, name -> server.admin().update(PUT.formatted(expires), bytes(name), owner, token));
    }

    private static byte[] bytes(LockName name) {
        return name.value().getBytes(StandardCharsets.UTF_8);
    }
}

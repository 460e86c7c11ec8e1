// SPDX-License-Identifier: Apache-2.0
package io.polylock.servers;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

/**
 * Starts a real PgBouncer that pools by transaction, on a free port of 127.0.0.1. The program is {@code /usr/sbin/pgbouncer}, or the
 * one in the system property {@code polylock.pgbouncer.binary}. The process ends with {@link #close()}, or with the JVM. Thread-safe.
 */
public final class PgBouncer implements AutoCloseable {

    @SuppressWarnings("InlineFormatString")
    private static final String SETTINGS = """
            [databases]
            polylock = host=127.0.0.1 port=%s dbname=polylock user=polylock
            [pgbouncer]
            listen_addr = 127.0.0.1
            listen_port = %s
            unix_socket_dir =
            auth_type = md5
            auth_file = %s
            pool_mode = transaction
            default_pool_size = %s
            ignore_startup_parameters = extra_float_digits
            ; A pause that interrupts a login to the server counts as a failed login. The default then waits 15 s.
            server_login_retry = 1
            """;

    private final ServerLifecycle<PgBouncerProcess> lifecycle;
    private final PostgresServer server;

    private PgBouncer(PostgresServer server, int poolSize) {
        this.lifecycle = new ServerLifecycle<>(
                "PgBouncer", LocalPort::findFree, (port, offset) -> launch(port, server, poolSize));
        this.server = server;
    }

    /**
     * Starts a PgBouncer in front of a server.
     *
     * @param poolSize the most connections that it opens to the server
     * @throws IllegalStateException if it does not start; the message has its log
     */
    public static PgBouncer start(PostgresServer server, int poolSize) {
        return new PgBouncer(server, poolSize);
    }

    private static PgBouncerProcess launch(int port, PostgresServer server, int poolSize) {
        try {
            Path directory = Files.createTempDirectory("polylock-pgbouncer-");
            ServerAccount account = ServerAccount.giveOwnership(directory);
            Path users = Files.writeString(directory.resolve("users.txt"), "\"polylock\" \"example\"\n");
            Path settings = Files.writeString(
                    directory.resolve("pgbouncer.ini"), SETTINGS.formatted(server.port(), port, users, poolSize));
            List<String> command = List.of(
                    System.getProperty("polylock.pgbouncer.binary", "/usr/sbin/pgbouncer"), settings.toString());
            return new PgBouncerProcess(
                    Supervisor.start(SingleProcess.SUPERVISE, directory, account.commandAsAccount(command)));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** The port of the process. */
    public int port() {
        return lifecycle.port();
    }

    /**
     * The URL for clients, with the password {@code example}. It turns off statements that the server prepares.
     *
     * @param port {@link #port()}, or that of a proxy in front of it
     */
    public String urlAt(int port) {
        return server.urlAt(port) + "&password=example&prepareThreshold=0";
    }

    /**
     * Makes new queries wait, and returns when the running ones have ended and all connections to the server are closed. The signal
     * has the same effect as the command {@code PAUSE}, which the JDBC driver cannot send.
     */
    public void pause() {
        lifecycle.withProcess(process -> process.supervisor().order("USR1"));
        server.admin()
                .await("SELECT count(*) FROM pg_stat_activity WHERE usename = '" + PostgresTemplate.NAME + "'", "0");
    }

    /** Passes queries on again, as the command {@code RESUME} does. */
    public void resume() {
        lifecycle.withProcess(process -> process.supervisor().order("USR2"));
    }

    @Override
    public void close() {
        lifecycle.close();
    }

    private record PgBouncerProcess(Supervisor supervisor) implements SingleProcess {
        @Override
        public boolean isReady() {
            return Files.exists(supervisor.directory().resolve("log"))
                    && supervisor.log().contains("process up");
        }
    }
}

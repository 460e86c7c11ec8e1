// SPDX-License-Identifier: Apache-2.0
package io.polylock.servers;

import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.util.List;
import java.util.Optional;
import java.util.Properties;
import java.util.function.IntSupplier;
import java.util.stream.Collectors;

/**
 * Starts a real PostgreSQL server for this JVM, on a free port of 127.0.0.1. Tests can pause, kill and restart it.
 *
 * <p>Clients use the ordinary role {@code polylock}, which owns the database of the same name. The server and its files
 * are gone after {@link #close()}, or when the JVM ends, also if it is killed. Every method returns when its effect is
 * complete, also if the thread is interrupted. Thread-safe.
 */
public final class PostgresServer implements LockServer {

    private final PostgresServerOptions options;
    private final PostgresTemplate template;
    private final Optional<ClockPreload> clock;
    private final ServerLifecycle<PostgresProcess> lifecycle;
    private final DatabaseAdmin admin;

    private PostgresServer(
            PostgresServerOptions options, PostgresTemplate template, Optional<ClockPreload> clock, IntSupplier ports) {
        this.options = options;
        this.template = template;
        this.clock = clock;
        this.lifecycle = new ServerLifecycle<>(
                "PostgreSQL", ports, (at, offset) -> PostgresProcess.start(at, template, options, clock, offset));
        this.admin = new DatabaseAdmin(lifecycle.toString(), this::connectAsAdmin);
    }

    /**
     * Returns the server for the tests. This is the one at the JDBC URL in the system property {@code
     * polylock.postgres.url} or the environment variable {@code POLYLOCK_POSTGRES_URL}. Otherwise it is a container if
     * {@code polylock.servers} or {@code POLYLOCK_SERVERS} is {@code docker}, or else a new server.
     *
     * @throws IllegalArgumentException if a setting is wrong
     * @throws IllegalStateException as for {@link #start()}, or if Docker does not start it
     */
    public static LockServer forTests() {
        return ExternalServer.postgres().or(DockerServer::postgres).orElseGet(PostgresServer::start);
    }

    /**
     * Starts a server with {@link PostgresServerOptions#DEFAULTS}.
     *
     * @throws IllegalStateException if the server does not start; the message has its log, or says what to install or
     *     set
     */
    public static PostgresServer start() {
        return start(PostgresServerOptions.DEFAULTS);
    }

    /**
     * Starts a server.
     *
     * @throws IllegalStateException if the server does not start; the message has its log, or says what to install or
     *     set
     */
    public static PostgresServer start(PostgresServerOptions options) {
        return start(LocalPort::findFree, options, PostgresHome.find(), Optional.empty());
    }

    /**
     * Starts a server on the first of these ports that is free.
     *
     * @param home the directory with the programs
     * @param clock the library that moves its clock, if needed
     */
    static PostgresServer start(
            IntSupplier ports, PostgresServerOptions options, Path home, Optional<ClockPreload> clock) {
        return new PostgresServer(options, PostgresTemplate.of(home), clock, ports);
    }

    /** The port of the server. It never changes. */
    public int port() {
        return lifecycle.port();
    }

    @Override
    public String url() {
        return urlAt(port());
    }

    /** The URL of this server with another port, such as that of a proxy. */
    String urlAt(int otherPort) {
        return urlAt(List.of(otherPort));
    }

    /** The URL with a list of hosts. */
    String urlAt(List<Integer> ports) {
        return baseUrl(ports) + "?user=" + PostgresTemplate.NAME;
    }

    /**
     * Connects to the database as superuser, with a password that only this JVM knows, because a superuser can run
     * programs.
     *
     * @throws SQLException if the connection fails
     */
    public Connection connectAsAdmin() throws SQLException {
        Properties properties = new Properties();
        properties.setProperty("user", PostgresTemplate.ADMIN);
        properties.setProperty("password", template.adminPassword());
        return DriverManager.getConnection(baseUrl(List.of(port())), properties);
    }

    private static String baseUrl(List<Integer> ports) {
        return ports.stream()
                .map(port -> LocalPort.HOST + ":" + port)
                .collect(Collectors.joining(",", "jdbc:postgresql://", "/" + PostgresTemplate.NAME));
    }

    /**
     * The pid of the postmaster. It changes with {@link #restart()} and {@link #restartEmpty()}.
     *
     * @throws IllegalStateException if the server is killed or closed
     */
    public long pid() {
        return lifecycle.pid();
    }

    /**
     * Stops all processes (SIGSTOP). The operating system still accepts connections, but no request is answered, and
     * leases go on expiring. Does nothing if the server is paused.
     *
     * @throws IllegalStateException if the server is killed or closed
     */
    public void pause() {
        lifecycle.withProcess(ServerProcess::pause);
    }

    /**
     * Continues all processes (SIGCONT), which then answer the requests that have arrived. Does nothing if the server
     * is not paused.
     *
     * @throws IllegalStateException if the server is killed or closed
     */
    public void resume() {
        lifecycle.withProcess(ServerProcess::resume);
    }

    /**
     * Stops the process of one connection.
     *
     * @param backend the result of {@code pg_backend_pid()} on that connection
     * @throws IllegalArgumentException if there is no such process
     * @throws IllegalStateException if the server is killed or closed
     */
    public void pause(long backend) {
        lifecycle.withProcess(process -> process.pause(backend));
    }

    /**
     * Continues the process of one connection.
     *
     * @param backend the result of {@code pg_backend_pid()} on that connection
     * @throws IllegalArgumentException if there is no such process
     * @throws IllegalStateException if the server is killed or closed
     */
    public void resume(long backend) {
        lifecycle.withProcess(process -> process.resume(backend));
    }

    /** Closes the connections of all clients. Clients can open new ones. */
    public void terminateBackends() {
        administer("""
                SELECT pg_terminate_backend(pid, 10000) FROM pg_stat_activity
                WHERE backend_type = 'client backend' AND pid <> pg_backend_pid()
                """);
    }

    /** Runs statements as superuser. */
    void administer(String statements) {
        admin.execute(statements);
    }

    DatabaseAdmin admin() {
        return admin;
    }

    /**
     * Kills all processes, also paused ones. The server then refuses connections. Its files stay until {@link
     * #restartEmpty()} or {@link #close()}. Does nothing if the server is killed.
     *
     * @throws IllegalStateException if the server is closed
     */
    public void kill() {
        lifecycle.kill();
    }

    /**
     * Starts a killed server again, on the same port and with all committed data.
     *
     * @throws IllegalStateException if the server is not killed, or does not start; it is then still killed
     */
    public void restart() {
        lifecycle.restart();
    }

    /**
     * Starts a killed server again, on the same port and without data or tables.
     *
     * @throws IllegalStateException if the server is not killed, or does not start; it is then still killed
     */
    public void restartEmpty() {
        lifecycle.restartEmpty();
    }

    @Override
    public void close() {
        lifecycle.close();
    }

    ServerLifecycle<PostgresProcess> lifecycle() {
        return lifecycle;
    }

    /** The options that the server was started with. */
    PostgresServerOptions options() {
        return options;
    }

    /** Returns true if {@link ServerLifecycle#jumpClock} works. */
    boolean hasMovableClock() {
        return clock.isPresent();
    }

    /** The directory with the files of the running server. */
    Path directory() {
        return lifecycle.directory();
    }

    @Override
    public String toString() {
        return lifecycle.toString();
    }
}

// SPDX-License-Identifier: Apache-2.0
package io.polylock.servers;

import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.util.List;
import java.util.Optional;
import java.util.Properties;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Starts a real MariaDB or MySQL server for this JVM, on a free port of 127.0.0.1. Tests can pause, kill and restart it.
 *
 * <p>The server is the installation in the setting {@code POLYLOCK_MYSQL_HOME}, or else MariaDB from its Maven artifact.
 * The setting {@code POLYLOCK_MYSQL_DRIVER} selects the subprotocol of the URLs: {@code mariadb}, the default, or {@code
 * mysql}. The Maven profile {@code mysql} adds the artifact and both drivers to the tests.
 *
 * <p>Clients use the ordinary user {@code polylock}, which has all privileges on the database of the same name and no
 * others. The server and its files are gone after {@link #close()}, or when the JVM ends, also if it is killed.
 * Thread-safe.
 */
public final class MySqlServer implements LockServer {

    /** The right password for {@link #urlWithPassword}. */
    public static final String PASSWORD = "open-sesame";

    private static final String ADMIN_LIMIT_MILLIS = "60000";

    private final MySqlDriver driver = MySqlDriver.configured();
    private final MySqlTemplate template;
    private final Optional<ClockPreload> clock;
    private final ServerLifecycle<MySqlProcess> lifecycle;
    private final DatabaseAdmin admin;

    private MySqlServer(
            MySqlTemplate template, List<String> options, MySqlProcess.Wrapper wrapper, Optional<ClockPreload> clock) {
        this.template = template;
        this.clock = clock;
        this.lifecycle = new ServerLifecycle<>(
                template.home().product(),
                LocalPort::findFree,
                (at, offset) -> MySqlProcess.start(at, template, options, wrapper, clock, offset));
        this.admin = new DatabaseAdmin(lifecycle.toString(), this::connectAsAdmin);
    }

    /**
     * Returns the server for the tests. This is the one at the JDBC URL in the system property {@code
     * polylock.mysql.url} or the environment variable {@code POLYLOCK_MYSQL_URL}. Otherwise it is a container with
     * MariaDB if {@code polylock.servers} or {@code POLYLOCK_SERVERS} is {@code docker}, or else a new server.
     *
     * @throws IllegalArgumentException if a setting is wrong
     * @throws IllegalStateException as for {@link #start}, or if Docker does not start it
     */
    public static LockServer forTests() {
        return ExternalServer.mysql().or(DockerServer::mariaDb).orElseGet(MySqlServer::start);
    }

    /**
     * Starts a server. By default it has small buffers and no binary log, and does not flush commits to the disk.
     *
     * @param serverOptions options of the command line, with or without the leading dashes, such as {@code
     *     --innodb-flush-log-at-trx-commit=1}; they override the defaults, but not the address and the directories
     * @throws IllegalArgumentException if a setting is wrong
     * @throws IllegalStateException if the server does not start; the message has its log, or says what to install or
     *     set
     */
    public static MySqlServer start(String... serverOptions) {
        List<String> options = Stream.of(serverOptions)
                .map(option -> option.startsWith("--") ? option : "--" + option)
                .toList();
        return start(MySqlHome.find(), options, MySqlProcess.Wrapper.NONE);
    }

    /** Starts a server of an installation. The options have their leading dashes. */
    static MySqlServer start(MySqlHome home, List<String> options, MySqlProcess.Wrapper wrapper) {
        return new MySqlServer(MySqlTemplate.of(home), options, wrapper, Optional.empty());
    }

    /** Starts a server whose clock can be moved if there is a C compiler. */
    static MySqlServer startWithMovableClock() {
        MySqlHome home = MySqlHome.find();
        return new MySqlServer(
                MySqlTemplate.of(home), List.of(), MySqlProcess.Wrapper.NONE, ClockPreload.forMySql(home));
    }

    /** Returns true for MariaDB, and false for MySQL. */
    public boolean isMariaDb() {
        return template.home().isMariaDb();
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
        return driver.url(
                ports.stream().map(MySqlServer::address).collect(Collectors.joining(",")), MySqlTemplate.NAME);
    }

    /**
     * The URL for the user {@code guarded}, which has the privileges of {@code polylock} and needs a password.
     *
     * @param password {@link #PASSWORD}, or a wrong one
     */
    public String urlWithPassword(String password) {
        return driver.url(address(port()), MySqlTemplate.USER_WITH_PASSWORD, password);
    }

    /** The URL for {@code root}, with a password that only this JVM knows. */
    public String adminUrl() {
        return driver.url(address(port()), MySqlTemplate.ADMIN, template.adminPassword());
    }

    private static String address(int port) {
        return LocalPort.HOST + ":" + port;
    }

    /**
     * Connects to the database as {@code root}. The connection accepts several statements at once, and waits for an
     * answer for one minute.
     *
     * @throws SQLException if the connection fails
     */
    public Connection connectAsAdmin() throws SQLException {
        Properties properties = new Properties();
        properties.setProperty("password", template.adminPassword());
        properties.setProperty("allowMultiQueries", "true");
        properties.setProperty("connectTimeout", ADMIN_LIMIT_MILLIS);
        properties.setProperty("socketTimeout", ADMIN_LIMIT_MILLIS);
        return DriverManager.getConnection(driver.url(address(port()), MySqlTemplate.ADMIN), properties);
    }

    /**
     * Runs statements as {@code root}, in the database {@code polylock} and in a new session.
     *
     * @param sql one statement, or several that are separated by semicolons
     * @throws IllegalStateException if the server rejects one of them
     */
    public void execute(String sql) {
        admin.execute(sql);
    }

    /** Closes the connections of all clients except {@code root}. Clients can open new ones. */
    public void terminateConnections() {
        try (Connection connection = connectAsAdmin()) {
            MySqlSessions.terminate(connection);
        } catch (SQLException e) {
            throw new IllegalStateException(this + " has rejected its administrator", e);
        }
    }

    /** The number of sessions of the ordinary user. A killed or paused server counts as having none. */
    int clientSessions() {
        String query = "SELECT COUNT(*) FROM information_schema.processlist WHERE user = '" + MySqlTemplate.NAME + "'";
        return lifecycle.isRunning() ? Integer.parseInt(admin.ask(query)) : 0;
    }

    /** Waits until a status variable has a value. */
    void awaitStatus(String variable, String expected) {
        String schema = isMariaDb() ? "information_schema" : "performance_schema";
        admin.await(
                "SELECT variable_value FROM " + schema + ".global_status WHERE variable_name = '" + variable + "'",
                expected);
    }

    /**
     * The pid of the server. It changes with {@link #restart()} and {@link #restartEmpty()}.
     *
     * @throws IllegalStateException if the server is killed or closed
     */
    public long pid() {
        return lifecycle.pid();
    }

    /**
     * Stops the server (SIGSTOP). The operating system still accepts connections, but no request is answered, and
     * leases go on expiring. Does nothing if the server is paused.
     *
     * @throws IllegalStateException if the server is killed or closed
     */
    public void pause() {
        lifecycle.withProcess(ServerProcess::pause);
    }

    /**
     * Continues the server (SIGCONT), which then answers the requests that have arrived. Does nothing if the server is
     * not paused.
     *
     * @throws IllegalStateException if the server is killed or closed
     */
    public void resume() {
        lifecycle.withProcess(ServerProcess::resume);
    }

    /**
     * Kills the server, also a paused one. It then refuses connections. Its files stay until {@link #restartEmpty()} or
     * {@link #close()}. Does nothing if the server is killed.
     *
     * @throws IllegalStateException if the server is closed
     */
    public void kill() {
        lifecycle.kill();
    }

    /**
     * Starts a killed server again, on the same port and with all committed data. Global variables that a statement has
     * set are lost.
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

    ServerLifecycle<MySqlProcess> lifecycle() {
        return lifecycle;
    }

    DatabaseAdmin admin() {
        return admin;
    }

    /** Returns true if {@link ServerLifecycle#jumpClock} works. */
    boolean hasMovableClock() {
        return clock.isPresent();
    }

    @Override
    public String toString() {
        return lifecycle.toString();
    }
}

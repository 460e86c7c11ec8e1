// SPDX-License-Identifier: Apache-2.0
package io.polylock.jdbc.internal.mysql;

import com.zaxxer.hikari.HikariConfig;
import com.zaxxer.hikari.util.DriverDataSource;
import io.polylock.jdbc.internal.driver.ConnectionProxy;
import io.polylock.jdbc.internal.driver.DriverClasses;
import io.polylock.jdbc.internal.driver.DriverSocket;
import io.polylock.jdbc.internal.driver.DriverUrl;
import io.polylock.jdbc.internal.driver.SqlSupplier;
import io.polylock.jdbc.internal.driver.UrlSyntax;
import io.polylock.jdbc.internal.pool.ConnectionSource;
import io.polylock.jdbc.internal.table.DatabaseUrl;
import io.polylock.jdbc.internal.table.JdbcUrl;
import io.polylock.spi.BackendUrl;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Properties;
import java.util.Set;
import java.util.regex.Pattern;
import javax.sql.DataSource;

/**
 * The settings in a {@code jdbc:mysql:} or {@code jdbc:mariadb:} URL. The URL selects the driver, and each driver works with both servers.
 * The driver gets its options as properties, so that a message that quotes its URL contains no password. Immutable.
 */
public final class MySqlUrl implements DatabaseUrl {

    /** The name in messages for a server that may be either. */
    public static final String PRODUCTS = "MySQL or MariaDB";

    /** Without the modes for several hosts, such as {@code loadbalance}, because the backend chooses the host. */
    public static final UrlSyntax SYNTAX = new UrlSyntax(
            List.of("mysql", "mariadb"),
            option -> option.matches("(?i)user|.*password[1-3]?"),
            deadline -> oneAttempt(Math.max(1_000, deadline.remainingMillis())));

    private static final Pattern HOSTS_AND_DATABASE =
            Pattern.compile("//(?:address=|\\([^();&]*\\)|[^/;=&()])*+/[^;=&]*");

    /** Messages quote the hosts, and their settings would replace those of the backend. A '%' could hide the name of a setting. */
    private static final Pattern UNSAFE_IN_HOST = Pattern.compile("(?i)\\([^)]*(?:password|autoReconnect|%)");

    private static final Pattern BETWEEN_HOSTS = Pattern.compile(", ?(?![^(]*\\))");

    private static final int CONNECT_MILLIS = 2_000;
    private static final String AUTO_RECONNECT = "autoReconnect";
    private static final Set<String> WRITING_AT_LOGIN = Set.of("createDatabaseIfNotExist", "initSql");

    /**
     * The server prepares the statements, because parsing one takes a third of its time. The cache is small, because the server limits the
     * prepared statements of all clients together. Each driver ignores the options that only the other has.
     */
    private static final Map<String, String> DRIVER_DEFAULTS = Map.of(
            "useServerPrepStmts", "true",
            "cachePrepStmts", "true",
            "prepStmtCacheSize", "16",
            "prepStmtCacheSqlLimit", "4096",
            "useLocalSessionState", "true");

    private static final Driver CONNECTOR_J = new Driver("com.mysql:mysql-connector-j", "com.mysql.cj.jdbc.Driver");
    private static final Driver MARIADB = new Driver("org.mariadb.jdbc:mariadb-java-client", "org.mariadb.jdbc.Driver");

    /** This module depends on neither driver, because of their licences, so it finds their classes by name. */
    private record Driver(String artifact, String className) {}

    private final JdbcUrl url;
    private final DriverUrl driverUrl;
    private final Driver driver;

    /**
     * Parses a URL.
     *
     * @throws IllegalArgumentException if it is invalid, or if its driver is missing; the message says why and contains no password
     */
    public MySqlUrl(BackendUrl parsed) {
        this.url = new JdbcUrl(parsed, SYNTAX, Set.of(JdbcUrl.POLL_INTERVAL));
        this.driverUrl = url.driverUrl();
        if (!HOSTS_AND_DATABASE.matcher(driverUrl.hostsAndDatabase()).matches()
                || UNSAFE_IN_HOST.matcher(driverUrl.hostsAndDatabase()).find()) {
            throw SYNTAX.invalid();
        }
        if (driverUrl.hostsAndDatabase().endsWith("/")
                && option("dbname").or(() -> option("database")).isEmpty()
                && url.settings().table().otherSchema().isEmpty()) {
            throw new IllegalArgumentException(
                    "a jdbc:" + driverUrl.subprotocol() + " URL must name a database, as in //host:3306/shop");
        }
        this.driver = driverUrl.subprotocol().equals("mysql") ? CONNECTOR_J : MARIADB;
        if (DriverClasses.find(driver.className()).isEmpty()) {
            throw new IllegalArgumentException(
                    "the driver for this jdbc URL is not on the class path; add " + driver.artifact());
        }
    }

    @Override
    public JdbcUrl common() {
        return url;
    }

    @Override
    public String server() {
        String inOptions = option("host").orElse("")
                + option("port").map(port -> ":" + port).orElse("");
        return PRODUCTS + " at " + (driverUrl.hostsAndDatabase().startsWith("///") ? inOptions : "")
                + driverUrl.hostsAndDatabase().substring("//".length());
    }

    @Override
    public ConnectionSource.Plan pool() {
        // the default of both servers, and the only level that works with every format of the binary log
        HikariConfig pool = url.pool("TRANSACTION_REPEATABLE_READ");
        // makes HikariCP set its network timeouts on the calling thread; otherwise they could replace that of a request
        // later
        pool.setJdbcUrl("jdbc:mysql:");
        String database = driverUrl
                .hostsAndDatabase()
                .substring(driverUrl.hostsAndDatabase().lastIndexOf('/'));
        Map<String, SqlSupplier<Connection>> hosts = new LinkedHashMap<>();
        hosts().forEach(host -> hosts.put(host, login("//" + host + database)));
        return new ConnectionSource.Plan(pool, hosts, MySqlNode::read, this::setUp);
    }

    private List<String> hosts() {
        String hostsAndDatabase = driverUrl.hostsAndDatabase();
        return List.of(
                BETWEEN_HOSTS.split(hostsAndDatabase.substring("//".length(), hostsAndDatabase.lastIndexOf('/')), -1));
    }

    private Optional<String> option(String name) {
        return url.options().entrySet().stream()
                .filter(option -> option.getKey().equalsIgnoreCase(name))
                .map(Map.Entry::getValue)
                .findFirst();
    }

    private Connection setUp(Connection connection) throws SQLException {
        MySqlSession.setUp(connection);
        // HikariCP aborts the busy connections when it closes, and this driver would send KILL
        return driver.equals(MARIADB)
                ? ConnectionProxy.replacing(connection, "abort", () -> {
                    DriverSocket.close(connection);
                    connection.close();
                })
                : connection;
    }

    /** A replica refuses a login that writes. It must still be seen, because the backend moves only to a host that was a replica. */
    private SqlSupplier<Connection> login(String hostsAndDatabase) {
        DataSource asInUrl = connections(hostsAndDatabase, Set.of());
        DataSource withoutWrites = connections(hostsAndDatabase, WRITING_AT_LOGIN);
        return () -> {
            try {
                return asInUrl.getConnection();
            } catch (SQLException e) {
                if (MySqlErrors.isOfReadOnlyServer(e)) {
                    return withoutWrites.getConnection();
                }
                throw e;
            }
        };
    }

    private DataSource connections(String hostsAndDatabase, Set<String> omitted) {
        Properties properties = new Properties();
        // a host that is off must leave a part of the 2 s of a request to the next one
        properties.putAll(oneAttempt(hosts().size() > 1 ? CONNECT_MILLIS / 2 : CONNECT_MILLIS));
        properties.putAll(DRIVER_DEFAULTS);
        url.options().forEach((option, value) -> {
            if (JdbcUrl.isForDriver(option) && omitted.stream().noneMatch(option::equalsIgnoreCase)) {
                properties.put(option, value);
            }
        });
        // the pool reconnects; Connector/J would delay each refusal by 4 s, and lose the settings of the session
        properties.put(AUTO_RECONNECT, "false");
        driverUrl.user().ifPresent(user -> properties.put("user", user));
        driverUrl.password().ifPresent(password -> properties.put("password", password));
        return new DriverDataSource(
                "jdbc:" + driverUrl.subprotocol() + ":" + hostsAndDatabase, driver.className(), properties, null, null);
    }

    /** The second timeout limits the login. Each request replaces it by its own timeout. */
    private static Map<String, String> oneAttempt(int millis) {
        return Map.of(
                "connectTimeout",
                Integer.toString(millis),
                "socketTimeout",
                Integer.toString(millis),
                AUTO_RECONNECT,
                "false");
    }
}

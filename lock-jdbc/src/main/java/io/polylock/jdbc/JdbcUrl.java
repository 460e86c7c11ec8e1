// SPDX-License-Identifier: Apache-2.0
package io.polylock.jdbc;

import com.zaxxer.hikari.HikariConfig;
import io.polylock.internal.support.Retention;
import io.polylock.spi.BackendUrl;
import java.util.Map;
import java.util.Optional;
import java.util.Properties;
import java.util.Set;
import java.util.TreeSet;
import javax.sql.DataSource;
import org.postgresql.Driver;
import org.postgresql.PGProperty;
import org.postgresql.ds.PGSimpleDataSource;

/** The settings in a {@code jdbc:postgresql:} URL. The driver gets the URL without the options of Polylock. Immutable. */
final class JdbcUrl {

    private static final String PREFIX = "polylock.";
    private static final String TABLE = PREFIX + "table";
    private static final String POOL = PREFIX + "pool";
    private static final String CREATE_TABLE = PREFIX + "createTable";
    private static final String RETENTION = PREFIX + Retention.OPTION;
    private static final Set<String> OPTIONS = new TreeSet<>(Set.of(TABLE, POOL, CREATE_TABLE, RETENTION));
    private static final int DEFAULT_POOL = 8;
    private static final int MAXIMUM_POOL = 256;
    private static final int DEFAULT_CONNECT_SECONDS = 2;
    private static final int MAXIMUM_CONNECT_SECONDS = 600;

    /** The least timeout that HikariCP accepts. Requests repeat their call of the pool until their own deadline. */
    static final int POOL_TIMEOUT_MILLIS = 250;

    /** The time in which the driver validates an idle connection of the pool. */
    static final int VALIDATION_TIMEOUT_MILLIS = 1_000;

    private static final long IDLE_MILLIS = 60_000;

    private final BackendUrl url;
    private final DriverUrl driverUrl;
    private final Properties driverProperties;

    private JdbcUrl(BackendUrl url) {
        this.url = url;
        for (String option : url.options().keySet()) {
            if (option.startsWith(PREFIX) && !OPTIONS.contains(option)) {
                throw new IllegalArgumentException("unknown option '" + option + "' in a jdbc URL; known options: "
                        + String.join(", ", OPTIONS) + ", and those of the PostgreSQL driver");
            }
        }
        this.driverUrl = DriverUrl.of(url.rest(), option -> !option.startsWith(PREFIX));
        if ((driverUrl.user().isPresent() && has(PGProperty.USER))
                || (driverUrl.password().isPresent() && has(PGProperty.PASSWORD))) {
            throw new IllegalArgumentException(
                    "a jdbc URL must name a user and a password once, before the host or as options, but not both");
        }
        this.driverProperties = Optional.ofNullable(Driver.parseURL(driverUrl.text(), new Properties()))
                .orElseThrow(() -> new IllegalArgumentException(
                        "the PostgreSQL driver cannot parse the jdbc URL; a port must be 1 to 65535"));
    }

    /**
     * Parses a URL.
     *
     * @throws IllegalArgumentException if it is invalid; the message says why and contains no password
     */
    static JdbcUrl of(BackendUrl url) {
        return new JdbcUrl(url);
    }

    /** The options of the backend. */
    JdbcOptions options() {
        return option(TABLE).map(JdbcOptions.DEFAULTS::withTable).orElse(JdbcOptions.DEFAULTS);
    }

    Retention retention() {
        return Retention.of(
                option(RETENTION).map(text -> Map.of(Retention.OPTION, text)).orElse(Map.of()));
    }

    /** Whether the backend creates the table if there is none. */
    boolean createsTable() {
        String text = option(CREATE_TABLE).orElse("false");
        if (!text.equals("true") && !text.equals("false")) {
            throw new IllegalArgumentException("option '" + CREATE_TABLE + "' must be true or false");
        }
        return text.equals("true");
    }

    /** The settings of a pool that opens no connection before the first request. */
    HikariConfig pool(DataSource connections) {
        HikariConfig pool = new HikariConfig();
        pool.setPoolName("polylock");
        pool.setDataSource(connections);
        pool.setMaximumPoolSize(poolSize());
        pool.setMinimumIdle(0);
        pool.setIdleTimeout(IDLE_MILLIS);
        pool.setConnectionTimeout(POOL_TIMEOUT_MILLIS);
        pool.setValidationTimeout(VALIDATION_TIMEOUT_MILLIS);
        // Without it HikariCP reads the level once, from its first connection. If that answer is late, no connection
        // ever works.
        pool.setTransactionIsolation("TRANSACTION_READ_COMMITTED");
        pool.setInitializationFailTimeout(-1);
        return pool;
    }

    /** A data source without a pool. */
    DataSource connections() {
        PGSimpleDataSource source = new PGSimpleDataSource();
        source.setURL(driverUrl.text());
        driverUrl.user().ifPresent(source::setUser);
        driverUrl.password().ifPresent(source::setPassword);
        int hosts = source.getServerNames().length;
        if (!has(PGProperty.CONNECT_TIMEOUT)) {
            // a host that is off must leave a part of the 2 s of a request to the next one
            source.setConnectTimeout(hosts > 1 ? 1 : DEFAULT_CONNECT_SECONDS);
        }
        if (!has(PGProperty.LOGIN_TIMEOUT)) {
            source.setLoginTimeout(hosts * Math.max(DEFAULT_CONNECT_SECONDS, seconds(PGProperty.CONNECT_TIMEOUT)));
        }
        if (!has(PGProperty.CANCEL_SIGNAL_TIMEOUT)) {
            source.setCancelSignalTimeout(DEFAULT_CONNECT_SECONDS);
        }
        if (!has(PGProperty.APPLICATION_NAME)) {
            source.setApplicationName("polylock");
        }
        if (!has(PGProperty.TCP_KEEP_ALIVE)) {
            source.setTcpKeepAlive(true);
        }
        return source;
    }

    /** Hosts, ports and database, for messages. */
    String server() {
        String hosts = driverProperties.getProperty("PGHOST", "localhost");
        String ports = driverProperties.getProperty("PGPORT", "5432");
        String[] host = hosts.split(",", -1);
        String[] port = ports.split(",", -1);
        StringBuilder server = new StringBuilder("PostgreSQL at ");
        for (int i = 0; i < host.length; i++) {
            server.append(i == 0 ? "" : ",").append(host[i]).append(':').append(i < port.length ? port[i] : port[0]);
        }
        return server.append('/')
                .append(driverProperties.getProperty("PGDBNAME", ""))
                .toString();
    }

    private int poolSize() {
        String text = option(POOL).orElse(Integer.toString(DEFAULT_POOL));
        int size = text.matches("[0-9]{1,9}") ? Integer.parseInt(text) : 0;
        if (size < 1 || size > MAXIMUM_POOL) {
            throw new IllegalArgumentException("option '" + POOL + "' must be 1 to " + MAXIMUM_POOL);
        }
        return size;
    }

    /** A timeout in the URL, or 0 if the URL has none. The value 0 in the URL means no limit and counts as the maximum. */
    private int seconds(PGProperty timeout) {
        return option(timeout.getName())
                .filter(text -> text.matches("[0-9]{1,9}"))
                .map(Integer::valueOf)
                .map(seconds -> seconds == 0 ? MAXIMUM_CONNECT_SECONDS : Math.min(seconds, MAXIMUM_CONNECT_SECONDS))
                .orElse(0);
    }

    private boolean has(PGProperty option) {
        return url.options().containsKey(option.getName());
    }

    private Optional<String> option(String name) {
        return Optional.ofNullable(url.options().get(name));
    }
}

// SPDX-License-Identifier: Apache-2.0
package io.polylock.jdbc.internal.table;

import com.zaxxer.hikari.HikariConfig;
import io.polylock.jdbc.internal.driver.DriverUrl;
import io.polylock.jdbc.internal.driver.UrlSyntax;
import io.polylock.jdbc.internal.pool.ConnectionSource;
import io.polylock.spi.BackendUrl;
import io.polylock.spi.support.Retention;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;

/** The parts of a JDBC URL that all databases share. The driver does not get the options of Polylock. Immutable. */
public final class JdbcUrl {

    /** The option for {@link TableSettings#pollInterval()}, in milliseconds. */
    public static final String POLL_INTERVAL = "polylock.pollInterval";

    private static final String PREFIX = "polylock.";
    private static final String TABLE = PREFIX + "table";
    private static final String POOL = PREFIX + "pool";
    private static final String CREATE_TABLE = PREFIX + "createTable";
    private static final String RETENTION = PREFIX + Retention.OPTION;
    private static final int DEFAULT_POOL = 8;
    private static final int MAXIMUM_POOL = 256;

    private final Map<String, String> options;
    private final DriverUrl driverUrl;

    /**
     * Parses a URL.
     *
     * @param ownOptions the options of Polylock that only this database has
     * @throws IllegalArgumentException if it is invalid; the message says why and contains no password
     */
    public JdbcUrl(BackendUrl url, UrlSyntax syntax, Set<String> ownOptions) {
        this.options = url.options();
        this.driverUrl = syntax.parse("jdbc:" + url.rest());
        Set<String> known = new TreeSet<>(ownOptions);
        known.addAll(Set.of(TABLE, POOL, CREATE_TABLE, RETENTION));
        for (String option : options.keySet()) {
            if (!isForDriver(option) && !known.contains(option)) {
                throw new IllegalArgumentException("unknown option '" + option + "' in a jdbc URL; known options: "
                        + String.join(", ", known) + ", and those of the driver");
            }
        }
        if ((driverUrl.user().isPresent() && options.containsKey("user"))
                || (driverUrl.password().isPresent() && options.containsKey("password"))) {
            throw new IllegalArgumentException(
                    "a jdbc URL must name a user and a password once, before the host or as options, but not both");
        }
    }

    /** Whether the driver gets an option, by its name. */
    public static boolean isForDriver(String option) {
        return !option.startsWith(PREFIX);
    }

    public DriverUrl driverUrl() {
        return driverUrl;
    }

    /** All options, decoded. */
    public Map<String, String> options() {
        return options;
    }

    public TableSettings settings() {
        TableSettings settings = TableSettings.of(LockTable.of(options.getOrDefault(TABLE, "polylock")))
                .withRetention(Retention.of(
                        options.containsKey(RETENTION) ? Map.of(Retention.OPTION, options.get(RETENTION)) : Map.of()));
        return number(POLL_INTERVAL)
                .map(millis -> settings.withPollInterval(Duration.ofMillis(millis)))
                .orElse(settings);
    }

    /** Whether the backend creates the table if there is none. */
    public boolean createsTable() {
        String text = options.getOrDefault(CREATE_TABLE, "false");
        if (!text.equals("true") && !text.equals("false")) {
            throw new IllegalArgumentException("option '" + CREATE_TABLE + "' must be true or false");
        }
        return text.equals("true");
    }

    /**
     * The settings for {@link ConnectionSource#openPool}.
     *
     * @param isolation the name of a constant of {@link java.sql.Connection}
     */
    public HikariConfig pool(String isolation) {
        int size = number(POOL).orElse(DEFAULT_POOL);
        if (size < 1 || size > MAXIMUM_POOL) {
            throw new IllegalArgumentException("option '" + POOL + "' must be 1 to " + MAXIMUM_POOL);
        }
        HikariConfig pool = new HikariConfig();
        pool.setMaximumPoolSize(size);
        pool.setTransactionIsolation(isolation);
        return pool;
    }

    /** Returns 0, which no option permits, for a value that is no number. */
    private Optional<Integer> number(String option) {
        return Optional.ofNullable(options.get(option))
                .map(text -> text.matches("[0-9]{1,9}") ? Integer.parseInt(text) : 0);
    }
}

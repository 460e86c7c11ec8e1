// SPDX-License-Identifier: Apache-2.0
package io.polylock.jdbc.internal.postgresql;

import com.zaxxer.hikari.util.DriverDataSource;
import io.polylock.jdbc.internal.driver.SqlSupplier;
import io.polylock.jdbc.internal.driver.UrlSyntax;
import io.polylock.jdbc.internal.pool.ConnectionSource;
import io.polylock.jdbc.internal.table.DatabaseUrl;
import io.polylock.jdbc.internal.table.JdbcUrl;
import io.polylock.spi.BackendUrl;
import java.sql.Connection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Properties;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import javax.sql.DataSource;
import org.postgresql.Driver;
import org.postgresql.PGProperty;
import org.postgresql.ds.PGSimpleDataSource;

/** The settings in a {@code jdbc:postgresql:} URL. Immutable. */
public final class PostgresUrl implements DatabaseUrl {

    /** Accepts {@code postgres:} too, because some hosting platforms use it. */
    public static final UrlSyntax SYNTAX = new UrlSyntax(
            List.of("postgresql", "postgres"),
            option -> PGProperty.forName(option) != null,
            deadline -> Map.of("loginTimeout", Integer.toString(Math.max(1, deadline.remainingMillis() / 1_000))));

    private static final int DEFAULT_CONNECT_SECONDS = 2;
    private static final int SILENT_SECONDS = 10;
    private static final int MAXIMUM_CONNECT_SECONDS = 600;

    private final JdbcUrl url;
    private final String text;
    private final Properties driverProperties;

    /**
     * Parses a URL.
     *
     * @throws IllegalArgumentException if it is invalid; the message says why and contains no password
     */
    public PostgresUrl(BackendUrl parsed) {
        this.url = new JdbcUrl(parsed, SYNTAX, Set.of());
        String options =
                url.driverUrl().options().stream().filter(JdbcUrl::isForDriver).collect(Collectors.joining("&"));
        this.text = "jdbc:postgresql:" + url.driverUrl().hostsAndDatabase() + (options.isEmpty() ? "" : "?" + options);
        this.driverProperties = Optional.ofNullable(Driver.parseURL(text, new Properties()))
                .orElseThrow(() -> new IllegalArgumentException(
                        "the PostgreSQL driver cannot parse the jdbc URL; a port must be 1 to 65535"));
    }

    @Override
    public JdbcUrl common() {
        return url;
    }

    @Override
    public ConnectionSource.Plan pool() {
        Map<String, SqlSupplier<Connection>> hosts = new LinkedHashMap<>();
        hosts().forEach(host -> hosts.put(host, connections(host)::getConnection));
        return new ConnectionSource.Plan(
                url.pool("TRANSACTION_READ_COMMITTED"), hosts, PostgresSession::node, SessionSettings::applyTo);
    }

    DataSource connections(String host) {
        PGSimpleDataSource source = new PGSimpleDataSource();
        source.setURL(text);
        url.driverUrl().user().ifPresent(source::setUser);
        url.driverUrl().password().ifPresent(source::setPassword);
        if (hosts().size() > 1) {
            int port = host.lastIndexOf(':');
            source.setServerNames(new String[] {host.substring(0, port)});
            source.setPortNumbers(new int[] {Integer.parseInt(host.substring(port + 1))});
            source.setTargetServerType("any"); // the backend must see the standbys too
            if (!url.options().containsKey(PGProperty.SOCKET_FACTORY.getName())) {
                // After a failed login the driver avoids a host in the whole JVM. The local address is part of
                // the key in that table, so the wildcard keeps the probes apart from the application.
                setDefault(source, PGProperty.LOCAL_SOCKET_ADDRESS, "0.0.0.0");
            }
        }
        int connect = seconds(PGProperty.CONNECT_TIMEOUT);
        // a host that is off must leave a part of the 2 s of a request to the next one
        setDefault(source, PGProperty.CONNECT_TIMEOUT, hosts().size() > 1 ? 1 : DEFAULT_CONNECT_SECONDS);
        setDefault(source, PGProperty.LOGIN_TIMEOUT, Math.max(DEFAULT_CONNECT_SECONDS, connect));
        // ends the thread of a login that the driver has given up; each statement sets its own limit
        setDefault(
                source,
                PGProperty.SOCKET_TIMEOUT,
                SILENT_SECONDS + Math.max(connect, seconds(PGProperty.LOGIN_TIMEOUT)));
        setDefault(source, PGProperty.CANCEL_SIGNAL_TIMEOUT, DEFAULT_CONNECT_SECONDS);
        setDefault(source, PGProperty.APPLICATION_NAME, "polylock");
        setDefault(source, PGProperty.TCP_KEEP_ALIVE, "true");
        return withOptionsOfPlugins(source);
    }

    /** The driver's data source drops the options that it does not know, such as {@code cloudSqlInstance} of a socket factory. */
    private DataSource withOptionsOfPlugins(PGSimpleDataSource source) {
        List<String> unknown = driverProperties.stringPropertyNames().stream()
                .filter(name -> PGProperty.forName(name) == null)
                .toList();
        if (unknown.isEmpty()) {
            return source;
        }
        Properties properties = new Properties();
        unknown.forEach(name -> properties.put(name, driverProperties.getProperty(name)));
        for (PGProperty known : PGProperty.values()) {
            Optional.ofNullable(source.getProperty(known)).ifPresent(value -> properties.put(known.getName(), value));
        }
        return new DriverDataSource(
                source.getUrl().split("\\?", 2)[0],
                Driver.class.getName(),
                properties,
                source.getUser(),
                source.getPassword());
    }

    @Override
    public String server() {
        return "PostgreSQL at " + String.join(",", hosts()) + "/" + driverProperties.getProperty("PGDBNAME", "");
    }

    /** Each with its port. */
    List<String> hosts() {
        String[] hosts = driverProperties.getProperty("PGHOST", "localhost").split(",", -1);
        String[] ports = driverProperties.getProperty("PGPORT", "5432").split(",", -1);
        return IntStream.range(0, hosts.length)
                .mapToObj(i -> hosts[i] + ":" + ports[i < ports.length ? i : 0])
                .toList();
    }

    /** The timeout in the URL, or 0 if the URL has none. The value 0 in the URL means no limit and counts as the maximum. */
    private int seconds(PGProperty timeout) {
        return Optional.ofNullable(url.options().get(timeout.getName()))
                .filter(value -> value.matches("[0-9]{1,9}"))
                .map(Integer::valueOf)
                .map(seconds -> seconds == 0 ? MAXIMUM_CONNECT_SECONDS : Math.min(seconds, MAXIMUM_CONNECT_SECONDS))
                .orElse(0);
    }

    private void setDefault(PGSimpleDataSource source, PGProperty option, Object value) {
        if (!url.options().containsKey(option.getName())) {
            source.setProperty(option, value.toString());
        }
    }
}

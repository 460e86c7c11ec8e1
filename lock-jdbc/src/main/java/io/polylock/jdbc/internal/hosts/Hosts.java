// SPDX-License-Identifier: Apache-2.0
package io.polylock.jdbc.internal.hosts;

import io.polylock.jdbc.internal.driver.LentConnection;
import io.polylock.jdbc.internal.driver.SqlSupplier;
import io.polylock.jdbc.internal.driver.TimedConnection;
import io.polylock.jdbc.internal.hosts.Node.Role;
import io.polylock.spi.Deadline;
import io.polylock.spi.support.BackendThreads;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.Executor;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;

/**
 * The hosts of a URL. Thread-safe.
 *
 * @param connectors by the name of the host, in the order of the URL
 */
public record Hosts(Map<String, SqlSupplier<Connection>> connectors, Node.Reader reader, BackendThreads threads) {

    static final Duration SURVEY_TIME = Duration.ofSeconds(5);

    /**
     * Once a primary has answered, the other hosts get only this time. A silent host would otherwise use up the timeout of the waiting
     * request.
     */
    private static final Duration AFTER_PRIMARY = Duration.ofSeconds(1);

    /** A new connection, and the server that it has reached. */
    record Contact(Connection connection, Node node) {}

    /** The answers of the hosts that were reached in time, and the failures of the others. */
    record Survey(Map<String, Node> nodes, Map<String, SQLException> failures) {

        boolean has(String host, Role role) {
            return nodes.containsKey(host) && node(host).role() == role;
        }

        Node node(String host) {
            return Optional.ofNullable(nodes.get(host)).orElseThrow();
        }
    }

    List<String> names() {
        return List.copyOf(connectors.keySet());
    }

    Contact contact(String host) throws SQLException {
        Connection connection = Objects.requireNonNull(connectors.get(host)).get();
        try {
            return new Contact(
                    connection, TimedConnection.probe(connection, () -> reader.read(connection, threads.clock())));
        } catch (SQLException | RuntimeException e) {
            LentConnection.abort(connection);
            throw e;
        }
    }

    Executor pool() {
        return threads.pool("hosts");
    }

    /**
     * Asks hosts at the same time, each on a thread and a connection of its own.
     *
     * @throws RejectedExecutionException if a host could not be asked, because it would otherwise count as unreachable
     */
    Survey survey(Collection<String> hosts) {
        BlockingQueue<Survey> answers = new LinkedBlockingQueue<>();
        hosts.forEach(host -> pool().execute(() -> answers.add(ask(host))));
        Survey all = new Survey(new HashMap<>(), new HashMap<>());
        Deadline end = Deadline.in(SURVEY_TIME);
        try {
            for (int left = hosts.size(); left > 0; left--) {
                Survey answer = answers.poll(end.remainingNanos(), TimeUnit.NANOSECONDS);
                if (answer != null) {
                    all.nodes.putAll(answer.nodes);
                    all.failures.putAll(answer.failures);
                }
                end = hosts.stream().anyMatch(host -> all.has(host, Role.PRIMARY)) ? end.within(AFTER_PRIMARY) : end;
            }
        } catch (InterruptedException closed) {
            Thread.currentThread().interrupt();
        }
        return all;
    }

    private Survey ask(String host) {
        try {
            Contact contact = contact(host);
            contact.connection.close();
            return new Survey(Map.of(host, contact.node), Map.of());
        } catch (SQLException e) {
            return new Survey(Map.of(), Map.of(host, e));
        } catch (RuntimeException e) {
            return new Survey(Map.of(), Map.of(host, new SQLException("the driver has failed", e)));
        }
    }
}

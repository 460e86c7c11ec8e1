// SPDX-License-Identifier: Apache-2.0
package io.polylock.jdbc.internal.operation;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.polylock.engine.internal.support.BestEffort;
import io.polylock.jdbc.internal.driver.SqlErrors;
import io.polylock.jdbc.internal.driver.TimedConnection;
import io.polylock.jdbc.internal.hosts.Node;
import io.polylock.jdbc.internal.pool.ConnectionSource;
import io.polylock.jdbc.internal.pool.PoolCopy;
import io.polylock.spi.Deadline;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/**
 * Chooses the source of the connections, and decides whether an operation uses a connection or borrows another. Thread-safe.
 *
 * <ol>
 *   <li>The pool of a URL chooses the host of each connection itself.
 *   <li>A HikariCP pool with a list of hosts is replaced by such a pool, a {@link PoolCopy}. The copy is given up if it has never reached
 *       the primary, and fails to while a connection of the original works there. An outage fails both, and so decides nothing.
 *       Later the original stands in while the primary has no connection left for the copy, but only with connections to that host.
 *   <li>Any other data source is used as it is, with a {@link LentHostCheck}.
 * </ol>
 */
final class ConnectionChoice {

    /**
     * The timeout on a connection of the application's pool. It is long, because after a timeout the driver marks the host as dead,
     * also for the application.
     */
    private static final Duration COMPARISON_TIME_LIMIT = Duration.ofSeconds(30);

    private static final Duration WAIT_FOR_COMPARISON = Duration.ofSeconds(2);

    private final ConnectionSource given;
    private final DialectSource dialects;
    private final LentHostCheck lentHosts;
    private final PrimarySearch primarySearch;

    private volatile boolean isOpened;
    private volatile Optional<PoolCopy> copy = Optional.empty();

    /** The host of the last connection of the copy. Empty until the copy has reached the primary. */
    private volatile Optional<String> primaryOfCopy = Optional.empty();

    @GuardedBy("this")
    private CompletableFuture<Boolean> comparison = CompletableFuture.completedFuture(false);

    ConnectionChoice(ConnectionSource given, DialectSource dialects) {
        this.given = given;
        this.dialects = dialects;
        this.lentHosts = new LentHostCheck(given, dialects);
        this.primarySearch = new PrimarySearch(given.threads().clock());
    }

    /** The source that is in use. Does not block. */
    ConnectionSource current() {
        if (!isOpened) {
            open();
        }
        return copy.filter(present -> !given.pool().isClosed())
                .filter(present -> primaryOfCopy.isEmpty() || !present.isLockedOut())
                .map(PoolCopy::source)
                .orElse(given);
    }

    /**
     * Returns the source of the next connection. If the application has reconfigured its pool, the copy first adopts the change or is
     * closed.
     */
    ConnectionSource next() {
        if (copy.filter(PoolCopy::isOutdated).isPresent()) {
            close();
        } else if (primaryOfCopy.isPresent()) {
            copy.ifPresent(PoolCopy::adoptSettings);
        }
        return current();
    }

    /**
     * Copies the application's pool if it needs a copy. That waits for the first request, because the application may configure its
     * pool until then.
     */
    private synchronized void open() {
        if (!isOpened) {
            copy = PoolCopy.of(given);
            isOpened = true;
        }
    }

    /**
     * Returns false if the source or the connection was given up, so that the operation must borrow another connection.
     *
     * @throws io.polylock.LockBackendException if the connection leads to a wrong host
     */
    boolean accepts(ConnectionSource source, BorrowedConnection borrowed, Deadline deadline) throws SQLException {
        if (!source.pool().isOwn()) {
            if (copy.isPresent() && !primaryOfCopy.equals(Optional.of(borrowed.host()))) {
                throw dialects.errors().formerPrimary();
            }
            lentHosts.checkBefore(borrowed, deadline);
        } else if (isCopyUnproven()) {
            if (isOnPrimary(borrowed.connection())) {
                primaryOfCopy = Optional.of(borrowed.host());
            } else {
                long nanos = deadline.share(2, Duration.ZERO)
                        .within(WAIT_FOR_COMPARISON)
                        .remainingNanos();
                var _ = given.threads().await(startComparison(), Duration.ofNanos(nanos));
            }
            new TimedConnection(borrowed.connection(), deadline).limitWait();
            return source.equals(next());
        } else if (copy.filter(present -> present.hasFormerUser(borrowed.lent()))
                .isPresent()) {
            source.pool().replaceConnections();
            return false;
        } else if (copy.isPresent()) {
            primaryOfCopy = Optional.of(borrowed.host());
        }
        return true;
    }

    LentHostCheck lentHosts() {
        return lentHosts;
    }

    /** To be called when the current source has lent no connection in time. */
    void reportNoConnection() {
        if (isCopyUnproven()
                && current()
                        .pool()
                        .failure()
                        .filter(failure -> !SqlErrors.isUnsafeSetup(failure))
                        .isPresent()) {
            var _ = startComparison();
        }
    }

    Search newSearch() {
        return new Search();
    }

    /** The search of one operation for a connection to the primary in an application's pool. */
    final class Search {

        private Optional<Deadline> end = Optional.empty();

        /**
         * A connection has led to a wrong host. Returns whether the operation closes it and borrows another. While searches are
         * paused, the operation fails and the pool keeps the connection.
         */
        boolean continuesAfter(BorrowedConnection outdated, PendingOperation<?> pending) {
            end = end.or(() -> primarySearch.start(pending.deadline()));
            if (end.isEmpty()) {
                outdated.keepOutdated();
                return false;
            }
            return pending.discards().add(Discards.Reason.READ_ONLY)
                            <= given.pool().concurrency()
                    && !end.get().hasPassed();
        }

        void succeed() {
            end.ifPresent(started -> primarySearch.found());
        }
    }

    /** Closes the copy, and opens no other. */
    void close() {
        Optional<PoolCopy> last;
        synchronized (this) {
            last = copy;
            copy = Optional.empty();
            isOpened = true;
        }
        last.ifPresent(PoolCopy::close);
    }

    private boolean isCopyUnproven() {
        return primaryOfCopy.isEmpty() && copy.isPresent();
    }

    /**
     * Starts to test whether the application's pool reaches the primary although its copy does not. The test has its own thread,
     * because that pool may block for long.
     */
    private synchronized CompletableFuture<Boolean> startComparison() {
        if (comparison.isDone()) {
            CompletableFuture<Boolean> ended = new CompletableFuture<>();
            // A failure is not logged, because the message of a pool may quote its URL.
            if (given.threads()
                    .tryExecute(
                            "choice", () -> ended.complete(BestEffort.quietly(this::giveUpCopyIfOnlyOriginalWorks)))) {
                comparison = ended;
            }
        }
        return comparison;
    }

    private void giveUpCopyIfOnlyOriginalWorks() throws SQLException {
        BorrowedConnection lent = new BorrowedConnection(given.forOperations().getConnection());
        try {
            if (lent.makeIdle(dialects.of(lent.connection()))) {
                lent.prepare(Deadline.in(COMPARISON_TIME_LIMIT));
                // The primary must answer before and after the attempt of the copy, or it may have started or stopped
                // in between.
                if (isOnPrimary(lent.connection())
                        && copyFails()
                        && isOnPrimary(lent.connection())
                        && isCopyUnproven()) {
                    close();
                }
            }
        } catch (SQLException e) {
            lent.markBroken();
            throw e;
        } finally {
            lent.giveBack();
        }
    }

    private boolean copyFails() {
        try (Connection own = copy.orElseThrow().source().forListening().getConnection()) {
            return !TimedConnection.probe(own, () -> isOnPrimary(own));
        } catch (SQLException e) {
            return !SqlErrors.isUnsafeSetup(e);
        }
    }

    private boolean isOnPrimary(Connection connection) throws SQLException {
        return dialects.of(connection).node(connection, given.threads().clock()).role() == Node.Role.PRIMARY;
    }
}

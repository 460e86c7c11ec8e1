// SPDX-License-Identifier: Apache-2.0
package io.polylock.jdbc.internal.driver;

import io.polylock.engine.internal.support.BestEffort;
import io.polylock.spi.Deadline;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executor;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.locks.Lock;

/**
 * Aborts a connection of MariaDB's driver with several hosts. That driver takes a connection that breaks in a statement for a failed host.
 * It then avoids the primary for a minute, and may repeat the transaction. So the statement is cancelled first, and the connection ends
 * under the driver's lock.
 */
public final class MariaDbFailoverAbort {

    private static final Duration TIME_TO_CANCEL = Duration.ofSeconds(1);
    private static final Duration TIME_TO_LOG_IN = Duration.ofSeconds(3);
    private static final Duration LONGEST_STATEMENT = Duration.ofDays(1);
    private static final List<DriverValue> LOCK = List.of(DriverValue.of("org.mariadb.jdbc.Connection", "lock"));

    private MariaDbFailoverAbort() {}

    /**
     * Ends the connection and its session.
     *
     * @param background runs the steps that may wait for the server or the holder
     */
    public static void run(Connection connection, Executor background) {
        Optional<Lock> ofDriver = DriverValue.read(LOCK, connection, Lock.class);
        Optional<Lock> held = ofDriver.filter(lock -> lock.tryLock() || lockAfterCancel(connection, lock, background));
        try {
            LentConnection.abort(connection);
            LentConnection.closeInDriver(connection);
        } finally {
            held.ifPresent(Lock::unlock);
        }
        if (held.isEmpty()) {
            ofDriver.ifPresent(
                    lock -> background.execute(() -> BestEffort.quietly(() -> closeAfterStatement(connection, lock))));
        }
    }

    /** The broken statement reconnects although the connection is closed, and no later {@code close} would end its new session. */
    private static void closeAfterStatement(Connection connection, Lock lock) throws InterruptedException {
        if (lock.tryLock(LONGEST_STATEMENT.toSeconds(), TimeUnit.SECONDS)) {
            try {
                FailoverProxy.closeAgain(connection);
            } finally {
                lock.unlock();
            }
        }
    }

    private static boolean lockAfterCancel(Connection connection, Lock lock, Executor background) {
        try {
            // A cancellation ends whichever statement runs, and a batch goes on with its next one.
            Statement any = connection.createStatement();
            // The lock is unfair, so a loop of statements could take it again and again.
            Runnable endOfRefusal = FailoverProxy.refuseStatements(connection);
            try {
                Deadline deadline = Deadline.in(TIME_TO_CANCEL);
                while (!deadline.hasPassed()) {
                    cancel(any, background);
                    if (lock.tryLock(50, TimeUnit.MILLISECONDS)) {
                        return true;
                    }
                }
                return false;
            } finally {
                endOfRefusal.run();
            }
        } catch (SQLException | ExecutionException | TimeoutException e) {
            return false;
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            return false;
        }
    }

    /** The driver logs in for each cancellation, and would wait for a silent server once here and once in the abort. */
    private static void cancel(Statement statement, Executor background)
            throws ExecutionException, InterruptedException, TimeoutException {
        FutureTask<Boolean> cancellation = new FutureTask<>(() -> {
            statement.cancel();
            return true;
        });
        background.execute(cancellation);
        cancellation.get(TIME_TO_LOG_IN.toMillis(), TimeUnit.MILLISECONDS);
    }
}

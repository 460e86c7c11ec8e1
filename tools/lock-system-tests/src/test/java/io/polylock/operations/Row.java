// SPDX-License-Identifier: Apache-2.0
package io.polylock.operations;

import static org.assertj.core.api.Assertions.assertThat;

import io.polylock.LockManager;
import io.polylock.ManagerOptions;
import java.util.concurrent.locks.Lock;
import java.util.concurrent.locks.ReadWriteLock;
import java.util.concurrent.locks.ReentrantReadWriteLock;
import java.util.function.BiConsumer;
import java.util.function.BiFunction;
import java.util.function.Supplier;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.DynamicTest;

/**
 * One procedure on one deployment, with its expected result.
 *
 * @param setup names the servers and the client; the manual omits a variant in parentheses
 * @param operation names the procedure
 * @param servers starts the servers
 * @param procedure does the work of the operator, and returns when the servers are in their final state
 * @param expected the worst result that is right
 * @param turn is held while the row runs as a test
 */
record Row<D extends Deployment>(
        String setup,
        String operation,
        Supplier<D> servers,
        BiConsumer<D, Trial> procedure,
        Expected expected,
        Lock turn) {

    private static final ReadWriteLock MACHINE = new ReentrantReadWriteLock(true);

    /** A row that runs at the same time as others. */
    Row(String setup, String operation, Supplier<D> servers, BiConsumer<D, Trial> procedure, Expected expected) {
        this(setup, operation, servers, procedure, expected, MACHINE.readLock());
    }

    /** The same row, but beside no other. The servers of all rows together would overload a small machine. */
    Row<D> alone() {
        return new Row<>(setup, operation, servers, procedure, expected, MACHINE.writeLock());
    }

    private Result runInTurn() {
        turn.lock();
        try {
            return run(LockManager::open);
        } finally {
            turn.unlock();
        }
    }

    /**
     * Starts the servers and runs the procedure under traffic.
     *
     * @param opener opens a manager for a URL
     */
    Result run(BiFunction<String, ManagerOptions, LockManager> opener) {
        try (D deployment = servers.get();
                Trial trial = new Trial(deployment, opener)) {
            return trial.run(() -> procedure.accept(deployment, trial));
        }
    }

    /** Returns the rows that {@code -Dpolylock.operations} selects, as tests. */
    static Stream<DynamicTest> tests(Stream<Row<?>> rows) {
        Pattern selected = Pattern.compile(System.getProperty("polylock.operations", ""));
        return DynamicTest.stream(
                rows.filter(row -> selected.matcher(row.toString()).find()), Row::toString, row -> {
                    Result result = row.runInTurn();
                    System.out.println("operations: " + row + ": " + result);
                    assertThat(row.expected().violations(result))
                            .as(row.toString())
                            .isEmpty();
                });
    }

    /** The line of the table in the manual. */
    String tableLine() {
        return "| %s | %s | %s | %s s |"
                .formatted(
                        setup.replaceFirst(" \\(.*", ""),
                        operation,
                        expected.harm(),
                        expected.longestWait().toSeconds());
    }

    @Override
    public String toString() {
        return setup + ": " + operation;
    }
}

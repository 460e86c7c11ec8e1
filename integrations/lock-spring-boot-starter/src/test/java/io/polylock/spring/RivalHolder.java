// SPDX-License-Identifier: Apache-2.0
package io.polylock.spring;

import static io.polylock.spring.RunningShop.PATIENCE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;

import io.polylock.Lease;
import io.polylock.LeaseLostException;
import io.polylock.LockManager;
import io.polylock.jdbc.ClaimRefusedException;
import io.polylock.jdbc.Fence;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import org.springframework.core.NestedExceptionUtils;

/**
 * Another holder of the lock "a", who adds ten to the counter behind the fence. It has its lock from a store of its own, as after a
 * failover that leaves two primaries. The store of the shop still confirms each lease, so only the fence can refuse one of the two.
 */
record RivalHolder(RunningShop shop) {

    private static final String STORE = "memory:RivalHolder";

    /** Gets the lock before the call. The call lets it try to commit after its own read, and then adds one. */
    void assertIsRefusedBy(Consumer<Runnable> call) {
        long before = shop.count();
        List<Throwable> refusals = new ArrayList<>();
        holding((fence, connection, leases) -> {
            fence.claim(connection, PATIENCE, leases);
            connection.setAutoCommit(false);
            call.accept(() -> refusals.add(catchThrowable(() -> {
                try {
                    addTen(connection);
                    fence.confirm(connection, leases);
                    connection.commit();
                } finally {
                    connection.rollback();
                }
            })));
        });

        assertThat(refusals)
                .as("the refusal of the earlier holder")
                .singleElement()
                .isInstanceOf(LeaseLostException.class);
        assertThat(shop.count()).isEqualTo(before + 1);
    }

    /** The call lets it get the lock and commit, while the call stands still. Then the call tries to store something. */
    void assertOvertakes(Consumer<Runnable> call) {
        AtomicLong stored = new AtomicLong(-1);

        Throwable refusal = catchThrowable(() -> call.accept(() -> {
            holding((fence, connection, leases) -> fence.run(connection, Duration.ZERO, leases, RivalHolder::addTen));
            stored.set(shop.count());
        }));

        assertThat(refusal).as("the refusal of the earlier holder").isNotNull();
        if (!isSnapshotIsolationOfMariaDb(refusal)) {
            // Unless the data source is a plain pool, each transaction claims again before it begins.
            assertThat(refusal).isInstanceOfAny(LeaseLostException.class, ClaimRefusedException.class);
        }
        assertThat(shop.count()).isEqualTo(stored.get());
    }

    /** That server may refuse the write before the fence can. */
    private static boolean isSnapshotIsolationOfMariaDb(Throwable refusal) {
        return NestedExceptionUtils.getMostSpecificCause(refusal) instanceof SQLException error
                && error.getErrorCode() == 1020;
    }

    private interface Steps {
        void run(Fence fence, Connection connection, List<Lease> leases) throws SQLException;
    }

    private void holding(Steps steps) {
        try (LockManager locks = LockManager.open(STORE);
                Lease lease = locks.lock("a").acquire(PATIENCE);
                Connection connection = shop.database.getConnection()) {
            steps.run(Fence.of(shop.database), connection, List.of(lease));
        } catch (SQLException | InterruptedException e) {
            throw new AssertionError(e);
        }
    }

    private static void addTen(Connection connection) throws SQLException {
        try (Statement statement = connection.createStatement()) {
            statement.executeUpdate("UPDATE tally SET n = n + 10");
        }
    }
}

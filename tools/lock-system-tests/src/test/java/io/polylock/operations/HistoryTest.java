// SPDX-License-Identifier: Apache-2.0
package io.polylock.operations;

import static org.assertj.core.api.Assertions.assertThat;

import io.polylock.Lease;
import io.polylock.LockManager;
import java.util.UUID;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** A smaller fencing token counts as an overlap only if two primaries have answered concurrent calls. */
class HistoryTest {

    private final String url = "memory:" + UUID.randomUUID();
    private final History history = new History();
    private final Client separate = client("separate");
    private final Client running = client("running");

    @AfterEach
    void close() {
        separate.close();
        running.close();
    }

    @Test
    void aLateAnswerOfTheOldPrimaryIsAnOverlap() throws InterruptedException {
        separate.markCutOff();

        addGrants(5);

        assertThat(history.wrongTokens()).isEmpty();
        assertThat(history.overlaps())
                .singleElement()
                .matches(overlap -> overlap.first().isCutOff());
    }

    @Test
    void theTokenOfALaterCallIsWrongAlsoOnTheOldPrimary() throws InterruptedException {
        separate.markCutOff();

        addGrants(25);

        assertThat(history.wrongTokens()).hasSize(1);
    }

    @Test
    void theTokenOfAConcurrentCallIsWrongOnOnePrimary() throws InterruptedException {
        addGrants(5);

        assertThat(history.wrongTokens()).hasSize(1);
    }

    /** One call lasts from 10 to 20 ns. That of the separate client begins at the given time, and ends at 30 ns with a smaller token. */
    private void addGrants(long sentNanos) throws InterruptedException {
        try (LockManager locks = LockManager.open(url)) {
            long start = System.nanoTime() - 100;
            Lease smaller = locks.lock("a").tryAcquire().orElseThrow();
            history.add(new Call(separate, "a", start + sentNanos, start + 30), smaller)
                    .release();
            try (Lease larger = locks.lock("a").tryAcquire().orElseThrow()) {
                history.add(new Call(running, "a", start + 10, start + 20), larger);
            }
        }
    }

    private Client client(String name) {
        return new Client(name, history, Traffic.USUAL, options -> LockManager.open(url, options));
    }
}

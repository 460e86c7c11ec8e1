// SPDX-License-Identifier: Apache-2.0
package com.example.recipes;

import static org.assertj.core.api.Assertions.assertThat;

import io.polylock.Leadership;
import io.polylock.LockManager;
import io.polylock.servers.testing.Eventually;
import java.time.Duration;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Semaphore;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;

/** A loop runs for one of two candidates, and for the other one after the first has stopped. */
class LeaderTest {

    private static final Duration LIMIT = Duration.ofSeconds(30);

    @AutoClose
    private final LockManager locks = LockManager.open("memory:leader");

    private final Outbox outbox = new Outbox();

    private static final class Outbox {

        final Set<Long> terms = ConcurrentHashMap.newKeySet();

        void publishNext(long token) throws InterruptedException {
            terms.add(token);
            new Semaphore(0).acquire();
        }
    }

    private Leadership startPublisher() {
        // snippet: leader
        Leadership leadership = locks.lock("outbox").lead(lease -> {
            while (!Thread.currentThread().isInterrupted()) {
                outbox.publishNext(lease.fencingToken().orElseThrow());
            }
        });
        // end
        return leadership;
    }

    @Test
    void theNextCandidateLeadsAfterTheFirstIsClosed() {
        Leadership first = startPublisher();
        Eventually.until(LIMIT, () -> outbox.terms.size() == 1);
        Leadership second = startPublisher();
        assertThat(second.isLeader()).isFalse();

        first.close();

        Eventually.until(LIMIT, () -> outbox.terms.size() == 2);
        assertThat(second.isLeader()).isTrue();
    }
}

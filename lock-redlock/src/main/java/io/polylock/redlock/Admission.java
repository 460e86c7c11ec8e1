// SPDX-License-Identifier: Apache-2.0
package io.polylock.redlock;

import io.polylock.LockBackendException;
import io.polylock.LockBackendException.Outcome;
import io.polylock.internal.support.Deadline;
import io.polylock.spi.LockRequest;
import java.time.Duration;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;

/**
 * Limits how many requests of one kind are under way on the nodes. The others wait here, within their own time limit. In the queues of
 * the nodes they would exceed the much shorter node deadline, so that healthy nodes would count as down. Thread-safe.
 */
final class Admission {

    /** Enough to fill the batches of the nodes, and few enough for two cores to serve within the node deadline. */
    private static final int MOST_UNDER_WAY = 48;

    private final Semaphore permits = new Semaphore(MOST_UNDER_WAY, true);

    /** Runs a request, whose time limit is shortened by its wait. A quarter of the limit is kept for the nodes. */
    <T> T run(LockRequest request, Function<LockRequest, T> send) {
        // a free permit is taken on an interrupted thread too, which may have to release a lock
        LockRequest admitted = !permits.hasQueuedThreads() && permits.tryAcquire() ? request : awaitPermit(request);
        try {
            return send.apply(admitted);
        } finally {
            permits.release();
        }
    }

    private LockRequest awaitPermit(LockRequest request) {
        Deadline deadline = Deadline.in(request.answerWithin());
        try {
            if (permits.tryAcquire(deadline.remainingNanos() / 4 * 3, TimeUnit.NANOSECONDS)) {
                return request.withAnswerWithin(Duration.ofNanos(Math.max(1, deadline.remainingNanos())));
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new LockBackendException(
                    Outcome.NOT_APPLIED,
                    "interrupted before the request for lock '" + request.name() + "' was sent",
                    e);
        }
        throw new LockBackendException(
                Outcome.NOT_APPLIED,
                "the request for lock '" + request.name()
                        + "' was not sent, because the quorum did not answer those before it in time");
    }
}

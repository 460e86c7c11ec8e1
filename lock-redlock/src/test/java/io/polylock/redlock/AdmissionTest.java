// SPDX-License-Identifier: Apache-2.0
package io.polylock.redlock;

import static io.polylock.servers.testing.TestRequests.failure;
import static io.polylock.servers.testing.TestRequests.fresh;
import static io.polylock.servers.testing.TestRequests.token;
import static org.assertj.core.api.Assertions.assertThat;

import io.polylock.LockBackendException;
import io.polylock.LockBackendException.Outcome;
import io.polylock.memory.MemoryStore;
import io.polylock.spi.Acquisition;
import io.polylock.spi.LockBackend;
import io.polylock.spi.LockClock;
import io.polylock.spi.Ownership;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** A quorum with more callers than it has requests under way. */
class AdmissionTest {

    private static final Duration LONG = Duration.ofSeconds(30);

    @Test
    void aRequestOverTheLimitIsNotSentAndDelaysNoRelease() throws Exception {
        MemoryStore store = MemoryStore.on(LockClock.system());
        CountDownLatch underWay = new CountDownLatch(48);
        Semaphore answers = new Semaphore(0);
        LockBackend node = InterceptedBackend.withSplitPhase(store, (operation, bound) -> {
            if (operation.equals("join") && underWay.getCount() > 0) {
                underWay.countDown();
                answers.acquireUninterruptibly();
            }
        });
        ExecutorService threads = Executors.newCachedThreadPool();
        try (RedlockBackend quorum = RedlockBackend.of(List.of(node), RedlockOptions.DEFAULTS.withNodeDeadline(LONG))) {
            quorum.initialise(LONG);
            quorum.release(fresh("warm-up")
                    .withAnswerWithin(LONG)); // a node that has answered is asked on the thread of the caller
            List<Future<Acquisition>> admitted = IntStream.range(0, 48)
                    .mapToObj(i ->
                            threads.submit(() -> quorum.tryAcquire(fresh("" + i).withAnswerWithin(LONG))))
                    .toList();
            assertThat(underWay.await(LONG.toSeconds(), TimeUnit.SECONDS)).isTrue();

            LockBackendException refused =
                    failure(() -> quorum.tryAcquire(fresh("next").withAnswerWithin(Duration.ofMillis(50))));

            assertThat(refused.outcome()).isEqualTo(Outcome.NOT_APPLIED);
            assertThat(quorum.release(fresh("next"))).isEqualTo(Ownership.ABSENT);
            answers.release(48);
            for (Future<Acquisition> each : admitted) {
                token(each.get());
            }
            token(quorum.tryAcquire(fresh("next")));
        } finally {
            answers.release(48);
            threads.shutdownNow();
        }
    }
}

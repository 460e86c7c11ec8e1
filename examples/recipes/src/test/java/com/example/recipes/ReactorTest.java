// SPDX-License-Identifier: Apache-2.0
package com.example.recipes;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.polylock.DistributedLock;
import io.polylock.Lease;
import io.polylock.LockManager;
import io.polylock.servers.testing.Eventually;
import io.polylock.servers.testing.TestManagers;
import java.time.Duration;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import reactor.core.Disposable;
import reactor.core.publisher.Mono;

/** A Mono runs under a lock, and leaves no lock behind when it is cancelled. */
class ReactorTest {

    private static final Duration LIMIT = Duration.ofSeconds(30);

    @AutoClose
    private final LockManager locks = TestManagers.open("memory:reactor");

    private final DistributedLock lock = locks.lock("orders/42");

    // snippet: reactor
    static <T> Mono<T> underLock(DistributedLock lock, Function<Lease, Mono<T>> work) {
        return Mono.fromFuture(() ->
                lock.callAsync(Duration.ofSeconds(5), lease -> work.apply(lease).toFuture()));
    }
    // end

    @Test
    void theLockIsHeldUntilTheWorkHasEnded() {
        Mono<Boolean> held =
                underLock(lock, lease -> Mono.delay(Duration.ofMillis(20)).map(tick -> lease.isHeld() && isTaken()));

        assertThat(held.block(LIMIT)).isTrue();
        assertThat(held.block(LIMIT)).as("the same Mono, subscribed again").isTrue();
        assertThat(isTaken()).isFalse();
    }

    @Test
    void aFailureOfTheWorkArrivesAndTheLockIsFree() {
        Mono<String> failing = underLock(lock, lease -> Mono.error(new IllegalStateException("no paper")));

        assertThatThrownBy(() -> failing.block(LIMIT))
                .isInstanceOf(IllegalStateException.class)
                .hasMessage("no paper");
        assertThat(isTaken()).isFalse();
    }

    @Test
    void cancellingWhileTheWorkRunsCancelsTheWorkAndFreesTheLock() throws Exception {
        CountDownLatch started = new CountDownLatch(1);
        CountDownLatch cancelled = new CountDownLatch(1);
        Disposable subscription = underLock(
                        lock,
                        lease -> Mono.never()
                                .doOnSubscribe(work -> started.countDown())
                                .doOnCancel(cancelled::countDown))
                .subscribe();
        assertThat(started.await(30, TimeUnit.SECONDS)).isTrue();

        subscription.dispose();

        assertThat(cancelled.await(30, TimeUnit.SECONDS)).isTrue();
        Eventually.until(LIMIT, () -> !isTaken());
    }

    @Test
    void cancellingDuringTheWaitEndsTheWait() throws Exception {
        CountDownLatch started = new CountDownLatch(1);
        Disposable subscription;
        try (Lease other = lock.acquire(LIMIT)) {
            assertThat(other.isHeld()).isTrue();
            subscription = underLock(lock, lease -> Mono.fromRunnable(started::countDown))
                    .subscribe();
            subscription.dispose();
        }

        lock.acquire(LIMIT).close(); // after the call that was cancelled, if it still waits
        assertThat(started.getCount()).isEqualTo(1);
    }

    private boolean isTaken() {
        return locks.holder("orders/42").isPresent();
    }
}

// SPDX-License-Identifier: Apache-2.0
package io.polylock.engine.internal.concurrent;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(30)
class DaemonThreadPoolsTest {

    private final DaemonThreadPools daemonThreadPools = new DaemonThreadPools("lanes-test");
    private final CountDownLatch never = new CountDownLatch(1);

    @Test
    void namesItsDaemonThreads() throws Exception {
        ExecutorService pool = daemonThreadPools.open("a", 1);
        Thread thread = pool.submit(Thread::currentThread).get(10, TimeUnit.SECONDS);
        assertThat(thread.getName()).isEqualTo("lanes-test-a-1");
        assertThat(thread.isDaemon()).isTrue();
        daemonThreadPools.close();
    }

    @Test
    void refusesTasksAndNewPoolsAfterClose() {
        ExecutorService pool = daemonThreadPools.open("a", 1);
        daemonThreadPools.close();
        assertThatThrownBy(() -> pool.execute(() -> {})).isInstanceOf(RejectedExecutionException.class);
        assertThatThrownBy(() -> daemonThreadPools.open("b", 1)).isInstanceOf(RejectedExecutionException.class);
    }

    @Test
    void returnsTheTasksThatNeverStarted() {
        ExecutorService pool = daemonThreadPools.open("a", 1);
        pool.execute(this::block);
        pool.execute(() -> {});
        daemonThreadPools.shutdown();
        assertThat(daemonThreadPools.shutdownNow()).hasSize(1);
    }

    @Test
    void interruptsABlockedTaskEvenIfTheClosingThreadIsInterrupted() throws Exception {
        CompletableFuture<Boolean> interrupted = new CompletableFuture<>();
        CountDownLatch started = new CountDownLatch(1);
        daemonThreadPools.open("idle", 1);
        daemonThreadPools.open("stuck", 1).execute(() -> {
            started.countDown();
            interrupted.complete(block());
        });
        assertThat(started.await(10, TimeUnit.SECONDS)).isTrue();
        Thread closer = new Thread(daemonThreadPools::close);
        closer.start();
        closer.interrupt();
        assertThat(interrupted.get(10, TimeUnit.SECONDS)).isTrue();
        closer.join(10_000);
        assertThat(closer.isAlive()).isFalse();
    }

    @Test
    @Tag("gate")
    void allPoolsTogetherHaveOneSecondToFinish() throws Exception {
        CompletableFuture<Boolean> interrupted = new CompletableFuture<>();
        CountDownLatch started = new CountDownLatch(2);
        daemonThreadPools.open("slow", 1).execute(() -> {
            started.countDown();
            block(800);
        });
        daemonThreadPools.open("slower", 1).execute(() -> {
            started.countDown();
            interrupted.complete(block(1_700));
        });
        assertThat(started.await(10, TimeUnit.SECONDS)).isTrue();
        daemonThreadPools.close();
        assertThat(interrupted.get(10, TimeUnit.SECONDS)).isTrue();
    }

    private boolean block() {
        return block(20_000);
    }

    /** Blocks the thread, and returns whether it was interrupted. */
    private boolean block(long longestMillis) {
        try {
            return never.await(longestMillis, TimeUnit.MILLISECONDS);
        } catch (InterruptedException e) {
            return true;
        }
    }
}

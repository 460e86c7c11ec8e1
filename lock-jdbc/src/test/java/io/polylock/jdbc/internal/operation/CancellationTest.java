// SPDX-License-Identifier: Apache-2.0
package io.polylock.jdbc.internal.operation;

import static org.assertj.core.api.Assertions.assertThat;

import io.polylock.spi.LockClock;
import io.polylock.spi.support.BackendThreads;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

/** Cancel requests of a driver. */
class CancellationTest {

    @Test
    void anUnansweredCancelRequestReleasesItsPermit() throws InterruptedException {
        Semaphore permits = new Semaphore(0);
        Semaphore answer = new Semaphore(0);
        try (BackendThreads threads = new BackendThreads("polylock-test", LockClock.system())) {
            new ConnectionPermit(threads, ended -> permits.release()).releaseAfter(answer::acquireUninterruptibly);

            assertThat(permits.tryAcquire(20, TimeUnit.SECONDS)).isTrue();
        } finally {
            answer.release();
        }
    }
}

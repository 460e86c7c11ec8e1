// SPDX-License-Identifier: Apache-2.0
package io.polylock.internal.support;

import static org.assertj.core.api.Assertions.assertThat;

import io.polylock.spi.Deadline;
import java.time.Duration;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import org.junit.jupiter.api.Test;

class DeadlineTimerTest {

    @Test
    void noTimeoutBecomesTheFirstTaskAndAllShareOnePlaceholder() {
        // its thread does no work, so that the placeholder stays however slow this test is
        ScheduledThreadPoolExecutor executor = new ScheduledThreadPoolExecutor(1, work -> new Thread(() -> {}));
        executor.setRemoveOnCancelPolicy(true);
        DeadlineTimer timer = new DeadlineTimer(executor);

        for (int i = 0; i < 3; i++) {
            Future<?> timeout = timer.at(Deadline.in(Duration.ofMinutes(1)), () -> {});
            assertThat((Object) executor.getQueue().peek()).isNotSameAs(timeout);
            timeout.cancel(false);
        }

        assertThat(executor.shutdownNow()).hasSize(1);
    }
}

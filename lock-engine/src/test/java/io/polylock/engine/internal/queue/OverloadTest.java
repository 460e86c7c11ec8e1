// SPDX-License-Identifier: Apache-2.0
package io.polylock.engine.internal.queue;

import static org.assertj.core.api.Assertions.assertThat;

import io.polylock.Lease;
import io.polylock.engine.internal.EngineFixture;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;

class OverloadTest {

    @AutoClose
    private final EngineFixture engineFixture = new EngineFixture();

    /** The queue serves one call, and then loses 40 to their deadlines, one each 1.5 s. Safety polls alone need about 14 requests. */
    @Test
    void anOverloadedQueueSendsNoLastRequestForEachCall() {
        engineFixture.acquireByOtherClient(Duration.ofSeconds(1));
        CompletableFuture<Lease> served = engineFixture.startWaiter(Duration.ofSeconds(5));
        List<CompletableFuture<Lease>> others = IntStream.range(0, 40)
                .mapToObj(index -> engineFixture.startWaiter(Duration.ofMillis(5_000 + 1_500L * index)))
                .toList();
        engineFixture.clock.advance(Duration.ofSeconds(2));
        assertThat(served).isCompleted();
        engineFixture.store.evict(EngineFixture.NAME);
        engineFixture.acquireByOtherClient(Duration.ofHours(1));
        var _ = served.join().release();

        engineFixture.clock.advance(Duration.ofSeconds(70));

        assertThat(others).allMatch(CompletableFuture::isCompletedExceptionally);
        assertThat(engineFixture.backend.acquires).hasSizeLessThan(30);
    }
}

// SPDX-License-Identifier: Apache-2.0
package io.polylock.engine.internal.async;

import static org.assertj.core.api.Assertions.assertThat;

import io.polylock.engine.internal.EngineFixture;
import io.polylock.engine.internal.LogCapture;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;

/** Bodies of {@code callAsync} block the threads that complete futures. */
class BlockingStagesTest {

    private static final Duration SECOND = Duration.ofSeconds(1);

    @AutoClose
    private final EngineFixture fixture = new EngineFixture();

    private List<CompletableFuture<Integer>> block(int bodies) {
        return IntStream.range(0, bodies)
                .mapToObj(i -> fixture.manager.lock("blocks/" + i).callAsync(SECOND, _ -> {
                    fixture.blockFor(Duration.ofSeconds(5));
                    return CompletableFuture.completedFuture(1);
                }))
                .toList();
    }

    @Test
    void otherFuturesStillCompleteAndKeepTheirDeadlines() {
        var blocked = block(4);
        fixture.acquireByOtherClient(EngineFixture.TTL);
        var free = fixture.manager.lock("free").acquireAsync(SECOND);
        var taken = fixture.lock.acquireAsync(SECOND);

        fixture.clock.advance(Duration.ofMillis(400));
        assertThat(free).isCompleted();
        fixture.clock.advance(Duration.ofMillis(700));
        assertThat(taken).isCompletedExceptionally();
        assertThat(blocked).noneMatch(CompletableFuture::isDone);
    }

    @Test
    void theThreadsAreLimitedAndTheLogSaysSoOnce() {
        try (LogCapture log = new LogCapture()) {
            var blocked = block(19);

            fixture.clock.advance(Duration.ofSeconds(9));
            assertThat(blocked).filteredOn(CompletableFuture::isDone).hasSize(18);
            assertThat(log.messages())
                    .filteredOn(message -> message.contains("all 18 threads"))
                    .hasSize(1);
            fixture.clock.advance(Duration.ofSeconds(2));
            assertThat(blocked).allMatch(CompletableFuture::isDone);
        }
    }
}

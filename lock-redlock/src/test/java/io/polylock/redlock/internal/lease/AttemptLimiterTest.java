// SPDX-License-Identifier: Apache-2.0
package io.polylock.redlock.internal.lease;

import static org.assertj.core.api.Assertions.assertThat;

import io.polylock.LockBackendException;
import io.polylock.LockBackendException.Outcome;
import io.polylock.memory.VirtualClock;
import io.polylock.spi.Acquisition;
import io.polylock.spi.LockClock;
import io.polylock.spi.LockName;
import io.polylock.spi.LockRequest;
import io.polylock.spi.OwnerToken;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class AttemptLimiterTest {

    private static final Duration TIME_LIMIT = Duration.ofSeconds(1);
    private static final Duration STEP = Duration.ofMillis(100);
    private static final int CAPACITY_PER_STEP = 10;

    private final VirtualClock clock = new VirtualClock();
    private final LockClock.Workers timer = clock.newWorkers("test");
    private final AttemptLimiter limiter = new AttemptLimiter(clock, timer, this::attempt);
    private final List<CompletableFuture<Acquisition>> inFlight = new ArrayList<>();
    private final List<CompletableFuture<Acquisition>> answers = new ArrayList<>();

    @AfterEach
    void closeTimer() {
        timer.close();
    }

    @ParameterizedTest
    @ValueSource(ints = {15, 50})
    void keepsTheRateOfTheNodes(int attemptsPerStep) {
        run(100, attemptsPerStep);
        answers.clear();

        run(100, attemptsPerStep);
        clock.advance(TIME_LIMIT);

        assertThat(answers).allMatch(CompletableFuture::isDone);
        assertThat(answers.stream()
                        .filter(answer -> !answer.isCompletedExceptionally())
                        .count())
                .isGreaterThanOrEqualTo(90 * CAPACITY_PER_STEP);
    }

    @Test
    void hasNoLimitAfterTheOverload() {
        run(50, 50);
        clock.advance(TIME_LIMIT);

        run(1, 1_000);

        assertThat(inFlight).hasSize(1_000);
    }

    @Test
    void closingFailsTheWaitingAttempts() {
        run(50, 50);
        List<CompletableFuture<Acquisition>> open =
                answers.stream().filter(answer -> !answer.isDone()).toList();
        inFlight.removeIf(CompletableFuture::isDone);

        limiter.close();

        assertThat(open)
                .hasSizeGreaterThan(inFlight.size())
                .filteredOn(answer -> !answer.isDone())
                .hasSameSizeAs(inFlight);
    }

    private void run(int steps, int attemptsPerStep) {
        for (int step = 0; step < steps; step++) {
            for (int i = 0; i < attemptsPerStep; i++) {
                LockName name = new LockName("order " + answers.size());
                answers.add(limiter.submit(
                        new LockRequest(name, OwnerToken.random(), "", Duration.ofSeconds(30), TIME_LIMIT)));
            }
            clock.advance(STEP);
        }
    }

    /** The nodes divide their time among the attempts in flight. */
    private synchronized CompletableFuture<Acquisition> attempt(LockRequest request) {
        CompletableFuture<Acquisition> answer = new CompletableFuture<>();
        inFlight.removeIf(CompletableFuture::isDone);
        inFlight.add(answer);
        Duration needed = STEP.multipliedBy(inFlight.size()).dividedBy(CAPACITY_PER_STEP);
        if (needed.compareTo(request.answerWithin()) < 0) {
            timer.after(needed, () -> answer.complete(new Acquisition.Granted(OptionalLong.empty())));
        } else {
            timer.after(
                    request.answerWithin(),
                    () -> answer.completeExceptionally(new LockBackendException(Outcome.UNKNOWN, "no answer")));
        }
        return answer;
    }
}

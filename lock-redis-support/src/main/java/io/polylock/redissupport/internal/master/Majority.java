// SPDX-License-Identifier: Apache-2.0
package io.polylock.redissupport.internal.master;

import io.polylock.engine.internal.support.Futures;
import io.polylock.spi.Deadline;
import io.polylock.spi.support.BackendThreads;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicInteger;

/** Collects the answers of sentinels, or of the masters of a cluster. */
public final class Majority {

    /** The time that the others get after enough have answered, so that a silent one delays few requests. */
    private static final Duration STRAGGLERS = Duration.ofMillis(50);

    private static final Duration FOR_AN_OBJECTION = Duration.ofMillis(250);

    private Majority() {}

    /** The end of the wait for answers about a master. It is early if the master goes on without any. */
    public static Deadline deadlineFor(Master master, Deadline latest) {
        return master.replicas().areCounted() ? latest : latest.within(FOR_AN_OBJECTION);
    }

    /** Waits until enough questions have an answer, all have ended, or the time is over. Returns the answers. */
    public static <T> List<T> answers(
            BackendThreads threads, List<CompletableFuture<T>> questions, int enough, Deadline deadline) {
        CompletableFuture<Integer> decided = new CompletableFuture<>();
        AtomicInteger answers = new AtomicInteger();
        AtomicInteger open = new AtomicInteger(questions.size());
        for (CompletableFuture<T> question : questions) {
            Future<?> _ = question.whenComplete((_, failure) -> {
                int count = failure == null ? answers.incrementAndGet() : answers.get();
                if (open.decrementAndGet() == 0 || count >= enough) {
                    decided.complete(count);
                }
            });
        }
        if (!questions.isEmpty()) {
            threads.await(decided, threads.remaining(deadline));
            Futures.awaitAll(questions, threads.clock(), STRAGGLERS);
        }
        return questions.stream()
                .filter(question -> question.state() == Future.State.SUCCESS)
                .map(CompletableFuture::resultNow)
                .toList();
    }
}

// SPDX-License-Identifier: Apache-2.0
package io.polylock.internal.lease;

import io.polylock.internal.common.Slot;
import io.polylock.internal.support.Futures;
import io.polylock.spi.LockBackend;
import io.polylock.spi.LockClock;
import io.polylock.spi.LockRequest;
import io.polylock.spi.Ownership;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Executor;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.LongConsumer;

/**
 * Sends the undos of one server on one thread. While the server fails, they go one by one and occupy one connection. When it answers again,
 * several go together if the backend can do that: a failover leaves whole batches unknown, and a busy store would need many seconds for
 * them. Thread-safe.
 */
final class UndoSender {

    /** Few, because renewals and releases may wait for the same connections. */
    private static final int MOST_TOGETHER = 16;

    private final LockClock clock;
    private final Executor thread;
    private final RequestSender alone;
    private final RequestSender together;
    private final Queue<Release> due = new ConcurrentLinkedQueue<>();
    private volatile boolean serverAnswers;

    /**
     * One release of an undo. The thread runs one of its two actions, unless it is no longer needed.
     *
     * @param answered takes the time at which the release was sent
     */
    record Release(
            Slot slot,
            LockRequest request,
            BooleanSupplier isNeeded,
            LongConsumer answered,
            Consumer<Throwable> failed) {}

    UndoSender(LockBackend backend, LockClock clock, Executor thread) {
        this.clock = clock;
        this.thread = thread;
        this.alone = RequestSender.blocking(backend);
        this.together = RequestSender.nonBlockingIfPossible(backend, Runnable::run);
    }

    /** If the thread is closed or cannot start, this throws, and the release is not sent. */
    void send(Release release) {
        due.add(release);
        try {
            thread.execute(this::sendDue);
        } catch (RuntimeException | Error noThread) {
            if (due.remove(release)) {
                throw noThread;
            }
        }
    }

    private void sendDue() {
        List<Release> releases = take(serverAnswers && !together.blocks() ? MOST_TOGETHER : 1);
        if (releases.isEmpty()) {
            return;
        }
        RequestSender sender = releases.size() == 1 ? alone : together;
        long sentNanos = clock.nanoTime();
        List<CompletableFuture<Ownership>> answers = releases.stream()
                .map(each -> sender.release(each.slot, each.request))
                .toList();
        Duration limit = releases.get(0).request.answerWithin();
        Futures.awaitAll(answers, clock, limit.multipliedBy(2));
        serverAnswers = true;
        for (int i = 0; i < releases.size(); i++) {
            report(releases.get(i), answers.get(i), sentNanos);
        }
    }

    /** A release of a reader blocks, so it goes alone. */
    private List<Release> take(int most) {
        List<Release> taken = new ArrayList<>();
        for (Release next = due.peek(); next != null && taken.size() < most; next = due.peek()) {
            if (!taken.isEmpty() && (next.slot.isRead() || taken.get(0).slot.isRead())) {
                break;
            }
            if (due.remove(next) && next.isNeeded.getAsBoolean()) {
                taken.add(next);
            }
        }
        return taken;
    }

    private void report(Release release, CompletableFuture<Ownership> answer, long sentNanos) {
        try {
            var unused = Futures.await(answer, clock, Duration.ZERO).orElseThrow();
        } catch (RuntimeException | Error e) {
            serverAnswers = false;
            release.failed.accept(e);
            return;
        }
        release.answered.accept(sentNanos);
    }
}

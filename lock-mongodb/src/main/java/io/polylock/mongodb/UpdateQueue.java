// SPDX-License-Identifier: Apache-2.0
package io.polylock.mongodb;

import io.polylock.LockBackendException;
import io.polylock.spi.Deadline;
import io.polylock.spi.support.BackendThreads;
import io.polylock.spi.support.BatchedRequest;
import io.polylock.spi.support.RequestQueue;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;

/**
 * Sends updates of one kind: alone while few are under way, and otherwise in batches, which leave the pool of the driver to renewals and
 * the application. Thread-safe.
 */
final class UpdateQueue {

    private static final int CONNECTIONS = 8;

    private final Commands commands;
    private final Consumer<Deadline> prepare;
    private final Sender sender;
    private final RequestQueue<Update, LockDocument> queue;

    /** Sends several updates together. */
    interface Sender {

        /** Returns the documents by their names. */
        Map<String, LockDocument> send(List<BatchedRequest<Update, LockDocument>> batch);
    }

    /** @param prepare runs before updates are written, so its failure has changed no lock */
    UpdateQueue(Commands commands, BackendThreads threads, Consumer<Deadline> prepare, Sender sender) {
        this.commands = commands;
        this.prepare = prepare;
        this.sender = sender;
        var pool = new RequestQueue.Pool(threads, CONNECTIONS, commands::toString, commands::notSentInTime);
        this.queue = new RequestQueue<>(pool, CONNECTIONS, Update::bytes, this::send);
    }

    LockDocument run(Update update, Deadline deadline) {
        commands.requireOpen();
        prepare.accept(deadline);
        return queue.call(update, deadline, alone -> alone.answered(commands.modify(update, deadline)));
    }

    /** Does not block. The future reports every failure. */
    CompletableFuture<LockDocument> submit(Update update, Deadline deadline) {
        return CompletableFuture.allOf().thenCompose(now -> {
            commands.requireOpen();
            return queue.submit(update, deadline);
        });
    }

    private void send(List<BatchedRequest<Update, LockDocument>> batch) {
        Deadline deadline = BatchedRequest.latestDeadline(batch);
        // before the claim, after which a request that runs out of time has an unknown outcome
        commands.requirePrimary(deadline);
        prepare.accept(deadline);
        var claimed = batch.stream().filter(BatchedRequest::claim).toList();
        try {
            if (claimed.size() == 1) { // one command instead of a write and a read
                var only = claimed.getFirst();
                only.answered(commands.modify(only.content(), only.deadline()));
            } else if (claimed.size() > 1) {
                Map<String, LockDocument> found = sender.send(claimed);
                claimed.forEach(each -> each.answered(each.content().documentIn(found)));
            }
        } catch (LockBackendException e) {
            claimed.forEach(each -> each.failed(e));
        }
    }
}

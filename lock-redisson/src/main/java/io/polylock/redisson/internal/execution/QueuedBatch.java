// SPDX-License-Identifier: Apache-2.0
package io.polylock.redisson.internal.execution;

import io.polylock.LockBackendException;
import io.polylock.LockBackendException.Outcome;
import io.polylock.redisson.internal.client.ScriptCall;
import io.polylock.redisson.internal.client.ScriptRequest;
import io.polylock.spi.Deadline;
import io.polylock.spi.support.BatchedRequest;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.Future;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;

/**
 * Runs queued requests in one round trip to their master, and gives each its result as soon as that is known. A request that was
 * certainly not applied is sent again alone, because Redisson repeats only single commands safely. Such requests may be
 * left to {@link Repetitions}. Used by one thread at a time.
 */
final class QueuedBatch {

    private final ScriptExecutor executor;
    private final CheckedRequests checked;
    private final Repetitions repetitions;
    private final Set<BatchedRequest<?, Object>> openAndRepeated = new HashSet<>();
    private final Map<BatchedRequest<?, Object>, ScriptProgress.Waiting> open = new LinkedHashMap<>();
    private final BlockingQueue<BatchedRequest<?, Object>> answered = new LinkedBlockingQueue<>();

    private record Member(BatchedRequest<?, Object> request, ScriptRequest script) {}

    QueuedBatch(ScriptExecutor executor, CheckedRequests checked, Repetitions repetitions) {
        this.repetitions = repetitions;
        this.executor = executor;
        this.checked = checked;
    }

    /** Returns when every request has a result, or is being repeated on another thread. Throws if the client cannot connect. */
    void run(List<BatchedRequest<Supplier<ScriptCall>, Object>> requests) {
        Deadline deadline = BatchedRequest.latestDeadline(requests);
        executor.connect(deadline);
        // usually one group, except before the first connection and after a slot has moved
        Map<String, List<Member>> byMaster = new HashMap<>();
        for (BatchedRequest<Supplier<ScriptCall>, Object> request : requests) {
            ScriptCall call = request.content().get();
            byMaster.computeIfAbsent(executor.masterOf(call::lockKey), _ -> new ArrayList<>())
                    .add(new Member(request, new ScriptRequest(call, request.deadline(), request::claim)));
        }
        byMaster.values().forEach(group -> send(group, deadline));
        while (!open.isEmpty()) {
            if (openAndRepeated.size() == open.size() && repetitions.tryAwait(open.size(), () -> finish(deadline))) {
                return;
            }
            advanceNext(deadline);
        }
    }

    private void finish(Deadline deadline) {
        while (!open.isEmpty()) {
            advanceNext(deadline);
        }
    }

    private void advanceNext(Deadline deadline) {
        BatchedRequest<?, Object> request = nextAnswered(deadline);
        Optional.ofNullable(open.remove(request)).ifPresent(waiting -> advance(request, waiting.next()));
        if (!open.containsKey(request)) {
            openAndRepeated.remove(request);
        }
    }

    private void send(List<Member> group, Deadline deadline) {
        try {
            if (group.size() == 1 && !repetitions.areAwaitedApart()) {
                ScriptProgress sent = checked.send(group.getFirst().script);
                advance(group.getFirst().request, () -> sent);
                return;
            }
            Iterator<ScriptProgress.Waiting> sent = checked.send(
                            group.stream().map(Member::script).toList(), deadline)
                    .iterator();
            group.forEach(member -> advance(member.request, () -> orAlone(sent.next(), member)));
        } catch (LockBackendException e) {
            group.forEach(member -> member.request.batchFailed(e));
        }
    }

    private ScriptProgress orAlone(ScriptProgress.Waiting inBatch, Member member) {
        return new ScriptProgress.Waiting(inBatch.answer(), () -> {
            try {
                return inBatch.next().get();
            } catch (LockBackendException e) {
                if (e.outcome() != Outcome.NOT_APPLIED
                        || member.script.deadline().hasPassed()) {
                    throw e;
                }
                openAndRepeated.add(member.request);
                return checked.send(member.script);
            }
        });
    }

    private void advance(BatchedRequest<?, Object> request, Supplier<ScriptProgress> step) {
        try {
            ScriptProgress progress = step.get();
            if (progress instanceof ScriptProgress.Waiting waiting) {
                open.put(request, waiting);
                Future<?> _ = waiting.answer().handle((_, _) -> answered.add(request));
            } else {
                request.answered(progress.finish());
            }
        } catch (LockBackendException e) {
            request.failed(e);
        }
    }

    /** Returns any open request after the deadline or an interrupt, because its next step then fails at once. */
    private BatchedRequest<?, Object> nextAnswered(Deadline deadline) {
        Optional<BatchedRequest<?, Object>> next = Optional.empty();
        try {
            next = Optional.ofNullable(answered.poll(deadline.remainingNanos(), TimeUnit.NANOSECONDS));
        } catch (InterruptedException _) {
            Thread.currentThread().interrupt();
        }
        return next.orElseGet(() -> open.keySet().iterator().next());
    }
}

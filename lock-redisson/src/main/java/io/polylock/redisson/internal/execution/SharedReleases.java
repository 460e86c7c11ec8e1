// SPDX-License-Identifier: Apache-2.0
package io.polylock.redisson.internal.execution;

import io.polylock.LockBackendException;
import io.polylock.LockBackendException.Outcome;
import io.polylock.engine.internal.support.ExpiringFlag;
import io.polylock.redisson.internal.client.ScriptCall;
import io.polylock.redisson.internal.client.ScriptRequest;
import io.polylock.redisson.internal.script.LockScripts;
import io.polylock.redisson.internal.script.ReplyParser;
import io.polylock.redisson.internal.script.ScriptCalls;
import io.polylock.redissupport.internal.RequestFailures;
import io.polylock.spi.Deadline;
import io.polylock.spi.support.BatchedRequest;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Supplier;

/**
 * Sends the releases of a batch as one script, because Redisson's work for each command is half of the cost of a lock. Only a freed lock
 * counts as an answer. Any other request runs its own script afterwards, because a sharding proxy may have sent the shared one to another
 * server. Thread-safe.
 */
final class SharedReleases {

    private static final Duration PAUSE = Duration.ofMinutes(1);

    private final ScriptExecutor executor;
    private final CheckedRequests checked;
    private final ExpiringFlag isPaused = new ExpiringFlag();

    SharedReleases(ScriptExecutor executor, CheckedRequests checked) {
        this.executor = executor;
        this.checked = checked;
    }

    /** Returns the requests that still need their own script. */
    List<BatchedRequest<Supplier<ScriptCall>, Object>> run(
            List<BatchedRequest<Supplier<ScriptCall>, Object>> releases) {
        if (releases.size() == 1 || !checked.hasAllKeysOnOneServer() || isPaused.isSet()) {
            return releases;
        }
        Deadline deadline = BatchedRequest.latestDeadline(releases);
        executor.connect(deadline);
        List<BatchedRequest<Supplier<ScriptCall>, Object>> members = new ArrayList<>(releases.size());
        List<BatchedRequest<Supplier<ScriptCall>, Object>> others = new ArrayList<>();
        List<ScriptCall> calls = new ArrayList<>(releases.size());
        for (BatchedRequest<Supplier<ScriptCall>, Object> release : releases) {
            ScriptCall call = release.content().get();
            if (!call.script().equals(LockScripts.RELEASE)) {
                others.add(release);
            } else if (release.claim()) {
                members.add(release);
                calls.add(call);
            }
        }
        if (!members.isEmpty()) {
            others.addAll(send(members, new ScriptRequest(ScriptCalls.releaseAll(calls), deadline)));
        }
        return others;
    }

    private <T extends BatchedRequest<?, Object>> List<T> send(List<T> members, ScriptRequest shared) {
        try {
            Object answer =
                    checked.send(List.of(shared), shared.deadline()).getFirst().finish();
            if (!(answer instanceof List<?> replies && replies.size() == members.size())) {
                throw RequestFailures.unexpected(executor.serverName(), answer);
            }
            List<T> notFreed = new ArrayList<>();
            for (int i = 0; i < members.size(); i++) {
                if (ReplyParser.isFreed(replies.get(i))) {
                    members.get(i).answered(replies.get(i));
                } else {
                    notFreed.add(members.get(i));
                }
            }
            return List.copyOf(notFreed);
        } catch (LockBackendException e) {
            if (e.outcome() != Outcome.NOT_APPLIED) {
                isPaused.setFor(PAUSE);
            }
            if (e.outcome() != Outcome.UNKNOWN) {
                return members;
            }
            members.forEach(member -> member.failed(e)); // A second release would report a loss.
            return List.of();
        }
    }
}

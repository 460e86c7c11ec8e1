// SPDX-License-Identifier: Apache-2.0
package io.polylock.redisson;

import io.polylock.LockBackendException;
import io.polylock.LockBackendException.Outcome;
import io.polylock.redisson.internal.client.RedissonInternals;
import io.polylock.redisson.internal.execution.ScriptExecutor;
import io.polylock.redisson.internal.execution.ScriptQueues;
import io.polylock.redisson.internal.script.RedissonKeys;
import io.polylock.redisson.internal.script.ReplyParser;
import io.polylock.redisson.internal.script.ScriptCalls;
import io.polylock.redisson.internal.signal.RedissonReleaseSignals;
import io.polylock.redissupport.internal.MasterCursor;
import io.polylock.redissupport.internal.ScriptResult;
import io.polylock.spi.Deadline;
import io.polylock.spi.Holder;
import io.polylock.spi.Inspection;
import io.polylock.spi.LockName;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * Shows and revokes locks. {@link #list} reads one master after the other, and finds a lock by the key of its fencing token,
 * because the record of a lock that only an {@code RLock} took cannot be told from other hashes. Thread-safe.
 */
final class RedissonInspection implements Inspection {

    private final RedissonInternals internals;
    private final ScriptCalls calls;
    private final ReplyParser parser;
    private final ScriptExecutor executor;
    private final ScriptQueues queues;
    private final RedissonReleaseSignals signals;

    RedissonInspection(
            RedissonInternals internals,
            ScriptCalls calls,
            ReplyParser parser,
            ScriptExecutor executor,
            ScriptQueues queues,
            RedissonReleaseSignals signals) {
        this.internals = internals;
        this.calls = calls;
        this.parser = parser;
        this.executor = executor;
        this.queues = queues;
        this.signals = signals;
    }

    @Override
    public Optional<Holder> inspect(LockName name, Duration answerWithin) {
        Object reply = executor.run(ScriptCalls.inspect(internals.key(name)), Deadline.in(answerWithin));
        return parser.holder(reply, name.value());
    }

    /** Returns the keys of the locks as their names, because the client's name mapper cannot be reversed. */
    @Override
    public Page list(Optional<String> after, int limit, Duration answerWithin) {
        Deadline deadline = Deadline.in(answerWithin);
        executor.connect(deadline);
        List<MasterCursor.Master> masters = new ArrayList<>();
        internals
                .slotsOfMasters()
                .forEach((address, slot) -> masters.add(new MasterCursor.Master(
                        address, address, cursor -> executor.run(calls.scan(slot, cursor, limit), deadline))));
        if (masters.isEmpty()) {
            throw new LockBackendException(Outcome.NOT_APPLIED, executor.serverName() + " has no master at the moment");
        }
        return MasterCursor.of(after).read(masters, executor.serverName(), companions -> holders(companions, deadline));
    }

    @Override
    public Optional<Holder> revoke(LockName name, Duration answerWithin) {
        return revokeIfHeldBy(name, "", answerWithin);
    }

    @Override
    public Optional<Holder> revokeIfHeldBy(LockName name, String ownerHint, Duration answerWithin) {
        Deadline deadline = Deadline.in(answerWithin);
        executor.connect(deadline);
        Object reply = executor.run(calls.revoke(name, ownerHint), deadline);
        Optional<Holder> holder = parser.holder(reply, name.value());
        if (reply instanceof List<?> found && holder.isPresent() && !isLock(found)) {
            throw new LockBackendException(
                    Outcome.REFUSED,
                    "key \"" + internals.key(name) + "\" of " + executor.serverName() + " holds a " + found.get(0)
                            + " that is no RLock; nothing was deleted");
        }
        holder.ifPresent(_ -> signals.publishSeparately(name));
        return holder;
    }

    private static boolean isLock(List<?> found) {
        return found.get(1) instanceof String owner && owner.matches("[0-9a-fA-F]+(-[0-9a-fA-F]+){4}:[0-9]+");
    }

    private List<Holder> holders(List<?> companions, Deadline deadline) {
        List<String> locks = companions.stream()
                .flatMap(companion -> RedissonKeys.lockOf(String.valueOf(companion)).stream())
                .toList();
        List<ScriptResult> found = queues.runNow(locks, ScriptCalls::inspect, deadline);
        List<Holder> holders = new ArrayList<>();
        for (int i = 0; i < found.size(); i++) {
            parser.holder(found.get(i).value(), locks.get(i)).ifPresent(holders::add);
        }
        return holders;
    }
}

// SPDX-License-Identifier: Apache-2.0
package io.polylock.redis.internal.feature;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.polylock.LockBackendException;
import io.polylock.LockBackendException.Outcome;
import io.polylock.redis.internal.execution.QueueKind;
import io.polylock.redis.internal.execution.ScriptExecutor;
import io.polylock.redis.internal.script.RedisKeys;
import io.polylock.redis.internal.script.ReplyParser;
import io.polylock.redis.internal.script.ScriptCalls;
import io.polylock.redissupport.internal.LockReplies;
import io.polylock.redissupport.internal.ReplyValues;
import io.polylock.redissupport.internal.RequestFailures;
import io.polylock.redissupport.internal.ScanPage;
import io.polylock.spi.Deadline;
import io.polylock.spi.Holder;
import io.polylock.spi.Inspection;
import io.polylock.spi.LockName;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/** Lists the locks of one Redis server and their holders. Thread-safe. */
public final class RedisInspection implements Inspection {

    /** A lock that a SCAN found: its type, the beginning of its value, and its remaining TTL. */
    private record FoundLock(LockName name, List<?> record) {}

    private final RedisKeys keys;
    private final ScriptCalls calls;

    private final ScriptExecutor executor;

    public RedisInspection(RedisKeys keys, ScriptExecutor executor) {
        this.keys = keys;
        this.calls = new ScriptCalls(keys);

        this.executor = executor;
    }

    @Override
    public Optional<Holder> inspect(LockName name, Duration answerWithin) {
        return holder(name, executor.run(calls.inspect(name), QueueKind.ACQUIRE, Deadline.in(answerWithin)));
    }

    @Override
    public Page list(Optional<String> after, int limit, Duration answerWithin) {
        String cursor = after.orElse(ScanPage.START);
        if (!cursor.matches("[0-9]{1,20}")) {
            throw ScanPage.invalidPosition();
        }
        Deadline deadline = Deadline.in(answerWithin);
        Object reply = executor.run(calls.scan(cursor, limit), QueueKind.ACQUIRE, deadline);
        ScanPage page = ScanPage.of(reply, executor.serverName());
        List<FoundLock> locks = locks(page.found());
        return new Page(locks.isEmpty() ? List.of() : holders(locks, deadline), page.next());
    }

    @Override
    public Optional<Holder> revoke(LockName name, Duration answerWithin) {
        return revokeIfHeldBy(name, "", answerWithin);
    }

    @Override
    public Optional<Holder> revokeIfHeldBy(LockName name, String ownerHint, Duration answerWithin) {
        Object reply = executor.run(calls.revoke(name, ownerHint), QueueKind.ACQUIRE, Deadline.in(answerWithin));
        Optional<Holder> holder = holder(name, reply);
        if (reply instanceof List<?> record && holder.isPresent() && record.get(1) == null) {
            throw new LockBackendException(
                    Outcome.REFUSED,
                    "key \"" + keys.lock(name) + "\" of " + executor.serverName() + " holds a "
                            + ReplyValues.text(record.get(0)) + ", which is not a lock; nothing was deleted");
        }
        return holder;
    }

    /** Translates the reply to INSPECT. */
    public Optional<Holder> holder(LockName name, Object reply) {
        if (reply.equals(ReplyValues.NOTHING)) {
            return Optional.empty();
        }
        if (!(reply instanceof List<?> record && record.size() == 5)) {
            throw RequestFailures.unexpected(executor.serverName(), reply);
        }
        return Optional.of(holder(name, record, record.get(3), record.get(4)));
    }

    private Holder holder(LockName name, List<?> record, @Nullable Object companion, Object time) {
        return LockReplies.withAge(
                ReplyParser.holder(name, record, ReplyValues.text(companion), executor.serverName()),
                time,
                executor.serverName());
    }

    /** The locks among the keys that a SCAN found. Other keys may have the same prefix. */
    private List<FoundLock> locks(List<?> records) {
        List<FoundLock> locks = new ArrayList<>();
        for (Object each : records) {
            if (each instanceof List<?> record && record.size() == 4 && record.get(0) instanceof byte[] key) {
                keys.nameAt(new String(key, UTF_8))
                        .ifPresent(name -> locks.add(new FoundLock(name, record.subList(1, record.size()))));
            }
        }
        return locks;
    }

    /** Reads the companions one by one if the server refuses a script on keys of several slots, as Redis Enterprise does. */
    private List<Holder> holders(List<FoundLock> locks, Deadline deadline) {
        Object reply;
        try {
            List<LockName> names = locks.stream().map(FoundLock::name).toList();
            reply = executor.run(calls.companions(names), QueueKind.ACQUIRE, deadline);
        } catch (LockBackendException e) {
            if (locks.size() == 1 || !String.valueOf(e.getMessage()).contains("CROSSSLOT")) {
                throw e;
            }
            return locks.stream()
                    .flatMap(lock -> holders(List.of(lock), deadline).stream())
                    .toList();
        }
        if (!(reply instanceof List<?> companions && companions.size() == locks.size() + 1)) {
            throw RequestFailures.unexpected(executor.serverName(), reply);
        }
        return IntStream.range(0, locks.size())
                .mapToObj(i -> holder(locks.get(i).name, locks.get(i).record, companions.get(i), companions.getLast()))
                .toList();
    }
}

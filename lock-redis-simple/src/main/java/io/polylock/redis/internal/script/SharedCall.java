// SPDX-License-Identifier: Apache-2.0
package io.polylock.redis.internal.script;

import io.polylock.redissupport.internal.ReplyValues;
import io.polylock.redissupport.internal.master.LeaseStep;
import io.polylock.spi.LockRequest;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import redis.clients.jedis.CommandArguments;
import redis.clients.jedis.Protocol.Command;
import redis.clients.jedis.Protocol.Keyword;

/**
 * Calls that share one of the {@link SharedScripts}: releases, or acquisitions with the same TTL and label. A call for a reader, or one that
 * has a place in the waiting list of its lock, keeps its own script. For one thread at a time.
 */
public final class SharedCall {

    /** The most time that a companion may keep of an unused TTL, as in {@link LuaBlocks#SPARE_TTL}. */
    private static final long MOST_SPARE_MILLIS = 600_000;

    private final Script.Call first;
    private final List<Script.Call> calls = new ArrayList<>();

    /** Starts without calls. It accepts the given one and those like it. */
    public SharedCall(Script.Call first) {
        this.first = first;
    }

    /** Returns whether a shared script can serve a call. */
    public static boolean isPossible(Script.Call call) {
        if (call.step() instanceof LeaseStep.Release release) {
            return call.script().equals(LockScripts.RELEASE)
                    && call.arguments().size() == 2
                    && release.requests().getFirst().ttlMillis()
                            <= Math.min(retentionMillis(call) / 2, MOST_SPARE_MILLIS);
        }
        return call.step() instanceof LeaseStep.Acquire
                && call.script().equals(LockScripts.ACQUIRE)
                && call.arguments().size() == 4;
    }

    /** Adds a call for which sharing {@link #isPossible}. Returns false if it needs another shared call. */
    public boolean tryAdd(Script.Call call) {
        boolean fits = call.script().equals(first.script())
                && (!takesLocks()
                        || (requestOf(call).ttl().equals(requestOf(first).ttl())
                                && requestOf(call)
                                        .label()
                                        .equals(requestOf(first).label())));
        return fits && calls.add(call);
    }

    /** Returns whether a {@link #take} for each call must precede the script. */
    public boolean takesLocks() {
        return first.step() instanceof LeaseStep.Acquire;
    }

    /** The command that takes one lock. A proxy sends it to the server of that lock, and Redis checks its memory and its ACL for it. */
    public static CommandArguments take(Script.Call acquire) {
        return new CommandArguments(Command.SET)
                .addObjects(
                        Script.raw(lockOf(acquire)),
                        Script.raw(ownerOf(acquire)),
                        Keyword.NX,
                        Keyword.PX,
                        Script.raw(acquire.arguments().get(1)));
    }

    /** The call that undoes a {@link #take}. */
    public static Script.Call giveBack(Script.Call acquire) {
        String lock = lockOf(acquire);
        return LockScripts.RELEASE.on(
                List.of(lock, RedisKeys.companion(lock), RedisKeys.waitingList(lock)),
                List.of(ownerOf(acquire), acquire.arguments().getLast()));
    }

    /** The call of the shared script. */
    public Script.Call call() {
        List<String> keys = new ArrayList<>(2 * calls.size());
        List<String> arguments = new ArrayList<>(calls.size() + 2);
        for (Script.Call call : calls) {
            keys.add(lockOf(call));
            arguments.add(ownerOf(call));
        }
        for (Script.Call call : calls) {
            keys.add(call.keys().getLast());
        }
        if (!takesLocks()) {
            return SharedScripts.RELEASES.on(keys, arguments);
        }
        arguments.add(requestOf(first).label());
        arguments.add(Long.toString(requestOf(first).ttlMillis() + retentionMillis(first)));
        return SharedScripts.TOKENS.on(keys, arguments);
    }

    /**
     * Returns the reply for each call, which is {@link ReplyValues#NOTHING} if the call needs its own script.
     *
     * @return empty if the answer is not that of the script
     */
    public Optional<List<Object>> replies(Object answer) {
        if (!(answer instanceof List<?> parts
                && !parts.isEmpty()
                && parts.size() % 2 == 0
                && Long.valueOf(calls.size()).equals(parts.getFirst()))) {
            return Optional.empty();
        }
        Object[] replies = new Object[calls.size()];
        Arrays.fill(replies, ReplyValues.orNothing(parts.get(1)));
        for (int i = 2; i < parts.size(); i += 2) {
            if (!(parts.get(i) instanceof Long position && position >= 1 && position <= replies.length)) {
                return Optional.empty();
            }
            replies[position.intValue() - 1] = ReplyValues.orNothing(parts.get(i + 1));
        }
        return Optional.of(Arrays.asList(replies));
    }

    private static LockRequest requestOf(Script.Call acquire) {
        return ((LeaseStep.Acquire) acquire.step()).request();
    }

    private static String lockOf(Script.Call call) {
        return call.keys().getFirst();
    }

    private static String ownerOf(Script.Call call) {
        return call.arguments().getFirst();
    }

    private static long retentionMillis(Script.Call call) {
        return Long.parseLong(call.arguments().getLast());
    }
}

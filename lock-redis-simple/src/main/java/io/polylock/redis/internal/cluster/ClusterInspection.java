// SPDX-License-Identifier: Apache-2.0
package io.polylock.redis.internal.cluster;

import io.polylock.LockBackendException;
import io.polylock.redis.internal.cluster.ClusterTopology.Master;
import io.polylock.redis.internal.execution.ClosableScriptExecutor;
import io.polylock.redis.internal.execution.QueueKind;
import io.polylock.redis.internal.execution.ScriptExecutor;
import io.polylock.redis.internal.execution.ScriptExecutor.Result;
import io.polylock.redis.internal.feature.RedisInspection;
import io.polylock.redis.internal.script.RedisErrors;
import io.polylock.redis.internal.script.RedisKeys;
import io.polylock.redis.internal.script.ReplyValues;
import io.polylock.redis.internal.script.Script;
import io.polylock.redis.internal.script.ScriptCalls;
import io.polylock.spi.Deadline;
import io.polylock.spi.Holder;
import io.polylock.spi.Inspection;
import io.polylock.spi.LockName;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import redis.clients.jedis.exceptions.JedisRedirectionException;

/**
 * Lists the locks of a cluster and their holders. A listing scans one master after another, in the order of their first slots. It
 * scans a master from the start if another node has replaced it, and fails if a master does not answer. It may miss locks whose
 * slot moves meanwhile. Thread-safe.
 */
public final class ClusterInspection implements Inspection {

    /** The position of a listing: a slot of the current master, the cursor of its scan, and the node that returned the cursor. */
    private record Position(int slot, String cursor, String node) {

        private static final Pattern TEXT = Pattern.compile("([0-9]{1,5}) ([0-9]{1,20}) (.+)");

        static Position parse(String text) {
            Matcher parts = TEXT.matcher(text);
            if (!parts.matches()) {
                throw RedisInspection.invalidPosition();
            }
            return new Position(Integer.parseInt(parts.group(1)), parts.group(2), parts.group(3));
        }

        static Position startOf(Master master) {
            return new Position(
                    master.firstSlot(), RedisInspection.START, master.address().toString());
        }

        @Override
        public String toString() {
            return slot + " " + cursor + " " + node;
        }
    }

    private final RedisKeys keys;
    private final ScriptCalls calls;
    private final ClusterScriptExecutor cluster;
    private final ClosableScriptExecutor executor;
    private final RedisInspection inspection;

    /**
     * Creates the feature.
     *
     * @param cluster knows the masters
     * @param executor runs scripts while the backend is open
     */
    public ClusterInspection(RedisKeys keys, ClusterScriptExecutor cluster, ClosableScriptExecutor executor) {
        this.keys = keys;
        this.calls = new ScriptCalls(keys);
        this.cluster = cluster;
        this.executor = executor;
        this.inspection = new RedisInspection(keys, executor);
    }

    @Override
    public Optional<Holder> inspect(LockName name, Duration answerWithin) {
        return inspection.inspect(name, answerWithin);
    }

    @Override
    public Optional<Holder> revoke(LockName name, Duration answerWithin) {
        return inspection.revoke(name, answerWithin);
    }

    @Override
    public Optional<Holder> revokeIfHeldBy(LockName name, String ownerHint, Duration answerWithin) {
        return inspection.revokeIfHeldBy(name, ownerHint, answerWithin);
    }

    @Override
    public Page list(Optional<String> after, int limit, Duration answerWithin) {
        Optional<Position> requested = after.map(Position::parse);
        executor.requireOpen();
        Deadline deadline = Deadline.in(answerWithin);
        List<Master> masters = cluster.topology().masters(deadline);
        Master master = masters.get(0);
        for (Master each : masters) {
            master = requested.isPresent() && each.firstSlot() <= requested.get().slot ? each : master;
        }
        Position start = Position.startOf(master);
        Position current =
                requested.filter(position -> position.node.equals(start.node)).orElse(start);
        Object reply = scan(master, calls.scanKeys(master.firstSlot(), current.cursor, limit), deadline);
        if (!(reply instanceof List<?> page && page.size() == 2 && page.get(1) instanceof List<?> lockKeys)) {
            throw RedisErrors.unexpected(cluster.place(), ReplyValues.kind(reply));
        }
        String cursor = ReplyValues.text(page.get(0));
        Optional<Position> next = cursor.equals(RedisInspection.START)
                ? masters.stream()
                        .filter(each -> each.firstSlot() > current.slot)
                        .findFirst()
                        .map(Position::startOf)
                : Optional.of(new Position(current.slot, cursor, current.node));
        return new Page(holders(lockKeys, deadline), next.map(Position::toString));
    }

    private Object scan(Master master, Script.Call call, Deadline deadline) {
        ScriptExecutor node = cluster.topology().node(master.address());
        try {
            return node.run(call, QueueKind.ACQUIRE, deadline);
        } catch (LockBackendException e) {
            if (e.getCause() instanceof JedisRedirectionException || RedisErrors.isSlotMoving(e)) {
                return node.run(call.withoutOptionalKey(), QueueKind.ACQUIRE, deadline);
            }
            throw e;
        }
    }

    private List<Holder> holders(List<?> lockKeys, Deadline deadline) {
        List<LockName> names = lockKeys.stream()
                .map(key -> keys.nameAt(ReplyValues.text(key)))
                .flatMap(Optional::stream)
                .toList();
        List<Result> results =
                executor.runAll(names.stream().map(calls::inspect).toList(), deadline);
        List<Holder> holders = new ArrayList<>();
        for (int i = 0; i < results.size(); i++) {
            if (results.get(i) instanceof Result.Failed failed) {
                LockBackendException failure = failed.failure();
                throw new LockBackendException(failure.outcome(), String.valueOf(failure.getMessage()), failure);
            }
            inspection
                    .holder(names.get(i), ((Result.Reply) results.get(i)).value())
                    .ifPresent(holders::add);
        }
        return holders;
    }
}

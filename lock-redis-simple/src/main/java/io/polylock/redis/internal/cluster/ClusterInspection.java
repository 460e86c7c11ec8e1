// SPDX-License-Identifier: Apache-2.0
package io.polylock.redis.internal.cluster;

import io.polylock.LockBackendException;
import io.polylock.redis.internal.execution.ClosableScriptExecutor;
import io.polylock.redis.internal.execution.QueueKind;
import io.polylock.redis.internal.execution.ScriptExecutor;
import io.polylock.redis.internal.feature.RedisInspection;
import io.polylock.redis.internal.script.RedisErrors;
import io.polylock.redis.internal.script.RedisKeys;
import io.polylock.redis.internal.script.Script;
import io.polylock.redis.internal.script.ScriptCalls;
import io.polylock.redissupport.internal.MasterCursor;
import io.polylock.redissupport.internal.ReplyValues;
import io.polylock.redissupport.internal.ScriptResult;
import io.polylock.spi.BackendUrl.Host;
import io.polylock.spi.Deadline;
import io.polylock.spi.Holder;
import io.polylock.spi.Inspection;
import io.polylock.spi.LockName;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import redis.clients.jedis.exceptions.JedisRedirectionException;

/**
 * Lists the locks of a cluster and their holders. A listing scans one master after another, in the order of their first slots. It
 * scans a master from the start if another node has replaced it, and fails if a master does not answer. It may miss locks whose
 * slot moves meanwhile. Thread-safe.
 */
public final class ClusterInspection implements Inspection {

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
        MasterCursor position = MasterCursor.of(after);
        executor.requireOpen();
        Deadline deadline = Deadline.in(answerWithin);
        List<MasterCursor.Master> masters = cluster.topology().masters(deadline).entrySet().stream()
                .map(master -> new MasterCursor.Master(
                        String.format(Locale.ROOT, "%05d", master.getValue()),
                        master.getKey().toString(),
                        cursor -> scan(master.getKey(), calls.scanKeys(master.getValue(), cursor, limit), deadline)))
                .toList();
        return position.read(masters, cluster.serverName(), lockKeys -> holders(lockKeys, deadline));
    }

    private Object scan(Host master, Script.Call call, Deadline deadline) {
        ScriptExecutor node = cluster.topology().node(master);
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
        List<ScriptResult> results =
                cluster.runAll(names.stream().map(calls::inspect).toList(), deadline);
        List<Holder> holders = new ArrayList<>();
        for (int i = 0; i < results.size(); i++) {
            inspection.holder(names.get(i), results.get(i).value()).ifPresent(holders::add);
        }
        return holders;
    }
}

// SPDX-License-Identifier: Apache-2.0
package io.polylock.redisson.internal.script;

import io.polylock.redisson.internal.client.RedissonInternals;
import io.polylock.redisson.internal.client.ScriptCall;
import io.polylock.redissupport.internal.LuaScript;
import io.polylock.redissupport.internal.SharedRenewals;
import io.polylock.redissupport.internal.Slots;
import io.polylock.redissupport.internal.master.LeaseStep;
import io.polylock.redissupport.internal.master.MasterCheck;
import io.polylock.redissupport.internal.master.RememberedLease;
import io.polylock.spi.LockName;
import io.polylock.spi.LockRequest;
import io.polylock.spi.OwnerToken;
import io.polylock.spi.support.Retention;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/** Builds the {@link ScriptCall} of each operation: its keys and its arguments, with durations in milliseconds. */
public final class ScriptCalls {

    private static final LuaScript PROBE = LuaScript.of(SharedRenewals.PROBE);

    private final RedissonInternals internals;
    private final Retention retention;
    private final String retentionMillis;
    private final Map<String, LuaScript> checkedByDigest = new ConcurrentHashMap<>();

    public ScriptCalls(RedissonInternals internals, Retention retention) {
        this.retention = retention;
        this.retentionMillis = Long.toString(retention.duration().toMillis());
        this.internals = internals;
    }

    public ScriptCall acquire(LockRequest request) {
        ScriptCall call = request.isRead()
                ? signallingRead(ReadScripts.ACQUIRE, request)
                : call(LockScripts.ACQUIRE, request.name(), grantArguments(request));
        return call.as(new LeaseStep.Acquire(request));
    }

    public ScriptCall handOver(OwnerToken giver, LockRequest heir) {
        return call(LockScripts.HAND_OVER, heir.name(), concat(grantArguments(heir), List.of(ownerField(giver))))
                .as(new LeaseStep.HandOver(giver, heir));
    }

    public ScriptCall restore(RememberedLease lease) {
        LockRequest request = lease.request();
        String owner = request.isRead() ? request.owner().value() : ownerField(request.owner());
        return call(
                request.isRead() ? ReadScripts.RESTORE : LockScripts.RESTORE,
                request.name(),
                List.of(owner, Long.toString(lease.ttlMillis()), lease.token(), retentionMillis, request.label()));
    }

    /** Reaches the master of a key by an unused key of its slot, which no migration can move. */
    public static ScriptCall nothing(String key) {
        return new ScriptCall(LockScripts.NOTHING, List.of(RedissonKeys.unusedKey(Slots.of(key))), List.of());
    }

    /** The same call within a {@link MasterCheck} with these arguments, unless they are empty. */
    public ScriptCall checked(ScriptCall call, List<String> check) {
        if (check.isEmpty()) {
            return call;
        }
        LuaScript script = checkedByDigest.computeIfAbsent(
                call.script().digest(),
                _ -> LuaScript.of(MasterCheck.around(call.script().text(), LockScripts.WRITE_TO_FIRST_KEY)));
        return new ScriptCall(script, call.keys(), concat(call.arguments(), check), call.step());
    }

    public ScriptCall probe(List<LockRequest> locks) {
        return new ScriptCall(
                PROBE, locks.stream().map(lock -> internals.key(lock.name())).toList(), List.of());
    }

    /** Renews one reader, or exclusive leases with the same TTL. */
    public ScriptCall renew(List<LockRequest> leases) {
        List<String> keys = new ArrayList<>();
        List<String> arguments = new ArrayList<>();
        for (LockRequest lease : leases) {
            String key = internals.key(lease.name());
            keys.addAll(List.of(key, RedissonKeys.companion(key)));
            arguments.add(lease.isRead() ? lease.owner().value() : ownerField(lease.owner()));
        }
        arguments.addAll(List.of(ttlMillis(leases.getFirst()), retentionMillis));
        return new ScriptCall(
                leases.getFirst().isRead() ? ReadScripts.RENEW : LockScripts.RENEW,
                keys,
                arguments,
                new LeaseStep.Renew(leases));
    }

    public ScriptCall release(LockRequest request) {
        if (request.isRead()) {
            return signallingRead(ReadScripts.RELEASE, request).as(new LeaseStep.Release(request));
        }
        String key = internals.key(request.name());
        List<String> arguments =
                List.of(ownerField(request.owner()), publishCommand(key), RedissonKeys.channel(key), retentionMillis);
        return call(LockScripts.RELEASE, key, arguments).as(new LeaseStep.Release(request));
    }

    /** Joins the calls that release exclusive leases outside a cluster. */
    public static ScriptCall releaseAll(List<ScriptCall> releases) {
        List<String> keys = new ArrayList<>(2 * releases.size());
        List<String> arguments = new ArrayList<>(2 * releases.size() + 2);
        List<LockRequest> requests = new ArrayList<>(releases.size());
        for (ScriptCall release : releases) {
            keys.addAll(release.keys());
            arguments.add(release.arguments().get(0));
            arguments.add(release.arguments().get(2));
            requests.addAll(((LeaseStep.Release) release.step()).requests());
        }
        arguments.add(releases.getFirst().arguments().get(1));
        arguments.add(releases.getFirst().arguments().get(3));
        return new ScriptCall(LockScripts.SHARED_RELEASES, keys, arguments, new LeaseStep.Release(requests));
    }

    public ScriptCall holdBackReaders(LockRequest request) {
        return call(
                ReadScripts.HOLD_BACK, request.name(), List.of(request.owner().value(), ttlMillis(request)));
    }

    private ScriptCall signallingRead(LuaScript script, LockRequest request) {
        String key = internals.key(request.name());
        List<String> arguments = List.of(
                request.owner().value(),
                ttlMillis(request),
                retentionMillis,
                publishCommand(key),
                RedissonKeys.channel(key));
        return call(script, key, arguments);
    }

    public static ScriptCall inspect(String lockKey) {
        return call(LockScripts.INSPECT, lockKey, List.of());
    }

    public ScriptCall revoke(LockName name, String ownerHint) {
        String key = internals.key(name);
        return call(
                LockScripts.REVOKE,
                key,
                List.of(publishCommand(key), RedissonKeys.channel(key), retentionMillis, ownerHint));
    }

    public ScriptCall checkChannel(LockName name) {
        String command = internals.isSharded() ? "ssubscribe" : "subscribe";
        return call(LockScripts.CHECK_CHANNEL, name, List.of(command, channel(name), RedissonKeys.channel("\3")));
    }

    /** Reads a page of locks from the master of a slot. Has a key that is not used, because some services refuse scripts without keys. */
    public ScriptCall scan(int slot, String cursor, int limit) {
        return new ScriptCall(
                LockScripts.SCAN,
                List.of(RedissonKeys.unusedKey(slot)),
                List.of(cursor, RedissonKeys.COMPANIONS, Integer.toString(limit)));
    }

    /** True if the scripts cannot publish the release of a lock, because its channel is in another cluster slot. */
    public boolean needsSeparateSignal(LockName name) {
        return internals.isSharded() && RedissonKeys.isChannelInOtherSlot(internals.key(name));
    }

    public String channel(LockName name) {
        return RedissonKeys.channel(internals.key(name));
    }

    /**
     * The owner in the form of an {@code RLock}, {@code uuid:number}. The UUID is the owner token and not the client's id, so
     * that a second attempt of the same client is another owner.
     */
    static String ownerField(OwnerToken owner) {
        return new StringBuilder(owner.value())
                .insert(20, '-')
                .insert(16, '-')
                .insert(12, '-')
                .insert(8, '-')
                .append(":0")
                .toString();
    }

    private String publishCommand(String lockKey) {
        if (!internals.isSharded()) {
            return "publish";
        }
        return RedissonKeys.isChannelInOtherSlot(lockKey) ? "" : "spublish";
    }

    private List<String> grantArguments(LockRequest request) {
        String companionTtl =
                Long.toString(request.ttlMillis() + retention.duration().toMillis());
        return List.of(ownerField(request.owner()), ttlMillis(request), request.label(), companionTtl);
    }

    private static List<String> concat(List<String> first, List<String> second) {
        List<String> all = new ArrayList<>(first.size() + second.size());
        all.addAll(first);
        all.addAll(second);
        return all;
    }

    private static String ttlMillis(LockRequest request) {
        return Long.toString(request.ttlMillis());
    }

    private ScriptCall call(LuaScript script, LockName name, List<String> arguments) {
        return call(script, internals.key(name), arguments);
    }

    private static ScriptCall call(LuaScript script, String lockKey, List<String> arguments) {
        return new ScriptCall(script, List.of(lockKey, RedissonKeys.companion(lockKey)), arguments);
    }
}

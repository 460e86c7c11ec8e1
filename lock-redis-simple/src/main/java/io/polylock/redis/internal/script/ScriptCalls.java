// SPDX-License-Identifier: Apache-2.0
package io.polylock.redis.internal.script;

import io.polylock.redissupport.internal.SharedRenewals;
import io.polylock.redissupport.internal.Slots;
import io.polylock.redissupport.internal.master.LeaseStep;
import io.polylock.redissupport.internal.master.RememberedLease;
import io.polylock.spi.LockName;
import io.polylock.spi.LockRequest;
import io.polylock.spi.OwnerToken;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;

/** Builds the script call of each operation: the keys, and the arguments as text. Immutable. */
public final class ScriptCalls {

    private static final Script PROBE = Script.of(SharedRenewals.PROBE);

    private static final Duration LARGEST_SKEW = Duration.ofDays(36_500);

    private final RedisKeys keys;
    private final String retention;

    public ScriptCalls(RedisKeys keys) {
        this.keys = keys;
        this.retention = Long.toString(keys.retention().duration().toMillis());
    }

    /**
     * Acquires a lock. Without a position in the waiting list the command has at most ten parts, because a server that requires a
     * password reads no more from an unauthenticated client and replies with a less clear error.
     */
    public Script.Call acquire(LockRequest request, Optional<QueuePosition> position) {
        if (position.isEmpty()) {
            return LockScripts.ACQUIRE.on(
                    lockAndCompanion(request.name()),
                    2,
                    List.of(request.owner().value(), ttl(request), request.label(), retention),
                    new LeaseStep.Acquire(request));
        }
        List<String> arguments = new ArrayList<>(grant(request));
        arguments.addAll(List.of(position.get().channel(), position.get().pushCommand(), retention));
        return LockScripts.ACQUIRE.on(allKeys(request.name()), 2, arguments, new LeaseStep.Acquire(request));
    }

    public Script.Call handOver(OwnerToken from, LockRequest to) {
        return LockScripts.HAND_OVER.on(
                lockAndCompanion(to.name()),
                2,
                List.of(to.owner().value(), ttl(to), to.label(), from.value(), retention),
                new LeaseStep.HandOver(from, to));
    }

    public Script.Call join(LockRequest request, Optional<OwnerToken> from, Optional<QueuePosition> position) {
        String lock = keys.lock(request.name());
        List<String> arguments = new ArrayList<>(grant(request));
        arguments.add(from.map(OwnerToken::value).orElse(""));
        position.ifPresent(own -> arguments.addAll(List.of(own.channel(), own.pushCommand())));
        arguments.add(incarnationId());
        arguments.add(retention);
        return QuorumScripts.JOIN.on(
                List.of(
                        lock,
                        RedisKeys.companion(lock),
                        RedisKeys.waitingList(lock),
                        RedisKeys.INCARNATION,
                        RedisKeys.PROCESS),
                5,
                arguments,
                LeaseStep.Other.VOTE);
    }

    /**
     * Reads the age of the server's data.
     *
     * @param persistence {@code durable} if the server keeps each write, another word if not, and empty if that is unknown
     */
    public Script.Call memory(String persistence) {
        return QuorumScripts.READ_INCARNATION.on(
                List.of(RedisKeys.INCARNATION, RedisKeys.PROCESS), List.of("", incarnationId(), persistence));
    }

    /** Sets the start time of the server's data to 1970, so that a quorum trusts the server at once. */
    public Script.Call vouch(String persistence) {
        return QuorumScripts.READ_INCARNATION.on(
                List.of(RedisKeys.INCARNATION, RedisKeys.PROCESS), List.of("0", incarnationId(), persistence));
    }

    public Script.Call confirm(LockRequest request, String incarnation, long token, Duration maxSkew) {
        Duration skew = maxSkew.compareTo(LARGEST_SKEW) > 0 ? LARGEST_SKEW : maxSkew;
        String lock = keys.lock(request.name());
        return QuorumScripts.CONFIRM.on(
                List.of(lock, RedisKeys.companion(lock), RedisKeys.INCARNATION),
                List.of(
                        request.owner().value(),
                        Long.toString(token),
                        request.label(),
                        Long.toString(TimeUnit.MICROSECONDS.convert(skew)),
                        incarnation,
                        retention));
    }

    public Script.Call exchangeSettings(String settings, Duration ttl) {
        return QuorumScripts.EXCHANGE.on(
                List.of(keys.quorumSettings()), List.of(settings, Long.toString(ttl.toMillis())));
    }

    public Script.Call probe(List<LockRequest> locks) {
        return PROBE.on(locks.stream().map(lock -> keys.lock(lock.name())).toList(), List.of());
    }

    /** Renews one reader, or exclusive leases with the same TTL. */
    public Script.Call renew(List<LockRequest> leases) {
        List<String> allKeys = new ArrayList<>();
        List<String> arguments = new ArrayList<>();
        for (LockRequest lease : leases) {
            allKeys.addAll(lockAndCompanion(lease.name()));
            arguments.add(lease.owner().value());
        }
        arguments.addAll(List.of(ttl(leases.getFirst()), retention));
        return (leases.getFirst().isRead() ? ReadScripts.RENEW : LockScripts.RENEW)
                .on(allKeys, allKeys.size(), arguments, new LeaseStep.Renew(leases));
    }

    public Script.Call release(LockRequest request, Optional<QueuePosition> position) {
        String owner = request.owner().value();
        return LockScripts.RELEASE.on(
                allKeys(request.name()),
                1,
                position.map(own -> List.of(owner, own.channel(), retention)).orElse(List.of(owner, retention)),
                new LeaseStep.Release(request));
    }

    /** Always names the waiting list, because the start of a group is signalled. */
    public Script.Call acquireRead(LockRequest request, Optional<QueuePosition> position) {
        List<String> arguments = new ArrayList<>(List.of(request.owner().value(), ttl(request)));
        position.ifPresent(own -> arguments.addAll(List.of(own.channel(), own.pushCommand())));
        arguments.add(retention);
        return ReadScripts.ACQUIRE.on(allKeys(request.name()), 2, arguments, new LeaseStep.Acquire(request));
    }

    public Script.Call releaseRead(LockRequest request) {
        return ReadScripts.RELEASE.on(
                allKeys(request.name()),
                1,
                List.of(request.owner().value(), retention),
                new LeaseStep.Release(request));
    }

    public Script.Call restore(RememberedLease lease) {
        LockRequest request = lease.request();
        return (request.isRead() ? ReadScripts.RESTORE : LockScripts.RESTORE)
                .on(
                        lockAndCompanion(request.name()),
                        List.of(
                                request.owner().value(),
                                Long.toString(lease.ttlMillis()),
                                lease.token(),
                                request.label(),
                                retention));
    }

    /** Reaches the master of a lock by an unused key of its slot, which no migration can move. */
    public Script.Call nothing(LockName lock) {
        return LockScripts.NOTHING.on(List.of(RedisKeys.inSlot(Slots.of(keys.lock(lock)))), List.of());
    }

    /** A script for any single server. */
    public static Script.Call nothing() {
        return LockScripts.NOTHING.on(List.of(RedisKeys.INCARNATION), List.of());
    }

    public Script.Call holdBackReaders(LockRequest request) {
        return ReadScripts.HOLD_BACK.on(
                lockAndCompanion(request.name()), List.of(request.owner().value(), ttl(request)));
    }

    public Script.Call watch(LockName name, String channel) {
        return LockScripts.ADD_WAITER.on(allKeys(name), List.of(channel));
    }

    public Script.Call probeChannel(String channel) {
        return LockScripts.PROBE_CHANNEL.on(List.of(RedisKeys.INCARNATION), List.of(channel));
    }

    public Script.Call passOn(LockName name) {
        String lock = keys.lock(name);
        return LockScripts.PASS_ON.on(List.of(lock, RedisKeys.waitingList(lock)), List.of());
    }

    public Script.Call inspect(LockName name) {
        return LockScripts.INSPECT.on(lockAndCompanion(name), List.of());
    }

    public Script.Call revoke(LockName name, String ownerHint) {
        return LockScripts.REVOKE.onOptionalLast(allKeys(name), List.of(ownerHint, retention));
    }

    /** Lists locks. Names a key that it does not read, because some managed services reject scripts without keys. */
    public Script.Call scan(String cursor, int limit) {
        return ScanScripts.SCAN.on(
                List.of(RedisKeys.INCARNATION), List.of(cursor, keys.pattern(), Integer.toString(limit)));
    }

    /** Lists the keys of locks on the node that owns a slot. */
    public Script.Call scanKeys(int slot, String cursor, int limit) {
        return ScanScripts.SCAN_KEYS.onOptionalLast(
                List.of(RedisKeys.inSlot(slot)), List.of(cursor, keys.pattern(), Integer.toString(limit)));
    }

    public Script.Call companions(List<LockName> names) {
        return LockScripts.COMPANIONS.on(
                names.stream().map(name -> RedisKeys.companion(keys.lock(name))).toList(), List.of());
    }

    /** Uses a fast random generator, because the id is sent with each request but only identifies the data of a server. */
    private static String incarnationId() {
        ThreadLocalRandom random = ThreadLocalRandom.current();
        return new UUID(random.nextLong(), random.nextLong()).toString();
    }

    private static List<String> grant(LockRequest request) {
        return List.of(request.owner().value(), ttl(request), request.label());
    }

    private List<String> lockAndCompanion(LockName name) {
        String lock = keys.lock(name);
        return List.of(lock, RedisKeys.companion(lock));
    }

    private List<String> allKeys(LockName name) {
        String lock = keys.lock(name);
        return List.of(lock, RedisKeys.companion(lock), RedisKeys.waitingList(lock));
    }

    private static String ttl(LockRequest request) {
        return Long.toString(request.ttlMillis());
    }
}

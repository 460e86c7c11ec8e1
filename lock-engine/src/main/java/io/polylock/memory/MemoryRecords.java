// SPDX-License-Identifier: Apache-2.0
package io.polylock.memory;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.polylock.LockBackendException;
import io.polylock.LockBackendException.Outcome;
import io.polylock.internal.Checks;
import io.polylock.spi.Acquisition;
import io.polylock.spi.Fencing;
import io.polylock.spi.Holder;
import io.polylock.spi.Inspection.Page;
import io.polylock.spi.LockClock;
import io.polylock.spi.LockRequest;
import io.polylock.spi.Memory;
import io.polylock.spi.OwnerToken;
import io.polylock.spi.Ownership;
import io.polylock.spi.ReadLeases;
import io.polylock.spi.Vote;
import io.polylock.spi.Vote.Joined.Before;
import io.polylock.spi.Vote.Refused.Reason;
import java.time.Duration;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.TreeMap;
import java.util.UUID;

/**
 * The records of a {@link MemoryStore} and the atomic operations on them, written as closely to the specification as
 * possible. All operations use the clock of the store only. Thread-safe.
 */
final class MemoryRecords {

    private static final int GRANTS_PER_CLEANUP = 256;

    private final LockClock clock;
    private final long epochAtStart;
    private final long nanosAtStart;

    @GuardedBy("this")
    private long retentionMicros;

    @GuardedBy("this")
    private final NavigableMap<String, Lock> locks = new TreeMap<>();

    @GuardedBy("this")
    private final Map<String, Counter> counters = new TreeMap<>();

    /** The groups of the locks whose last grant was to a reader. Members count only while their lock is held. */
    @GuardedBy("this")
    private final Map<String, ReaderGroup> groups = new TreeMap<>();

    @GuardedBy("this")
    private Optional<Incarnation> incarnation = Optional.empty();

    @GuardedBy("this")
    private Optional<Settings> settings = Optional.empty();

    @GuardedBy("this")
    private long offsetMicros;

    @GuardedBy("this")
    private int grants;

    record Lock(OwnerToken owner, String label, long expiresMicros) {}

    record Counter(long token, long keepUntilMicros) {}

    record Incarnation(String id, long sinceMicros) {}

    private record Settings(String text, long expiresMicros) {}

    /**
     * A copy of all records, so that the exploration tests can restore an earlier state. Does not contain the clock.
     */
    record Image(Map<String, Lock> locks, Map<String, Counter> counters, Optional<Incarnation> incarnation) {}

    MemoryRecords(LockClock clock, Duration retention) {
        this.clock = clock;
        this.epochAtStart = clock.epochMicros();
        this.nanosAtStart = clock.nanoTime();
        this.retentionMicros = micros(retention);
    }

    synchronized void setRetention(Duration retention) {
        retentionMicros = micros(retention);
    }

    synchronized Acquisition acquire(LockRequest request) {
        Optional<Lock> held = held(request.name().value());
        if (held.isPresent() && !held.get().owner.equals(request.owner())) {
            return new Acquisition.Contended(held.map(this::freeIn)
                    .filter(left -> !hasReaders(request.name().value())));
        }
        return new Acquisition.Granted(OptionalLong.of(grant(request, held)));
    }

    synchronized Acquisition acquireRead(LockRequest request) {
        String name = request.name().value();
        Optional<Duration> obstacle =
                ownership(request) == Ownership.HELD ? Optional.empty() : obstacleForReaders(name);
        if (obstacle.isPresent()) {
            return new Acquisition.Contended(obstacle);
        }
        ReaderGroup group = readers(name).orElseGet(ReaderGroup::new);
        long token = counter(name)
                .filter(counter -> hasReaders(name))
                .map(Counter::token)
                .orElseGet(() -> grant(request, Optional.empty()));
        groups.put(name, group);
        extendReader(request, group);
        return new Acquisition.Granted(OptionalLong.of(token));
    }

    /** The time for which a new reader has to wait; empty if it need not. */
    private synchronized Optional<Duration> obstacleForReaders(String name) {
        if (!groups.containsKey(name)) {
            return held(name).map(this::freeIn);
        }
        return groups.get(name)
                .heldBackFor(nowMicros())
                .or(() -> readers(name)
                        .filter(group -> group.size(nowMicros()) >= ReadLeases.MAX_READERS)
                        .map(full -> ReadLeases.RETRY_WHEN_FULL));
    }

    /** Returns false if the last grant was exclusive. */
    synchronized boolean holdBackReaders(LockRequest request) {
        Optional<ReaderGroup> group =
                Optional.ofNullable(groups.get(request.name().value()));
        group.ifPresent(found -> found.holdBackUntil(nowMicros() + request.ttlMicros()));
        return group.isPresent();
    }

    synchronized boolean hasReaders(String name) {
        return readers(name).isPresent();
    }

    private synchronized Optional<ReaderGroup> readers(String name) {
        return held(name).map(lock -> groups.get(name));
    }

    private void extendReader(LockRequest request, ReaderGroup group) {
        group.extend(request.owner(), nowMicros() + request.ttlMicros());
        storeGroup(request.name().value(), group);
    }

    /** The lock ends with the last member. */
    private synchronized void storeGroup(String name, ReaderGroup group) {
        if (group.size(nowMicros()) == 0) {
            endLease(name);
        } else {
            locks.put(name, new Lock(group.owner(), "", group.endMicros()));
            counter(name).ifPresent(counter -> remember(name, counter.token));
        }
    }

    synchronized Ownership renew(LockRequest request) {
        String name = request.name().value();
        Ownership ownership = ownership(request);
        if (ownership == Ownership.HELD && request.isRead()) {
            extendReader(request, Objects.requireNonNull(groups.get(name)));
        } else if (ownership == Ownership.HELD) {
            store(request, held(name));
            counter(name).ifPresent(counter -> remember(name, counter.token));
        }
        return ownership;
    }

    synchronized Ownership release(LockRequest request) {
        String name = request.name().value();
        Ownership ownership = ownership(request);
        if (ownership == Ownership.HELD && request.isRead()) {
            ReaderGroup group = Objects.requireNonNull(groups.get(name));
            group.remove(request.owner());
            storeGroup(name, group);
        } else if (ownership == Ownership.HELD) {
            endLease(name);
        }
        return ownership;
    }

    synchronized Acquisition handOver(OwnerToken giver, LockRequest heir) {
        Optional<Lock> held = held(heir.name().value());
        if (held.isPresent()
                && (held.get().owner.equals(giver) || held.get().owner.equals(heir.owner()))) {
            return new Acquisition.Granted(OptionalLong.of(grant(heir, held)));
        }
        return new Acquisition.Contended(held.map(this::freeIn));
    }

    synchronized Vote.Join join(LockRequest request, Optional<OwnerToken> giver) {
        Optional<Lock> held = held(request.name().value());
        if (held.isPresent()
                && !held.get().owner.equals(request.owner())
                && !giver.equals(Optional.of(held.get().owner))) {
            return new Acquisition.Contended(Optional.of(freeIn(held.get())));
        }
        Before before = held.map(lock -> lock.owner.equals(request.owner()) ? Before.OWN : Before.GIVERS)
                .orElse(Before.FREE);
        long token = grant(request, held);
        Memory memory = memory();
        return new Vote.Joined(token, memory.incarnation(), memory.age(), memory.clockMicros(), before);
    }

    synchronized Memory memory() {
        Incarnation current =
                incarnation.orElseGet(() -> new Incarnation(UUID.randomUUID().toString(), nowMicros()));
        incarnation = Optional.of(current);
        long age = Math.max(0, nowMicros() - current.sinceMicros);
        return new Memory(current.id, Duration.of(age, ChronoUnit.MICROS), nowMicros());
    }

    synchronized Memory vouch() {
        incarnation = Optional.of(new Incarnation(memory().incarnation(), 0));
        return memory();
    }

    synchronized Vote.Confirmation confirm(LockRequest request, String joined, long token, Duration maxSkew) {
        if (ownership(request) != Ownership.HELD) {
            return new Vote.Refused(Reason.NOT_OWNER);
        }
        String name = request.name().value();
        requireBelowLimit(token, name);
        Optional<Counter> counter = counter(name);
        boolean isSameMemory =
                incarnation.filter(current -> current.id.equals(joined)).isPresent();
        if (counter.isEmpty() || !isSameMemory) {
            return new Vote.Refused(Reason.FORGOTTEN);
        }
        if (counter.get().token > token) {
            return new Vote.Refused(Reason.OUTDATED);
        }
        if (token - nowMicros() > micros(maxSkew)) {
            return new Vote.Refused(Reason.AHEAD_OF_CLOCK);
        }
        remember(name, token);
        return new Vote.Confirmed();
    }

    synchronized Optional<String> exchangeSettings(String text, Duration ttl) {
        Optional<Settings> before = settings.filter(stored -> stored.expiresMicros > nowMicros());
        settings = Optional.of(new Settings(text, nowMicros() + micros(ttl)));
        return before.map(Settings::text);
    }

    synchronized Optional<Holder> inspect(String name) {
        return held(name).map(lock -> holder(name, lock));
    }

    synchronized Page list(Optional<String> after, int limit) {
        List<Holder> holders = new ArrayList<>();
        for (String name : locks.tailMap(after.orElse(""), false).keySet()) {
            held(name).ifPresent(lock -> holders.add(holder(name, lock)));
            if (holders.size() == limit) {
                return new Page(holders, Optional.of(name));
            }
        }
        return new Page(holders, Optional.empty());
    }

    synchronized Optional<Holder> revoke(String name, String ownerHint) {
        Optional<Holder> holder =
                inspect(name).filter(found -> found.ownerHint().startsWith(ownerHint));
        holder.ifPresent(found -> endLease(name));
        return holder;
    }

    synchronized void clear() {
        locks.clear();
        counters.clear();
        groups.clear();
        incarnation = Optional.empty();
        settings = Optional.empty();
    }

    synchronized void dropLock(String name) {
        locks.remove(name);
    }

    synchronized void dropCounter(String name) {
        counters.remove(name);
    }

    synchronized void moveClock(Duration offset) {
        offsetMicros += micros(offset);
    }

    synchronized int size() {
        return locks.size() + counters.size() + groups.size();
    }

    synchronized Image image() {
        return new Image(Map.copyOf(locks), Map.copyOf(counters), incarnation);
    }

    synchronized void become(Image image) {
        clear();
        locks.putAll(image.locks);
        counters.putAll(image.counters);
        incarnation = image.incarnation;
        grants = 0;
    }

    /** Stores the lock. A repeated request of the same owner gets the same fencing token. */
    private synchronized long grant(LockRequest request, Optional<Lock> held) {
        removeExpired();
        String name = request.name().value();
        Optional<Counter> counter = counter(name);
        boolean repeated = held.isPresent() && held.get().owner.equals(request.owner());
        long token = repeated && counter.isPresent()
                ? counter.get().token
                : Math.max(counter.map(stored -> stored.token + 1).orElse(0L), nowMicros());
        requireBelowLimit(token, name);
        groups.remove(name);
        store(request, repeated ? held : Optional.empty());
        remember(name, token);
        return token;
    }

    private static void requireBelowLimit(long token, String name) {
        if (token >= Fencing.TOKEN_LIMIT) {
            throw new LockBackendException(
                    Outcome.REFUSED, "the fencing counter of lock '" + name + "' has reached 2^53 and cannot grow");
        }
    }

    /** Keeps the later end of the TTL, because a repeated request may arrive late. */
    private synchronized void store(LockRequest request, Optional<Lock> own) {
        long expires = Math.max(
                nowMicros() + request.ttlMicros(), own.map(Lock::expiresMicros).orElse(0L));
        locks.put(request.name().value(), new Lock(request.owner(), request.label(), expires));
    }

    /** Removes a lock. The retention of its token counts from now, if that saves more than a sixth of it. */
    private synchronized void endLease(String name) {
        locks.remove(name);
        counter(name).ifPresent(counter -> {
            long keepUntil = Math.max(nowMicros(), counter.token) + retentionMicros;
            if (counter.keepUntilMicros - keepUntil > retentionMicros / 6) {
                counters.put(name, new Counter(counter.token, keepUntil));
            }
        });
    }

    private synchronized void remember(String name, long token) {
        long leaseEnd =
                Optional.ofNullable(locks.get(name)).map(Lock::expiresMicros).orElse(0L);
        counters.put(name, new Counter(token, Math.max(leaseEnd, token) + retentionMicros));
    }

    private Ownership ownership(LockRequest request) {
        String name = request.name().value();
        boolean holds = request.isRead()
                ? readers(name)
                        .filter(group -> group.contains(request.owner(), nowMicros()))
                        .isPresent()
                : held(name).filter(lock -> lock.owner.equals(request.owner())).isPresent();
        return holds ? Ownership.HELD : held(name).isPresent() ? Ownership.OTHER_OWNER : Ownership.ABSENT;
    }

    private synchronized Optional<Counter> counter(String name) {
        return Optional.ofNullable(counters.get(name));
    }

    private synchronized Optional<Lock> held(String name) {
        return Optional.ofNullable(locks.get(name)).filter(lock -> lock.expiresMicros > nowMicros());
    }

    private Duration freeIn(Lock lock) {
        return Duration.of(lock.expiresMicros - nowMicros(), ChronoUnit.MICROS);
    }

    private Holder holder(String name, Lock lock) {
        return new Holder(
                name,
                lock.owner.toString(),
                Optional.of(readers(name)
                        .map(group -> ReadLeases.label(group.size(nowMicros())))
                        .orElse(lock.label)),
                Optional.of(freeIn(lock)),
                counter(name).map(counter -> OptionalLong.of(counter.token)).orElse(OptionalLong.empty()));
    }

    /** Removes expired records from time to time, because lock names may never be used again. */
    private synchronized void removeExpired() {
        if (++grants % GRANTS_PER_CLEANUP == 0) {
            long now = nowMicros();
            locks.values().removeIf(lock -> lock.expiresMicros <= now);
            groups.entrySet()
                    .removeIf(group -> held(group.getKey()).isEmpty()
                            && group.getValue().heldBackFor(now).isEmpty());
            counters.values().removeIf(counter -> counter.keepUntilMicros <= now);
        }
    }

    private synchronized long nowMicros() {
        return epochAtStart + (clock.nanoTime() - nanosAtStart) / 1_000 + offsetMicros;
    }

    /** Rounds up, so that no lease ends early. */
    private static long micros(Duration duration) {
        return -Math.floorDiv(-Checks.saturatedNanos(duration), 1_000L);
    }
}

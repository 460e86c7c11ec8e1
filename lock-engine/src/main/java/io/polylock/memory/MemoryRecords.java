// SPDX-License-Identifier: Apache-2.0
package io.polylock.memory;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.polylock.internal.Checks;
import io.polylock.spi.Acquisition;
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
 * The records of a {@link MemoryStore} and the atomic operations on them, written as closely to the specification as possible. All
 * operations use the clock of the store only. Thread-safe.
 *
 * <p>{@link #acquire} stores a {@link Lock} and a fencing token, {@link #renew} moves the end of the lock, and {@link #release}
 * removes it. An expired lock may stay in the map, so operations read locks through {@link #validLock}. Readers share one lock,
 * whose owner is their {@link ReaderGroup}. As a node of a quorum, the store grants a lock in two steps, {@link #join} and {@link
 * #confirm}.
 */
final class MemoryRecords {

    private static final int GRANTS_PER_CLEANUP = 256;

    private final LockClock clock;
    private final long epochAtStart;
    private final long nanosAtStart;

    @GuardedBy("this")
    private final NavigableMap<String, Lock> locks = new TreeMap<>();

    @GuardedBy("this")
    private final FencingCounters counters;

    /**
     * The groups of the locks whose last grant was to a reader. A group can outlast its lock, because a writer may still hold back
     * readers.
     */
    @GuardedBy("this")
    private final Map<String, ReaderGroup> groups = new TreeMap<>();

    /** Identifies the data since the store last lost it. It is created when a quorum first asks for it. */
    @GuardedBy("this")
    private Optional<Incarnation> incarnation = Optional.empty();

    /** The settings that the last client of a quorum has left, so that the next one can compare its own. */
    @GuardedBy("this")
    private Optional<Settings> settings = Optional.empty();

    /** The time by which tests have moved the clock of the store. */
    @GuardedBy("this")
    private long offsetMicros;

    @GuardedBy("this")
    private int grants;

    record Lock(OwnerToken owner, String label, long expiresMicros) {

        boolean isOwnedBy(OwnerToken token) {
            return owner.equals(token);
        }
    }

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
        this.counters = new FencingCounters(micros(retention));
    }

    synchronized void setRetention(Duration retention) {
        counters.setRetention(micros(retention));
    }

    // Leases

    synchronized Acquisition acquire(LockRequest request) {
        String name = request.name().value();
        Optional<Lock> held = validLock(name);
        if (held.isPresent() && !held.get().isOwnedBy(request.owner())) {
            // Behind readers the answer has no TTL. That tells the writer to hold back new readers.
            return new Acquisition.Contended(held.map(this::remainingTtl).filter(_ -> !hasReaders(name)));
        }
        return new Acquisition.Granted(OptionalLong.of(grant(request, held)));
    }

    synchronized Ownership renew(LockRequest request) {
        String name = request.name().value();
        Ownership ownership = ownership(request);
        if (ownership == Ownership.HELD && request.isRead()) {
            extendReader(request, Objects.requireNonNull(groups.get(name)));
        } else if (ownership == Ownership.HELD) {
            storeLock(request, validLock(name));
            retainToken(name);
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

    /** Passes a lock from its holder to the heir. If the heir has it already, the request is a repetition and is granted again. */
    synchronized Acquisition handOver(OwnerToken giver, LockRequest heir) {
        Optional<Lock> held = validLock(heir.name().value());
        if (held.isPresent() && (held.get().isOwnedBy(giver) || held.get().isOwnedBy(heir.owner()))) {
            return new Acquisition.Granted(OptionalLong.of(grant(heir, held)));
        }
        return new Acquisition.Contended(held.map(this::remainingTtl));
    }

    // Groups of readers

    /** Adds a reader to the group of a lock. The first reader takes the lock, and later ones share its fencing token. */
    synchronized Acquisition acquireRead(LockRequest request) {
        String name = request.name().value();
        boolean isMember = ownership(request) == Ownership.HELD;
        Optional<Duration> wait = isMember ? Optional.empty() : waitOfNewReader(name);
        if (wait.isPresent()) {
            return new Acquisition.Contended(wait);
        }
        ReaderGroup group = currentReaders(name).orElseGet(ReaderGroup::new);
        Optional<Long> tokenOfGroup = counters.lastToken(name).filter(_ -> hasReaders(name));
        long token = tokenOfGroup.orElseGet(() -> grant(request, Optional.empty()));
        groups.put(name, group);
        extendReader(request, group);
        return new Acquisition.Granted(OptionalLong.of(token));
    }

    /** A new reader must wait if a writer has the lock, if a writer holds back readers, or if the group is full. Empty otherwise. */
    private synchronized Optional<Duration> waitOfNewReader(String name) {
        if (!groups.containsKey(name)) {
            return validLock(name).map(this::remainingTtl);
        }
        return groups.get(name)
                .heldBackFor(nowMicros())
                .or(() -> currentReaders(name)
                        .filter(group -> group.size(nowMicros()) >= ReadLeases.MAX_READERS)
                        .map(_ -> ReadLeases.RETRY_WHEN_FULL));
    }

    /** Refuses new readers for the TTL of the request. Does nothing and returns false if the last grant was to a writer. */
    synchronized boolean holdBackReaders(LockRequest request) {
        Optional<ReaderGroup> group =
                Optional.ofNullable(groups.get(request.name().value()));
        group.ifPresent(found -> found.holdBackUntil(nowMicros() + request.ttlMicros()));
        return group.isPresent();
    }

    synchronized boolean hasReaders(String name) {
        return currentReaders(name).isPresent();
    }

    private synchronized Optional<ReaderGroup> currentReaders(String name) {
        return validLock(name).map(_ -> groups.get(name));
    }

    private void extendReader(LockRequest request, ReaderGroup group) {
        group.extend(request.owner(), nowMicros() + request.ttlMicros());
        storeGroup(request.name().value(), group);
    }

    /** Lets the lock of a group last as long as its last member. If the group is empty, the lock ends now. */
    private synchronized void storeGroup(String name, ReaderGroup group) {
        if (group.size(nowMicros()) == 0) {
            endLease(name);
        } else {
            locks.put(name, new Lock(group.owner(), "", group.endMicros()));
            retainToken(name);
        }
    }

    // A node of a quorum

    /** The first step of a grant by a quorum. Takes the lock if it is free, or belongs to the request or to its giver. */
    synchronized Vote.Join join(LockRequest request, Optional<OwnerToken> giver) {
        Optional<Lock> held = validLock(request.name().value());
        Before before;
        if (held.isEmpty()) {
            before = Before.FREE;
        } else if (held.get().isOwnedBy(request.owner())) {
            before = Before.OWN;
        } else if (giver.filter(held.get()::isOwnedBy).isPresent()) {
            before = Before.GIVERS;
        } else {
            return new Acquisition.Contended(held.map(this::remainingTtl));
        }
        long token = grant(request, held);
        Memory memory = memory();
        return new Vote.Joined(token, memory.incarnation(), memory.age(), memory.clockMicros(), before);
    }

    /** The second step of a grant by a quorum. Stores the token that the quorum has chosen, unless the node has lost data since the join. */
    synchronized Vote.Confirmation confirm(
            LockRequest request, String joinedIncarnation, long token, Duration maxSkew) {
        if (ownership(request) != Ownership.HELD) {
            return new Vote.Refused(Reason.NOT_OWNER);
        }
        String name = request.name().value();
        FencingCounters.requireBelowLimit(token, name);
        Optional<Long> lastToken = counters.lastToken(name);
        boolean isSameIncarnation = incarnation
                .filter(current -> current.id.equals(joinedIncarnation))
                .isPresent();
        if (lastToken.isEmpty() || !isSameIncarnation) {
            return new Vote.Refused(Reason.FORGOTTEN);
        }
        if (lastToken.get() > token) {
            return new Vote.Refused(Reason.OUTDATED);
        }
        if (token - nowMicros() > micros(maxSkew)) {
            return new Vote.Refused(Reason.AHEAD_OF_CLOCK);
        }
        storeToken(name, token);
        return new Vote.Confirmed();
    }

    synchronized Memory memory() {
        Incarnation current =
                incarnation.orElseGet(() -> new Incarnation(UUID.randomUUID().toString(), nowMicros()));
        incarnation = Optional.of(current);
        long age = Math.max(0, nowMicros() - current.sinceMicros);
        return new Memory(current.id, Duration.of(age, ChronoUnit.MICROS), nowMicros());
    }

    /** Dates the incarnation back to 1970, so that a quorum counts this node without waiting for it to age. */
    synchronized Memory vouch() {
        incarnation = Optional.of(new Incarnation(memory().incarnation(), 0));
        return memory();
    }

    synchronized Optional<String> exchangeSettings(String text, Duration ttl) {
        Optional<Settings> before = settings.filter(stored -> stored.expiresMicros > nowMicros());
        settings = Optional.of(new Settings(text, nowMicros() + micros(ttl)));
        return before.map(Settings::text);
    }

    // Operators

    synchronized Optional<Holder> inspect(String name) {
        return validLock(name).map(lock -> holder(name, lock));
    }

    synchronized Page list(Optional<String> after, int limit) {
        List<Holder> holders = new ArrayList<>();
        for (String name : locks.tailMap(after.orElse(""), false).keySet()) {
            validLock(name).ifPresent(lock -> holders.add(holder(name, lock)));
            if (holders.size() == limit) {
                return new Page(holders, Optional.of(name));
            }
        }
        return new Page(holders, Optional.empty());
    }

    synchronized Optional<Holder> revoke(String name, String ownerHint) {
        Optional<Holder> holder =
                inspect(name).filter(found -> found.ownerHint().startsWith(ownerHint));
        holder.ifPresent(_ -> endLease(name));
        return holder;
    }

    private synchronized Holder holder(String name, Lock lock) {
        return new Holder(
                        name,
                        lock.owner.toString(),
                        Optional.of(currentReaders(name)
                                .map(group -> ReadLeases.label(group.size(nowMicros())))
                                .orElse(lock.label)),
                        Optional.of(remainingTtl(lock)),
                        counters.lastToken(name).map(OptionalLong::of).orElse(OptionalLong.empty()))
                .withAgeAt(nowMicros());
    }

    // Faults and snapshots for tests

    synchronized void clear() {
        locks.clear();
        counters.replaceAll(Map.of());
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
        return new Image(Map.copyOf(locks), counters.copy(), incarnation);
    }

    synchronized void become(Image image) {
        clear();
        locks.putAll(image.locks);
        counters.replaceAll(image.counters);
        incarnation = image.incarnation;
        grants = 0;
    }

    // Parts of the operations

    /** Stores the lock and returns its fencing token. A repeated request of the same owner gets the same token. */
    private synchronized long grant(LockRequest request, Optional<Lock> held) {
        removeExpiredNowAndThen();
        String name = request.name().value();
        Optional<Lock> own = held.filter(lock -> lock.isOwnedBy(request.owner()));
        Optional<Long> ownToken = own.isPresent() ? counters.lastToken(name) : Optional.empty();
        long token = ownToken.isPresent() ? ownToken.get() : counters.nextToken(name, nowMicros());
        FencingCounters.requireBelowLimit(token, name);
        groups.remove(name);
        storeLock(request, own);
        storeToken(name, token);
        return token;
    }

    /** If the owner has the lock already, the later end of the TTL stays, because a repeated request may arrive late. */
    private synchronized void storeLock(LockRequest request, Optional<Lock> own) {
        long expires = Math.max(
                nowMicros() + request.ttlMicros(), own.map(Lock::expiresMicros).orElse(0L));
        locks.put(request.name().value(), new Lock(request.owner(), request.label(), expires));
    }

    private synchronized void endLease(String name) {
        locks.remove(name);
        counters.leaseEnded(name, nowMicros());
    }

    private synchronized void storeToken(String name, long token) {
        long leaseEnd =
                Optional.ofNullable(locks.get(name)).map(Lock::expiresMicros).orElse(0L);
        counters.store(name, token, leaseEnd);
    }

    /** The end of a lock has moved, so the retention of its token moves too. */
    private synchronized void retainToken(String name) {
        counters.lastToken(name).ifPresent(token -> storeToken(name, token));
    }

    private Ownership ownership(LockRequest request) {
        String name = request.name().value();
        boolean holds = request.isRead()
                ? currentReaders(name)
                        .filter(group -> group.contains(request.owner(), nowMicros()))
                        .isPresent()
                : validLock(name)
                        .filter(lock -> lock.isOwnedBy(request.owner()))
                        .isPresent();
        if (holds) {
            return Ownership.HELD;
        }
        return validLock(name).isPresent() ? Ownership.OTHER_OWNER : Ownership.ABSENT;
    }

    private synchronized Optional<Lock> validLock(String name) {
        return Optional.ofNullable(locks.get(name)).filter(lock -> lock.expiresMicros > nowMicros());
    }

    private Duration remainingTtl(Lock lock) {
        return Duration.of(lock.expiresMicros - nowMicros(), ChronoUnit.MICROS);
    }

    /** Removes expired records from time to time, because lock names may never be used again. */
    private synchronized void removeExpiredNowAndThen() {
        if (++grants % GRANTS_PER_CLEANUP == 0) {
            long now = nowMicros();
            locks.values().removeIf(lock -> lock.expiresMicros <= now);
            groups.entrySet()
                    .removeIf(group -> validLock(group.getKey()).isEmpty()
                            && group.getValue().heldBackFor(now).isEmpty());
            counters.removeExpired(now);
        }
    }

    private synchronized long nowMicros() {
        return epochAtStart + (clock.nanoTime() - nanosAtStart) / 1_000 + offsetMicros;
    }

    /** Rounds up, so that no lease ends early. */
    private static long micros(Duration duration) {
        return Math.ceilDiv(Checks.saturatedNanos(duration), 1_000L);
    }
}

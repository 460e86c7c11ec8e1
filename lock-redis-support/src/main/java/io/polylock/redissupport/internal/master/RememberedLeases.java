// SPDX-License-Identifier: Apache-2.0
package io.polylock.redissupport.internal.master;

import io.polylock.LockBackendException.Outcome;
import io.polylock.engine.internal.support.BestEffort;
import io.polylock.redissupport.internal.RedisRetention;
import io.polylock.redissupport.internal.ReplyValues;
import io.polylock.spi.Deadline;
import io.polylock.spi.LockName;
import io.polylock.spi.LockRequest;
import io.polylock.spi.OwnerToken;
import io.polylock.spi.support.BackendThreads;
import io.polylock.spi.support.Retention;
import java.lang.System.Logger.Level;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Predicate;

/**
 * The leases of a backend that have not ended. It writes them back to a master that may have forgotten them, and meanwhile asks the master
 * of each who it is. Thread-safe.
 */
public final class RememberedLeases {

    private static final Duration INTERVAL = Duration.ofMillis(500);
    private static final Duration TIME_LIMIT = Duration.ofSeconds(1);
    private static final int BATCH = 64;
    private static final Object RESTORED = 1L;

    /** An application that locks each message for an hour leaves millions of leases to expire. */
    private static final int MOST_LEFT_TO_EXPIRE = 1_000;

    private final BackendThreads threads;
    private final Map<Key, RememberedLease> leases = new ConcurrentHashMap<>();
    private final Queue<Key> leftToExpire = new ConcurrentLinkedQueue<>();
    private final Set<Master> asked = ConcurrentHashMap.newKeySet();
    private final AtomicBoolean isWatching = new AtomicBoolean();
    private volatile Watcher watcher = (_, _, _) -> {};
    private volatile Duration retention = RedisRetention.DEFAULT.duration();

    /** Sends a script that does nothing. */
    public interface Watcher {

        /** Runs the script as this step on the master of a lock. */
        void ask(LockName lock, LeaseStep.Watch step, Deadline deadline);
    }

    /** No record, because the first {@code equals} of one generates classes, which fails while the heap is full. */
    private static final class Key {

        private final String name;
        private final OwnerToken owner;

        Key(LockName name, OwnerToken owner) {
            this.name = name.value();
            this.owner = owner;
        }

        static Key of(LockRequest request) {
            return new Key(request.name(), request.owner());
        }

        @Override
        public boolean equals(Object other) {
            return other instanceof Key key && key.owner.equals(owner) && key.name.equals(name);
        }

        @Override
        public int hashCode() {
            return 31 * owner.hashCode() + name.hashCode();
        }
    }

    RememberedLeases(BackendThreads threads) {
        this.threads = threads;
    }

    /** To be called before the first request. */
    public void connect(Watcher newWatcher, Retention tokens) {
        watcher = newWatcher;
        retention = tokens.duration();
    }

    void granted(LockRequest request, Object tokenReply, Master master) {
        if (master.isAnonymous()) {
            return;
        }
        long now = threads.clock().nanoTime();
        Key key = Key.of(request);
        if (leases.putIfAbsent(
                        key,
                        new RememberedLease(
                                request, tokenReply, now, now + request.ttl().toNanos(), master))
                != null) {
            leases.computeIfPresent(
                    key,
                    (_, before) -> new RememberedLease(request, tokenReply, now, before.endNanos(), master)
                            .confirmedBy(master, now, request.ttl().toNanos()));
        }
        watchLater();
    }

    void renewed(LockRequest request, Duration ttl, Master master) {
        Key key = Key.of(request);
        RememberedLease before = leases.get(key);
        if (before != null) {
            leases.replace(key, before.confirmedBy(master, threads.clock().nanoTime(), ttl.toNanos()));
        }
    }

    /** Records that the holder has ended a lease within its minimum hold. Only the latest of these are kept. Takes no lock. */
    public void leftToExpire(LockRequest request) {
        Key key = Key.of(request);
        if (leases.containsKey(key)) {
            leftToExpire.add(key);
        }
    }

    private synchronized void forgetOldestLeftToExpire() {
        for (int excess = leftToExpire.size() - MOST_LEFT_TO_EXPIRE; excess > 0; excess--) {
            leases.remove(leftToExpire.remove());
        }
    }

    void ended(LockName name, OwnerToken owner) {
        leases.remove(new Key(name, owner));
    }

    /**
     * Writes leases back to a master. Those that were written stay so if a later batch fails.
     *
     * @param former selects the leases by their last master
     */
    void restore(
            Predicate<Master> former,
            Master master,
            ServerFacts facts,
            Restorer restorer,
            MasterAddress address,
            Deadline deadline) {
        forgetOldestLeftToExpire();
        long now = threads.clock().nanoTime();
        // After the retention, another holder may have come and gone without a trace.
        boolean isYoung = facts.uptime().compareTo(retention) < 0;
        List<RememberedLease> all = leases.values().stream()
                .filter(lease -> former.test(lease.master()) && lease.endNanos() - now > 0)
                .filter(lease -> isYoung || lease.master().silence().compareTo(retention) < 0)
                .toList();
        for (int from = 0; from < all.size(); from += BATCH) {
            List<RememberedLease> batch = all.subList(from, Math.min(all.size(), from + BATCH));
            List<Object> answers = restorer.restore(batch, MasterCheck.expecting(master.id()), deadline);
            for (int i = 0; i < batch.size(); i++) {
                if (!answers.get(i).equals(ReplyValues.NOTHING)) {
                    Optional<Object> reply = MasterCheck.Answer.of(answers.get(i), address.name())
                            .reply();
                    if (reply.isEmpty() && !facts.isClusterNode()) {
                        throw address.unconfirmed(master, Outcome.NOT_APPLIED);
                    }
                    LockRequest request = batch.get(i).request();
                    reply.ifPresent(code -> restored(request, code, master));
                }
            }
        }
    }

    private void restored(LockRequest request, Object code, Master master) {
        if (code.equals(RESTORED)) {
            renewed(request, Duration.ZERO, master);
        } else {
            ended(request.name(), request.owner()); // the next renewal tells the holder
        }
    }

    private void watchLater() {
        if (!isWatching.get() && isWatching.compareAndSet(false, true)) {
            isWatching.set(threads.after(INTERVAL, this::watch).isPresent());
        }
    }

    /** Asks each master on a thread of its own, because one may be silent. A lease that was just answered needs no question. */
    private void watch() {
        isWatching.set(false);
        if (leases.isEmpty()) {
            return;
        }
        forgetOldestLeftToExpire();
        watchLater();
        long now = threads.clock().nanoTime();
        Map<Master, RememberedLease> oneOfEach = new HashMap<>();
        leases.values().removeIf(lease -> lease.endNanos() - now <= 0);
        for (RememberedLease lease : leases.values()) {
            if (now - lease.answeredNanos() >= INTERVAL.toNanos()) {
                oneOfEach.putIfAbsent(lease.master(), lease);
            }
        }
        for (RememberedLease lease : oneOfEach.values()) {
            if (asked.add(lease.master()) && !threads.tryExecute("leases", () -> askMasterOf(lease))) {
                asked.remove(lease.master());
            }
        }
    }

    /** The second attempt has a new connection if the first has found a broken one. */
    private void askMasterOf(RememberedLease lease) {
        try {
            if (!tryAsk(lease)) {
                var _ = tryAsk(lease);
            }
        } finally {
            asked.remove(lease.master());
        }
    }

    private boolean tryAsk(RememberedLease lease) {
        return BestEffort.isolate(
                Level.DEBUG,
                "the master of a lease did not say who it is",
                () -> watcher.ask(
                        lease.request().name(), new LeaseStep.Watch(lease.master()), threads.deadlineIn(TIME_LIMIT)));
    }
}

// SPDX-License-Identifier: Apache-2.0
package io.polylock.spring.combinations;

import io.polylock.Lease;
import io.polylock.LockManager;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;

/** Records the writes, commits and rollbacks of one call, and whether its lock was released before each of them. Thread-safe. */
final class Journal {

    record Entry(String step, Lock lock) {}

    enum Lock {
        HELD,
        RELEASED
    }

    private static final AtomicInteger CALLS = new AtomicInteger();

    /** A lock of its own, so that a wrong call does not disturb the next ones. */
    final int key = CALLS.incrementAndGet();

    private final LockManager manager;
    private final List<Entry> entries = new CopyOnWriteArrayList<>();
    private final List<Boolean> fenceAtWrites = new CopyOnWriteArrayList<>();
    private final List<String> refusals = new CopyOnWriteArrayList<>();
    private volatile Optional<Lease> lease = Optional.empty();

    Journal(LockManager manager) {
        this.manager = manager;
    }

    /** The lease shows a release that is still on its way to the store. */
    void follow(Lease ofMethod) {
        lease = Optional.of(ofMethod);
    }

    void record(String step) {
        boolean held = !isFree() && lease.map(Lease::isHeld).orElse(true);
        entries.add(new Entry(step, held ? Lock.HELD : Lock.RELEASED));
    }

    /** @param lockedFences the locks on the table of the fence that a writing transaction has at its commit */
    void recordFence(long lockedFences) {
        fenceAtWrites.add(lockedFences > 0);
    }

    boolean hasFencedWrite() {
        return fenceAtWrites.contains(true);
    }

    boolean hasUnfencedWrite() {
        return fenceAtWrites.contains(false);
    }

    /** Returns true if the failure is a refusal of the starter, and records it then. */
    boolean tryRecordRefusal(Throwable failure) {
        String message = String.valueOf(failure.getMessage());
        return message.startsWith("@Locked refuses") && refusals.add(message);
    }

    List<String> refusals() {
        return List.copyOf(refusals);
    }

    boolean isFree() {
        return manager.holder("call/" + key).isEmpty();
    }

    List<Entry> entries() {
        return List.copyOf(entries);
    }
}

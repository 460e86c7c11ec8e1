// SPDX-License-Identifier: Apache-2.0
package io.polylock.explore;

import static io.polylock.explore.CheckedManager.ANSWER_WITHIN;
import static io.polylock.explore.CheckedManager.LOCK_NAME;

import io.polylock.engine.internal.EngineInternals;
import io.polylock.memory.MemoryLockBackend;
import io.polylock.memory.MemoryStore;
import io.polylock.memory.MemoryStore.Network;
import io.polylock.spi.Acquisition;
import io.polylock.spi.Holder;
import io.polylock.spi.Inspection;
import io.polylock.spi.LockRequest;
import io.polylock.spi.OwnerToken;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Supplier;

/**
 * One run of a scenario: the store, the managers and the threads that the scenario creates. It checks the invariants between any two
 * steps. When all threads have ended, it gives the managers time for their undos, checks that no lock stays in the store, and closes
 * the managers.
 */
final class ScenarioRun {

    private static final Duration TIME_FOR_UNDOS = Duration.ofSeconds(30);

    private final Schedule schedule;
    private final RequestChecker requestChecker;
    private final MemoryStore store;
    private final MemoryLockBackend directBackend;
    private final Inspection inspection;
    private final List<CheckedManager> managers = new ArrayList<>();
    private final List<CheckedLease> leases = new ArrayList<>();
    private final Map<String, ModelThread> threads = new HashMap<>();
    private final Set<String> interrupted = new HashSet<>();
    private final List<Supplier<String>> checksAtEnd = new ArrayList<>();
    private Network network = Network.UP;
    private boolean networkChanged;
    private boolean lockRemoved;
    private int runningThreads;
    private int lastHeldLeases = -1;

    /** The code of a thread. */
    @FunctionalInterface
    interface ThreadBody {
        void run() throws Exception;
    }

    ScenarioRun(Schedule schedule) {
        this.schedule = schedule;
        this.requestChecker = new RequestChecker(schedule);
        this.store = MemoryStore.on(new ScheduleClock(schedule, "store", AccessSet.STORE));
        this.directBackend = MemoryLockBackend.of(store);
        this.inspection = directBackend.feature(Inspection.class).orElseThrow();
        schedule.setInvariant(this::violation);
    }

    Schedule schedule() {
        return schedule;
    }

    /** Creates a manager with its own connection to the store. */
    CheckedManager manager(String name) {
        return manager(name, CheckedManager.Config.DEFAULT);
    }

    CheckedManager manager(String name, CheckedManager.Config config) {
        long managerState = AccessSet.ofManager(managers.size());
        SimulatedNetwork simulatedNetwork =
                new SimulatedNetwork(schedule, requestChecker, MemoryLockBackend.of(store), managerState);
        CheckedManager manager = new CheckedManager(this, schedule, name, managerState, simulatedNetwork, config);
        managers.add(manager);
        return manager;
    }

    /** Creates a thread of the application. */
    void thread(String name, ThreadBody body) {
        runningThreads++;
        threads.put(name, schedule.start(name, () -> {
            try {
                body.run();
            } catch (RuntimeException e) {
                throw e;
            } catch (Exception e) {
                throw new IllegalStateException(name, e);
            }
            if (--runningThreads == 0) {
                schedule.after(TIME_FOR_UNDOS.toNanos(), () -> schedule.start("final checks", this::checkAndClose));
            }
        }));
    }

    /** Adds a check after the last step that returns the message of a violation, or an empty text. */
    void atTheEnd(Supplier<String> check) {
        checksAtEnd.add(check);
    }

    CheckedLease register(CheckedLease lease) {
        leases.add(lease);
        return lease;
    }

    List<CheckedLease> leases() {
        return leases;
    }

    /** Whether a request may have failed or had no answer. */
    boolean faultOccurred() {
        return networkChanged || schedule.faults() > 0;
    }

    boolean interrupted(String thread) {
        return interrupted.contains(thread);
    }

    /** Must be called by a thread of the scenario before it uses a variable that it shares with other threads. */
    void sharedStep(String description) {
        schedule.switchPoint(Schedule.SwitchPoint.WAITING, List.of(Choice.normal(description)));
        schedule.access(AccessSet.SCENARIO);
    }

    /** Makes the calling thread wait. */
    void sleep(Duration time) {
        ModelThread self = schedule.current();
        schedule.after(time.toNanos(), self::unblock);
        schedule.block(List.of(Choice.normal("has waited " + time)));
    }

    void interrupt(String thread) {
        schedule.switchPoint(Schedule.SwitchPoint.WAITING, List.of(Choice.normal("interrupts " + thread)));
        schedule.access(AccessSet.ofThread(thread));
        interrupted.add(thread);
        threads.get(thread).interrupt();
    }

    /** Removes the lock from the store, as an operator can do. */
    void removeLock() {
        switchPointBeforeRemoval("removes the lock from the store");
        removeLockInSameStep();
    }

    /** Removes the lock like {@link #removeLock}, but no other thread can continue in between. */
    void removeLockInSameStep() {
        schedule.access(AccessSet.STORE);
        store.evict(LOCK_NAME.value());
    }

    /** Replaces the holder of the lock by another client, which keeps the lock until its TTL ends. */
    void replaceHolder(Duration ttl) {
        switchPointBeforeRemoval("replaces the holder in the store");
        store.evict(LOCK_NAME.value());
        LockRequest request = new LockRequest(LOCK_NAME, OwnerToken.random(), "other client", ttl, ANSWER_WITHIN);
        if (!(directBackend.tryAcquire(request) instanceof Acquisition.Granted)) {
            throw new IllegalStateException("the lock is held");
        }
    }

    private void switchPointBeforeRemoval(String description) {
        schedule.switchPoint(Schedule.SwitchPoint.WAITING, List.of(Choice.normal(description)));
        schedule.access(AccessSet.STORE | AccessSet.HELD_LEASES);
        lockRemoved = true;
    }

    /** Sets the state of the network for all further requests. */
    void setNetwork(Network now) {
        schedule.switchPoint(Schedule.SwitchPoint.WAITING, List.of(Choice.normal("sets the network to " + now)));
        schedule.access(AccessSet.STORE);
        network = now;
        networkChanged = true;
        store.setNetwork(now);
    }

    /** Reads the holder from the store, even if the network is down. */
    private Optional<Holder> holder() {
        store.setNetwork(Network.UP);
        try {
            return inspection.inspect(LOCK_NAME, ANSWER_WITHIN);
        } finally {
            store.setNetwork(network);
        }
    }

    /** The check between any two steps. */
    private String violation() {
        int held = 0;
        int heldLeases = 0;
        for (int i = 0; i < leases.size(); i++) {
            CheckedLease lease = leases.get(i);
            if (lease.isHeld()) {
                held++;
                heldLeases |= 1 << i;
                if (lease.manager().closed()) {
                    return lease + " is held, but its manager is closed";
                }
                if (!lockRemoved && !isInStore(lease)) {
                    return lease + " is held, but not in the store";
                }
            }
        }
        if (heldLeases != lastHeldLeases) {
            schedule.access(AccessSet.HELD_LEASES);
            lastHeldLeases = heldLeases;
        }
        return held > 1 ? held + " leases on one lock are held" : "";
    }

    private boolean isInStore(CheckedLease lease) {
        return holder().filter(holder -> holder.fencingToken().getAsLong() == lease.token())
                .isPresent();
    }

    /** The last thread of each schedule: checks that nothing is left behind, and closes the managers. */
    private void checkAndClose() {
        schedule.stopBranching();
        if (schedule.delays() > 0) {
            sleep(TIME_FOR_UNDOS); // a delayed undo may have begun only now
        }
        managers.forEach(manager -> {
            int outstanding = EngineInternals.outstandingUndos(manager.engine());
            if (outstanding > 0 && !manager.closing()) {
                schedule.fail(outstanding + " undos never end");
            }
        });
        // A manager does not cancel the timer of a batch of renewals.
        int batches = managers.stream()
                .mapToInt(manager -> EngineInternals.renewalBatches(manager.engine()))
                .sum();
        if (schedule.pendingEvents() > Math.max(managers.size(), batches)
                && leases.stream().noneMatch(CheckedLease::isHeld)) {
            schedule.fail("timers are left although no lease is held");
        }
        holder().ifPresent(this::checkRemainingLock);
        managers.stream().filter(manager -> !manager.closing()).forEach(CheckedManager::close);
    }

    private void checkRemainingLock(Holder holder) {
        // closing a manager drops its undos
        boolean undoDropped =
                (faultOccurred() || schedule.delays() > 0) && managers.stream().anyMatch(CheckedManager::closing);
        long token = holder.fencingToken().orElse(0);
        if (!lockRemoved
                && !undoDropped
                && leases.stream().noneMatch(lease -> lease.token() == token && lease.mayStayInStore())) {
            schedule.fail("the store keeps a lock that no lease holds: " + holder);
        }
    }

    /** The check after the last step. */
    String violationAtEnd() {
        for (CheckedManager manager : managers) {
            if (!manager.violation().isEmpty()) {
                return manager.violation();
            }
        }
        for (CheckedLease lease : leases) {
            if (!lease.violation().isEmpty()) {
                return lease.violation();
            }
            if (!requestChecker.wasGranted(lease.token())) {
                return lease + " has a fencing token that the store never granted";
            }
        }
        return checksAtEnd.stream()
                .map(Supplier::get)
                .filter(message -> !message.isEmpty())
                .findFirst()
                .orElse("");
    }
}

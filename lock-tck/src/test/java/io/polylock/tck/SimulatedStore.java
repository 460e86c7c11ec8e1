// SPDX-License-Identifier: Apache-2.0
package io.polylock.tck;

import io.polylock.LockBackendException;
import io.polylock.LockBackendException.Outcome;
import io.polylock.memory.MemoryLockBackend;
import io.polylock.memory.MemoryStore;
import io.polylock.memory.StoreImage;
import io.polylock.memory.VirtualClock;
import io.polylock.spi.LockBackend;
import io.polylock.spi.LockClock;
import io.polylock.spi.LockName;
import io.polylock.spi.OwnerToken;
import io.polylock.tck.FaultInjector.Way;
import java.time.Duration;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.UnaryOperator;

/** A memory store on a virtual clock, with all hooks of {@link FaultInjector}. The tests of the test kit run on it. */
final class SimulatedStore implements FaultInjector {

    /** The kinds of requests that a store in a bad state distinguishes. */
    enum RequestKind {
        /** Grants a lock. */
        ACQUIRE,
        /** Changes an existing lock. */
        CHANGE,
        /** Changes nothing. */
        READ
    }

    final VirtualClock clock = new VirtualClock();
    final LockClock.Workers timer = clock.newWorkers("store");
    final MemoryStore memory = MemoryStore.on(clock);

    /** Data that the clients of a mutant share, as they would share a store. */
    final Map<String, Object> shared = new ConcurrentHashMap<>();

    /** The number of calls of {@link #flushScripts}. The clients of the memory store prepare no scripts, but mutants do. */
    final AtomicInteger scriptRemovals = new AtomicInteger();

    private final UnaryOperator<LockBackend> defect;
    private final List<SimulatedConnection> connections = new CopyOnWriteArrayList<>();
    private final Map<RequestKind, Outcome> refused = new EnumMap<>(RequestKind.class);
    private final Set<LockName> unusable = ConcurrentHashMap.newKeySet();
    private final List<SimulatedRequest<?>> arrived = new ArrayList<>();
    private final List<Runnable> afterRestart = new CopyOnWriteArrayList<>();
    private final AtomicInteger steps = new AtomicInteger();
    private volatile Stall stall = Stall.NONE;
    private Duration storeOffset = Duration.ZERO;
    private volatile boolean up = true;
    private volatile boolean paused;

    /**
     * Creates a store.
     *
     * @param defect adds a defect to each client
     */
    SimulatedStore(UnaryOperator<LockBackend> defect) {
        this.defect = defect;
    }

    LockBackend client() {
        return defect.apply(newClient());
    }

    private SimulatedClient newClient() {
        SimulatedClient client = new SimulatedClient(this, MemoryLockBackend.of(memory));
        connections.add(client.connection);
        return client;
    }

    Optional<LockBackend> unreachableClient() {
        MemoryStore unreachable = MemoryStore.on(clock);
        unreachable.setNetwork(MemoryStore.Network.REFUSES);
        return Optional.of(MemoryLockBackend.of(unreachable));
    }

    LockBackend clientWithWrongPassword() {
        SimulatedStore rejecting = new SimulatedStore(defect);
        rejecting.refuse(Outcome.REFUSED, RequestKind.values());
        return rejecting.client();
    }

    long storeMicros() {
        return clock.nanoTime() / 1_000 + Duration.ofDays(365).toNanos() / 1_000 + storeOffset.toNanos() / 1_000;
    }

    /** Lets time pass during an operation. */
    void pass(Duration duration) {
        try {
            clock.pass(duration);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    void inject(Stall planned) {
        stall = planned;
    }

    /** Counts a step of a request, and lets time pass if the stall is planned for it. */
    void step() {
        if (steps.incrementAndGet() == stall.step()) {
            pass(stall.length());
        }
    }

    boolean isUp() {
        return up;
    }

    boolean isPaused() {
        return paused;
    }

    /** Runs a task after each restart of the store. */
    void runAfterRestart(Runnable task) {
        afterRestart.add(task);
    }

    /** Processes a request at once, or after {@link #resume} if the store is paused. */
    void receive(SimulatedRequest<?> request) {
        synchronized (arrived) {
            if (paused) {
                arrived.add(request);
                return;
            }
        }
        request.process();
    }

    /** Throws if the state of the store does not allow such a request for this lock. */
    void requireReady(RequestKind kind, LockName name) {
        Outcome outcome;
        synchronized (refused) {
            outcome = refused.get(kind);
        }
        if (outcome != null) {
            throw new LockBackendException(outcome, "the state of the store does not allow this request");
        }
        if (unusable.contains(name)) {
            throw new LockBackendException(Outcome.REFUSED, "the value in the place of '" + name + "' is not a lock");
        }
    }

    void reconnectIfOpen(SimulatedConnection connection) {
        if (up && !paused) {
            connection.reconnect();
        }
    }

    @Override
    public void pause() {
        synchronized (arrived) {
            paused = true;
        }
    }

    @Override
    public void resume() {
        List<SimulatedRequest<?>> waiting;
        synchronized (arrived) {
            paused = false;
            waiting = List.copyOf(arrived);
            arrived.clear();
        }
        waiting.forEach(SimulatedRequest::process);
        connections.forEach(this::reconnectIfOpen);
    }

    @Override
    public void kill() {
        up = false;
        synchronized (arrived) {
            arrived.clear();
            paused = false;
        }
        connections.forEach(SimulatedConnection::cut);
    }

    @Override
    public void restart() {
        if (up) {
            kill();
        }
        up = true;
        connections.forEach(this::reconnectIfOpen);
        afterRestart.forEach(Runnable::run);
    }

    @Override
    public void restartEmpty() {
        kill();
        forget();
        restart();
    }

    @Override
    public void forget() {
        memory.restartEmpty();
        unusable.clear();
        shared.clear();
    }

    @Override
    public void jumpClock(Duration offset) {
        memory.moveClock(offset);
        storeOffset = storeOffset.plus(offset);
    }

    @Override
    public void age(LockName name, Duration by) {
        StoreImage.of(memory).withEarlierExpiry(name, by).restore(memory);
    }

    @Override
    public List<Intervention> foreignValues() {
        return List.of(
                new Intervention(
                        "a value without an expiry",
                        name -> StoreImage.of(memory)
                                .withOwner(name, OwnerToken.random())
                                .restore(memory)),
                new Intervention("a value of another type", unusable::add));
    }

    @Override
    public void flushScripts() {
        scriptRemovals.incrementAndGet();
    }

    @Override
    public List<Intervention> refusals() {
        return List.of(
                refusal("read-only", Outcome.NOT_APPLIED, RequestKind.ACQUIRE, RequestKind.CHANGE),
                refusal("out of memory", Outcome.NOT_APPLIED, RequestKind.ACQUIRE),
                refusal("loading", Outcome.NOT_APPLIED, RequestKind.values()),
                refusal("missing privileges", Outcome.REFUSED, RequestKind.values()));
    }

    private Intervention refusal(String what, Outcome outcome, RequestKind... kinds) {
        return new Intervention(what, name -> refuse(outcome, kinds));
    }

    private void refuse(Outcome outcome, RequestKind... kinds) {
        synchronized (refused) {
            for (RequestKind kind : kinds) {
                refused.put(kind, outcome);
            }
        }
    }

    @Override
    public Way openWay() {
        SimulatedClient client = newClient();
        return client.connection.asFaultyConnection(defect.apply(client));
    }

    @Override
    public Pool exhaustPool() {
        SimulatedClient client = newClient();
        return client.connection.asExhaustedPool(defect.apply(client));
    }

    @Override
    public void heal() {
        synchronized (refused) {
            refused.clear();
        }
        unusable.clear();
        jumpClock(storeOffset.negated());
        up = true;
        resume();
    }
}

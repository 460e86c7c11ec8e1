// SPDX-License-Identifier: Apache-2.0
package io.polylock.tck;

import static org.junit.jupiter.api.Assertions.assertTrue;

import io.polylock.DistributedLock;
import io.polylock.LockBackendException;
import io.polylock.LockListener;
import io.polylock.LockManager;
import io.polylock.ManagerOptions;
import io.polylock.spi.Acquisition;
import io.polylock.spi.BackendFeature;
import io.polylock.spi.LockBackend;
import io.polylock.spi.LockName;
import io.polylock.spi.LockRequest;
import io.polylock.spi.OwnerToken;
import io.polylock.spi.ReadLeases;
import io.polylock.tck.internal.WallClockAgent;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Deque;
import java.util.List;
import java.util.Set;
import java.util.UUID;
import java.util.function.Consumer;
import java.util.function.UnaryOperator;
import java.util.stream.IntStream;

/**
 * The fixture of one test: creates clients, managers and worker processes on the store under test, and requests for locks that no
 * other test uses. Closes everything when the test ends.
 */
final class TckEnvironment {

    /** A first request may fail after this time limit, because clients have their own limit for opening a connection. */
    private static final Duration CONNECT_TIMEOUT = Duration.ofSeconds(1);

    private final LockBackendTck harness;
    private final TestTime time;
    private final WorkerThreads threads;
    private final Deque<AutoCloseable> open = new ArrayDeque<>();
    private Consumer<String> injected = fault -> {};
    private Variant variant = Variant.FIRST;
    private boolean usedFaults;

    TckEnvironment(LockBackendTck harness) {
        this.harness = harness;
        this.time = new TestTime(harness.clock(), harness::simulatedStall);
        this.threads = new WorkerThreads(time);
    }

    /** Closes everything that the previous attempt of the rule has left, and begins the next one. */
    void beginAttempt(int number, Variant conditions) {
        close();
        variant = conditions;
        time.beginAttempt(number);
    }

    /** Sets the receiver of the names of the faults that the rule injects into the store. */
    void reportFaultsTo(Consumer<String> receiver) {
        injected = receiver;
    }

    /** The conditions of this attempt. */
    Variant variant() {
        return variant;
    }

    TestTime time() {
        return time;
    }

    WorkerThreads threads() {
        return threads;
    }

    /** Creates a client of the store under test. */
    LockBackend backend() {
        return closeLater(connectedBackend());
    }

    /**
     * Creates a client and sends a first request, because opening the first connection may take longer than the time limit that a
     * rule sets for a request.
     */
    private LockBackend connectedBackend() {
        LockBackend backend = harness.createBackend();
        if (time.isVirtual()) {
            return backend;
        }
        long start = time.nanos();
        try {
            assertTrue(isFree(backend, newLockName()), "a new lock was not granted to the first request of a client");
        } catch (RuntimeException | AssertionError e) {
            if (!(e instanceof LockBackendException failure && time.isTimeout(failure, start, CONNECT_TIMEOUT))) {
                closeLater(backend);
                throw e;
            }
        }
        return backend;
    }

    LockBackend unreachableBackend() {
        return closeLater(harness.createUnreachableBackend().orElseThrow(HarnessCapability.UNREACHABLE::notOffered));
    }

    LockBackend backendWithWrongPassword() {
        return closeLater(
                harness.createBackendWithWrongPassword().orElseThrow(HarnessCapability.WRONG_PASSWORD::notOffered));
    }

    FaultyBackend faultyBackend() {
        return faultyBackend(Set.of());
    }

    /** Creates a client that hides some features of the backend. */
    FaultyBackend faultyBackend(Set<Class<? extends BackendFeature>> hidden) {
        return new FaultyBackend(backend(), hidden, time);
    }

    /** Wraps a client that the rule has already. */
    FaultyBackend faultyBackend(LockBackend backend) {
        return new FaultyBackend(backend, Set.of(), time);
    }

    LockManager manager() {
        return manager(connectedBackend());
    }

    LockManager manager(LockBackend backend) {
        return manager(backend, UnaryOperator.identity());
    }

    LockManager manager(LockBackend backend, LockListener listener) {
        return manager(backend, options -> options.withListener(listener));
    }

    /** Creates a manager with a time limit that a slow store keeps. Rules about the time limit of a request set a shorter one. */
    LockManager manager(LockBackend backend, UnaryOperator<ManagerOptions> change) {
        ManagerOptions options = ManagerOptions.DEFAULTS
                .withAnswerWithin(TestTime.TIMEOUT)
                .withClock(time.clock())
                .withCloseGrace(Duration.ZERO)
                .withLabel("kit");
        return closeLater(harness.createManager(backend, change.apply(options)));
    }

    /** Starts worker processes on the store under test, whose clocks can be compared with that of this JVM. */
    List<WorkerProcess> workerProcesses(int count) {
        return startWorkers(Collections.nCopies(count, List.of()));
    }

    /**
     * Starts one worker process for each offset, whose wall clock differs by this offset from that of the machine.
     *
     * @param directory a directory for temporary files
     */
    List<WorkerProcess> shiftedWorkerProcesses(List<Duration> offsets, Path directory) throws IOException {
        if (harness.isSingleHost()) {
            throw HarnessCapability.SEVERAL_HOSTS.notOffered();
        }
        List<List<String>> jvmOptions = new ArrayList<>();
        for (Duration offset : offsets) {
            jvmOptions.add(List.of(WallClockAgent.jvmOption(directory, offset)));
        }
        List<WorkerProcess> workers = startWorkers(jvmOptions);
        for (int i = 0; i < workers.size(); i++) {
            workers.get(i).requireWallClockOffset(offsets.get(i));
        }
        return workers;
    }

    private List<WorkerProcess> startWorkers(List<List<String>> jvmOptions) {
        String url = harness.url().orElseThrow(HarnessCapability.URL::notOffered);
        List<WorkerProcess> workers = IntStream.range(0, jvmOptions.size())
                .mapToObj(i -> closeLater(WorkerProcess.start(i + 1, jvmOptions.get(i), harness.classPath(), url)))
                .toList();
        workers.forEach(WorkerProcess::awaitStart);
        return workers;
    }

    String newLockName() {
        return "tck/" + UUID.randomUUID();
    }

    /** Creates a request with a new owner token. Rules about the time limit of a request set a shorter one. */
    LockRequest request(String name, Duration ttl) {
        return new LockRequest(new LockName(name), OwnerToken.random(), "kit", ttl, TestTime.TIMEOUT);
    }

    DistributedLock lockWithoutRenewal(LockManager manager, String name, Duration ttl) {
        return manager.lock(name).withTtl(ttl).withoutRenewal();
    }

    /** Returns a feature of the backend. Skips the rule if the backend does not declare it. */
    <F extends BackendFeature> F feature(LockBackend backend, Class<F> type) {
        return backend.feature(type).orElseThrow(() -> new FeatureAbsentException(type));
    }

    /** Skips the rule unless the backend serves readers in its ordinary operations. */
    void requireReadersByMode(LockBackend backend) {
        if (!feature(backend, ReadLeases.class).usesOperationsOf(backend)) {
            throw new FeatureAbsentException("ReadLeases.of");
        }
    }

    /** The hooks of the test harness. Their faults end with the test. */
    FaultInjector faults() {
        usedFaults = true;
        return new ReportingFaults(harness.faults(), injected);
    }

    /** Creates a client whose connections can be broken, and opens a first connection. */
    FaultInjector.Way faultyConnection() {
        FaultInjector.Way connection = closeLater(faults().openWay());
        isFree(closeLater(connection.backend()), newLockName());
        return connection;
    }

    /** Creates a client whose connections are all in use. */
    FaultInjector.Pool exhaustedPool() {
        FaultInjector.Pool pool = closeLater(faults().exhaustPool());
        closeLater(pool.backend());
        return pool;
    }

    /** Waits until a client has noticed that the store is back. */
    void awaitAnswer(LockBackend backend) {
        time.eventually("the store answers again", TestTime.TIMEOUT, () -> {
            try {
                return isFree(backend, newLockName());
            } catch (LockBackendException notYet) {
                return false;
            }
        });
    }

    /** Acquires the lock and releases it at once. Returns false if another owner holds it. */
    boolean isFree(LockBackend backend, String name) {
        LockRequest probe = request(name, TestTime.LONG_TTL);
        if (backend.tryAcquire(probe) instanceof Acquisition.Granted) {
            backend.release(probe);
            return true;
        }
        return false;
    }

    private <C extends AutoCloseable> C closeLater(C closeable) {
        open.addFirst(closeable);
        return closeable;
    }

    /**
     * Ends all faults, and then closes everything in reverse order, because closing a client may need the store. A failure does not
     * keep the rest from being closed.
     */
    void close() {
        time.endAttempt();
        List<AutoCloseable> steps = new ArrayList<>(open);
        open.clear();
        if (usedFaults) {
            usedFaults = false;
            steps.add(0, new Healing(harness.faults()));
        }
        AssertionError failure = null;
        for (AutoCloseable step : steps) {
            try {
                close(step);
            } catch (Throwable e) {
                AssertionError next = new AssertionError("closing " + step + " failed", e);
                if (failure == null) {
                    failure = next;
                } else {
                    failure.addSuppressed(next);
                }
            }
        }
        if (failure != null) {
            throw failure;
        }
    }

    /**
     * Closes one object. On a virtual clock a worker thread closes a manager, because a manager waits for its own threads while it
     * closes, and the clock must move on for them.
     */
    private void close(AutoCloseable closeable) throws Exception {
        if (time.isVirtual() && closeable instanceof LockManager) {
            threads.join(
                    threads.start(() -> {
                        closeable.close();
                        return closeable;
                    }),
                    Duration.ofMinutes(1));
        } else {
            closeable.close();
        }
    }

    /** Ends all faults of the harness as a step of {@link #close()}. */
    private record Healing(FaultInjector faults) implements AutoCloseable {
        @Override
        public void close() {
            faults.heal();
        }
    }
}

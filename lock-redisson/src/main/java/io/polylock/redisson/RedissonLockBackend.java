// SPDX-License-Identifier: Apache-2.0
package io.polylock.redisson;

import io.polylock.internal.ModuleVersions;
import io.polylock.redisson.internal.client.RedissonInternals;
import io.polylock.redisson.internal.client.ScriptCall;
import io.polylock.redisson.internal.client.TopologyQueries;
import io.polylock.redisson.internal.config.OwnedRedissonClient;
import io.polylock.redisson.internal.config.RedissonVersion;
import io.polylock.redisson.internal.execution.CheckedRequests;
import io.polylock.redisson.internal.execution.MasterAddresses;
import io.polylock.redisson.internal.execution.ScriptExecutor;
import io.polylock.redisson.internal.execution.ScriptQueues;
import io.polylock.redisson.internal.execution.ScriptQueues.Kind;
import io.polylock.redisson.internal.script.ReadScripts;
import io.polylock.redisson.internal.script.ReplyParser;
import io.polylock.redisson.internal.script.ScriptCalls;
import io.polylock.redisson.internal.signal.RedissonReleaseSignals;
import io.polylock.redissupport.internal.LockReplies;
import io.polylock.redissupport.internal.RedisRetention;
import io.polylock.redissupport.internal.ReplyValues;
import io.polylock.redissupport.internal.SharedRenewals;
import io.polylock.redissupport.internal.UrlOptions;
import io.polylock.redissupport.internal.master.Masters;
import io.polylock.spi.Acquisition;
import io.polylock.spi.AsyncRequests;
import io.polylock.spi.BackendFeature;
import io.polylock.spi.Deadline;
import io.polylock.spi.Fencing;
import io.polylock.spi.Handover;
import io.polylock.spi.LockBackend;
import io.polylock.spi.LockClock;
import io.polylock.spi.LockName;
import io.polylock.spi.LockRequest;
import io.polylock.spi.OwnerToken;
import io.polylock.spi.Ownership;
import io.polylock.spi.ReadLeases;
import io.polylock.spi.Sharding;
import io.polylock.spi.support.BackendThreads;
import io.polylock.spi.support.Retention;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import org.redisson.api.RLock;
import org.redisson.api.RedissonClient;

/**
 * Locks in Redis through a Redisson client, in every topology that Redisson supports. A lock has the record of an {@link RLock}
 * of the same name, so both kinds of lock exclude each other, and the release of one wakes the clients that wait for the other.
 * Each operation is one script in one request. A lock survives a failover, and its holder writes it back after a restart. Concurrent requests
 * share round trips. Thread-safe.
 *
 * <p>Other Redisson objects with the name of a lock:
 *
 * <ul>
 *   <li>{@code RLock}, {@code RFencedLock}, {@code RFairLock} and spin locks exclude leases of this backend, and the other way
 *       round.
 *   <li>{@code RReadWriteLock} does not respect the record of an {@code RLock}: it takes a lock that is held, and may delete
 *       the record when it is unlocked. The next renewal notices that, and the lease is lost. Give it a name of its own.
 *   <li>{@code RMap} writes into the record of a held lock, and its data is deleted with the lease. {@code RSemaphore},
 *       {@code RBucket} and all other objects fail while the lock is held. While such an object exists, acquiring the lock is
 *       refused if its data does not expire, and the lock is contended if its data expires.
 * </ul>
 *
 * <p>Source: the scripts of {@code RedissonLock} in Redisson 4.7.0. Record and channel are the same. In addition, a script
 * checks the owner, creates the fencing token and sets the end of the lease in one step.
 */
public final class RedissonLockBackend implements LockBackend {

    private final RedissonClient client;
    private final RedissonInternals internals;
    private final BackendThreads threads = new BackendThreads("polylock-redisson", LockClock.system());
    private final ScriptExecutor executor;
    private final CheckedRequests checked;
    private final ScriptQueues queues;
    private final Masters masters;
    private final ScriptCalls calls;
    private final ReplyParser parser;
    private final RedissonReleaseSignals signals;
    private final Runnable closeClient;

    private final List<BackendFeature> features = new ArrayList<>();

    private final AtomicBoolean closed = new AtomicBoolean();

    private RedissonLockBackend(RedissonClient client, String name, Retention retention, Runnable closeClient) {
        this.internals = RedissonInternals.of(client);
        this.client = client;

        this.closeClient = closeClient;
        this.executor = new ScriptExecutor(internals, threads, name);
        this.masters = new Masters(threads);
        this.calls = new ScriptCalls(internals, retention);
        this.checked = new CheckedRequests(
                internals,
                executor,
                calls,
                new MasterAddresses(internals, executor, masters, new TopologyQueries(client), threads));
        masters.leases()
                .connect((lock, step, deadline) -> checked.watch(internals.key(lock), step, deadline), retention);
        this.queues = new ScriptQueues(internals, executor, checked, threads);
        this.parser = new ReplyParser(name);
        this.signals = new RedissonReleaseSignals(internals, calls, executor, threads);
        features.add((Fencing & Handover) this::handOver);
        features.add(new Async());
        features.add(ReadLeases.of(
                this, request -> queues.run(Kind.ACQUIRE, request, () -> calls.holdBackReaders(request))));
        features.add(signals);
        features.add(new RedissonInspection(internals, calls, parser, executor, queues, signals));
        if (internals.isCluster()) {
            features.add((Sharding) lock -> executor.masterOf(() -> internals.key(lock)));
        }
        features.add(new SharedRenewals(
                internals::isCluster,
                (leases, deadline) -> queues.runNow(leases, calls::renew, deadline),
                parser::ownership,
                (locks, deadline) -> checked.run(calls.probe(locks), deadline)));
    }

    /**
     * Creates a backend that uses a client of the application.
     *
     * <p>The client's settings {@code checkLockSyncedSlaves} and {@code slavesSyncTimeout} apply to leases too, unless the
     * server does not permit {@code WAIT}: then a failover may lose a lease, and the log has a warning. The client's retries,
     * watchdog and codec do not apply.
     *
     * @param client the client, as {@code Redisson.create()} returns it. It stays open when the backend is closed; shut it down
     *     after the backend
     * @throws IllegalArgumentException if it is a wrapper around a client, or has a name that no server accepts
     * @throws IllegalStateException if the version of Redisson is too old
     */
    public static RedissonLockBackend of(RedissonClient client) {
        ModuleVersions.requireEqual(RedissonLockBackend.class);
        Objects.requireNonNull(client, "client");
        RedissonVersion.require(RedissonClient.class.getClassLoader());
        return new RedissonLockBackend(client, "redisson (" + client.getId() + ")", RedisRetention.DEFAULT, () -> {});
    }

    /** Creates a backend that shuts the client down when it is closed. */
    static RedissonLockBackend owning(OwnedRedissonClient client, String name, UrlOptions options) {
        try {
            RedissonLockBackend backend =
                    new RedissonLockBackend(client.client(), name, RedisRetention.in(options.url()), client::close);
            var _ = backend.masters.with(options);
            client.closeAfterMain(backend.threads);
            return backend;
        } catch (IllegalArgumentException e) {
            client.close();
            throw e;
        }
    }

    /**
     * Returns the same backend with another retention: the time for which the last fencing token of a lock is kept after its
     * last lease. With a longer one, tokens tolerate a larger backward step of the server's clock, and take more memory. Call
     * this before the first request, and use and close the returned backend instead of this one.
     *
     * @param retention 1 second to 30 days; 1 minute by default
     * @throws IllegalArgumentException if it is out of this range
     */
    public RedissonLockBackend withRetention(Duration retention) {
        RedissonLockBackend backend =
                new RedissonLockBackend(client, executor.serverName(), new Retention(retention), this::close);
        backend.masters.takeOptionsOf(masters);
        return backend;
    }

    /**
     * Returns the same backend with another pause after a restart. The holders write their leases back in this time, and the backend grants
     * no lock meanwhile. Call this before the first request.
     *
     * @param time 0 to 10 minutes; 3 seconds by default
     * @throws IllegalArgumentException if it is out of this range
     */
    public RedissonLockBackend withRestoreWithin(Duration time) {
        masters.setRestoreWithin(time);
        return this;
    }

    /**
     * Returns the same backend, which grants locks also while its server is full and evicts held ones. A lock may then have two holders.
     * Call this before the first request.
     */
    public RedissonLockBackend withEvictableLocks() {
        masters.acceptEviction();
        return this;
    }

    @Override
    public Acquisition tryAcquire(LockRequest request) {
        ScriptCall call = calls.acquire(request);
        return acquisition(request, queues.run(Kind.ACQUIRE, request, () -> call));
    }

    private Acquisition acquisition(LockRequest request, Object reply) {

        if (LockReplies.isForeignHolder(reply)) {
            signals.foreignHolderSeen(request.name());
        }

        Acquisition acquisition = parser.acquisition(reply, request.name());
        if (request.isRead() && acquisition instanceof Acquisition.Granted) {
            // the reply does not tell whether the grant has started the group
            signals.publishSeparately(request.name());
        }
        return acquisition;
    }

    private Acquisition handOver(OwnerToken giver, LockRequest heir) {
        return parser.acquisition(queues.run(Kind.HAND_OVER, heir, () -> calls.handOver(giver, heir)), heir.name());
    }

    @Override
    public void checkCaller(LockName name) {
        internals.keys().requireSameOnThisThread(name);
    }

    @Override
    public Ownership renew(LockRequest request) {
        return parser.ownership(checked.run(calls.renew(List.of(request)), Deadline.in(request.answerWithin())));
    }

    @Override
    public Ownership release(LockRequest request) {
        Consumer<Object> endRelease = signals.beginRelease(request);
        Object reply = ReplyValues.NOTHING;
        try {
            reply = queues.run(Kind.RELEASE, request, () -> calls.release(request));
        } finally {
            endRelease.accept(reply);
        }
        return releasedOwnership(request, reply);
    }

    private Ownership releasedOwnership(LockRequest request, Object reply) {
        Ownership ownership = parser.releasedOwnership(reply);

        if (request.isRead() ? reply.equals(ReadScripts.GROUP_ENDED) : ownership == Ownership.HELD) {
            signals.publishSeparately(request.name());
        }
        return ownership;
    }

    @Override
    public void leftToExpire(LockRequest request) {
        masters.leases().leftToExpire(request);
    }

    @Override
    public <F extends BackendFeature> Optional<F> feature(Class<F> type) {
        return BackendFeature.find(features, type);
    }

    @Override
    public void close() {
        if (closed.compareAndSet(false, true)) {
            executor.close();

            signals.close();
            closeClient.run();
        }
    }

    @Override
    public String toString() {
        return executor.serverName();
    }

    private final class Async implements AsyncRequests {

        @Override
        public LockBackend backend() {
            return RedissonLockBackend.this;
        }

        @Override
        public CompletionStage<Acquisition> tryAcquire(LockRequest request) {
            ScriptCall call = calls.acquire(request);
            return queues.submit(Kind.ACQUIRE, request, () -> call).thenApply(reply -> acquisition(request, reply));
        }

        @Override
        public CompletionStage<Ownership> release(LockRequest request) {
            Consumer<Object> endRelease = signals.beginRelease(request);
            return queues.submit(Kind.RELEASE, request, () -> calls.release(request))
                    .whenComplete((reply, failure) -> endRelease.accept(failure == null ? reply : ReplyValues.NOTHING))
                    .thenApply(reply -> releasedOwnership(request, reply));
        }
    }
}

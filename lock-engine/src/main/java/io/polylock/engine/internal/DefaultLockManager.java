// SPDX-License-Identifier: Apache-2.0
package io.polylock.engine.internal;

import io.polylock.DistributedLock;
import io.polylock.Leases;
import io.polylock.LockHolder;
import io.polylock.LockManager;
import io.polylock.ManagerState;
import io.polylock.ThreadLocks;
import io.polylock.engine.internal.common.LockOptions;
import io.polylock.engine.internal.integration.ThreadHolds;
import io.polylock.spi.BackendFeature;
import io.polylock.spi.LockName;
import java.time.Duration;
import java.util.Collection;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.UnaryOperator;

/** Passes the calls of a manager to its {@link Engine}. Not final, because Spring proxies a bean by a subclass. Thread-safe. */
public class DefaultLockManager implements LockManager {

    private final Engine engine;

    /** The locks that each thread holds through any {@link ThreadLocks} of this manager. */
    private final HoldTable threadHolds = new HoldTable();

    public DefaultLockManager(Engine engine) {
        this.engine = engine;
    }

    HoldTable threadHolds() {
        return threadHolds;
    }

    @Override
    public DistributedLock lock(String name) {
        return newLock(name);
    }

    DefaultDistributedLock newLock(String name) {
        return new DefaultDistributedLock(engine, new LockName(name), LockOptions.DEFAULTS);
    }

    @Override
    public Leases acquireAll(Collection<String> names, Duration wait, UnaryOperator<DistributedLock> options)
            throws InterruptedException {
        if (names.isEmpty()) {
            throw new IllegalArgumentException("acquireAll needs the name of at least one lock");
        }
        SortedMap<String, LockOptions> locks = new TreeMap<>();
        names.forEach(
                name -> locks.put(name, newLock(name).configuredBy(options).options()));
        return new DefaultLeases(
                engine.severalLocks(), locks.keySet(), engine.severalLocks().acquire(locks, wait));
    }

    @Override
    public ThreadLocks threadLocks(UnaryOperator<DistributedLock> options) {
        if (options instanceof ThreadHolds.ManagerProbe probe) {
            probe.reached(this);
        }
        return new DefaultThreadLocks(this, options);
    }

    @Override
    public void ping(Duration answerWithin) {
        engine.ping(answerWithin);
    }

    @Override
    public ManagerState describe() {
        return engine.describe();
    }

    @Override
    public Optional<LockHolder> holder(String name) {
        return engine.holder(new LockName(name));
    }

    @Override
    public Optional<LockHolder> revoke(String name) {
        return engine.revoke(new LockName(name));
    }

    @Override
    public <F extends BackendFeature> Optional<F> feature(Class<F> type) {
        return engine.feature(type);
    }

    @Override
    public void close() {
        engine.close();
    }
}

// SPDX-License-Identifier: Apache-2.0
package io.polylock.engine.internal;

import io.polylock.DistributedLock;
import io.polylock.Leadership;
import io.polylock.Lease;
import io.polylock.LockAction;
import io.polylock.LockMode;
import io.polylock.engine.internal.common.LockOptions;
import io.polylock.engine.internal.common.LockOptions.Renewal;
import io.polylock.engine.internal.lease.LeaseHandle;
import io.polylock.internal.Checks;
import io.polylock.spi.LockName;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/** The name and the options of a lock, with which each call goes to the {@link Engine}. Immutable. */
public final class DefaultDistributedLock implements DistributedLock {

    private final Engine engine;
    private final LockName name;
    private final LockOptions options;

    DefaultDistributedLock(Engine engine, LockName name, LockOptions options) {
        this.engine = engine;
        this.name = name;
        this.options = options;
    }

    /** Applies a function that sets options, such as {@code lock -> lock.withTtl(ttl)}. */
    DefaultDistributedLock configuredBy(UnaryOperator<DistributedLock> function) {
        if (function.apply(this) instanceof DefaultDistributedLock configured) {
            return configured;
        }
        throw new IllegalArgumentException("the function for the options of " + this
                + " returned another object; return the lock that it gets, or the result of a method such as withTtl");
    }

    @Override
    public String name() {
        return name.value();
    }

    @Override
    public DistributedLock withTtl(Duration ttl) {
        return with(options.withTtl(ttl));
    }

    @Override
    public DistributedLock withoutRenewal() {
        return with(options.withRenewal(Renewal.NONE));
    }

    @Override
    public DistributedLock withMaxHold(Duration longest) {
        return with(options.withMaxHold(longest));
    }

    @Override
    public DistributedLock withMinHold(Duration shortest) {
        return with(options.withMinHold(shortest));
    }

    @Override
    public DistributedLock withMinValidity(Duration least) {
        return with(options.withMinValidity(least));
    }

    @Override
    public DistributedLock withPermits(int permits) {
        LockOptions changed = options.withPermits(permits);
        if (changed.hasPermits()) {
            Checks.nameWithPermits(name.value());
        }
        return with(changed);
    }

    @Override
    public DefaultDistributedLock withMode(LockMode mode) {
        LockOptions changed = options.withMode(mode);
        if (mode == LockMode.READ && !engine.hasReadLeases()) {
            throw new UnsupportedOperationException("readers cannot share lock '" + name
                    + "', because this backend does not have the feature ReadLeases;"
                    + " use the mode WRITE, or a store with read-write locks, which a quorum is not");
        }
        return with(changed);
    }

    @Override
    public Lease acquire(Duration wait) throws InterruptedException {
        return engine.calls().acquire(name, options, wait);
    }

    @Override
    public CompletableFuture<Lease> acquireAsync(Duration wait) {
        return engine.calls().acquireAsync(name, options, wait);
    }

    @Override
    public Optional<Lease> tryAcquire() throws InterruptedException {
        return engine.calls().tryAcquire(name, options);
    }

    @Override
    public <T extends @Nullable Object> CompletableFuture<T> callAsync(
            Duration wait, Function<? super Lease, ? extends CompletionStage<T>> body) {
        return engine.calls().callAsync(name, options, wait, body);
    }

    @Override
    public void extend(Lease lease) {
        engine.extender().extend(lease, name, options);
    }

    void prolong(LeaseHandle lease) {
        engine.extender().prolong(lease, options);
    }

    @Override
    public Leadership lead(LockAction task) {
        return engine.candidates().start(name, options, task);
    }

    @Override
    public Leadership lead() {
        return engine.candidates().start(name, options);
    }

    /** Like {@link #acquire}, but a short wait does not shorten the timeout of the first request. */
    Lease acquireWithFullFirstAttempt(Duration wait) throws InterruptedException {
        return engine.calls().acquireWithFullFirstAttempt(name, options, wait);
    }

    LockOptions options() {
        return options;
    }

    @Override
    public String toString() {
        return (options.mode() == LockMode.READ ? "read lock '" : "lock '") + name + "'";
    }

    private DefaultDistributedLock with(LockOptions changed) {
        return new DefaultDistributedLock(engine, name, changed);
    }
}

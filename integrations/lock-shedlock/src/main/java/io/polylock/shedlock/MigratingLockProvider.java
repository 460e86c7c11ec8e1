// SPDX-License-Identifier: Apache-2.0
package io.polylock.shedlock;

import java.time.Duration;
import java.util.Objects;
import java.util.Optional;
import net.javacrumbs.shedlock.core.ExtensibleLockProvider;
import net.javacrumbs.shedlock.core.LockConfiguration;
import net.javacrumbs.shedlock.core.LockProvider;
import net.javacrumbs.shedlock.core.SimpleLock;

/**
 * Locks each job with two providers, so that it excludes processes that use either of them. For the first of two rolling
 * deployments; the second one removes the old provider. Thread-safe.
 */
public final class MigratingLockProvider implements ExtensibleLockProvider {

    private final LockProvider oldProvider;
    private final LockProvider newProvider;

    /**
     * Creates a provider. Its locks can be extended if those of both providers can.
     *
     * @param oldProvider the provider that the running processes use
     * @param newProvider the provider that replaces it
     */
    public MigratingLockProvider(LockProvider oldProvider, LockProvider newProvider) {
        this.oldProvider = Objects.requireNonNull(oldProvider, "oldProvider");
        this.newProvider = Objects.requireNonNull(newProvider, "newProvider");
    }

    @Override
    public Optional<SimpleLock> lock(LockConfiguration job) {
        return oldProvider.lock(job).flatMap(oldLock -> {
            Optional<SimpleLock> both = Optional.empty();
            try {
                both = newProvider.lock(job).map(newLock -> new BothLocks(oldLock, newLock));
                return both;
            } finally {
                if (both.isEmpty()) {
                    oldLock.unlock();
                }
            }
        });
    }

    private static final class BothLocks implements SimpleLock {

        private SimpleLock oldLock;
        private final SimpleLock newLock;

        BothLocks(SimpleLock oldLock, SimpleLock newLock) {
            this.oldLock = oldLock;
            this.newLock = newLock;
        }

        @Override
        public void unlock() {
            try {
                newLock.unlock();
            } finally {
                oldLock.unlock();
            }
        }

        @Override
        public Optional<SimpleLock> extend(Duration atMost, Duration atLeast) {
            return oldLock.extend(atMost, atLeast).flatMap(extended -> {
                oldLock = extended; // for the unlock, if the other extension fails
                return newLock.extend(atMost, atLeast).map(other -> new BothLocks(extended, other));
            });
        }
    }
}

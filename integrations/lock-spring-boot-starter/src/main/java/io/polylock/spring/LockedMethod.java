// SPDX-License-Identifier: Apache-2.0
package io.polylock.spring;

import io.polylock.DistributedLock;
import java.time.Duration;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import org.aopalliance.intercept.MethodInvocation;
import org.jspecify.annotations.Nullable;

/**
 * A method with {@link Locked}, and the checked values of its attributes.
 *
 * @param description the class and the name, for messages
 * @param returnType the declared type of the result
 * @param name the fixed part of the lock names
 * @param key the variable part
 */
record LockedMethod(
        String description,
        Class<?> returnType,
        ResultKind resultKind,
        String name,
        Optional<LockKey> key,
        Duration waitFor,
        Duration ttl,
        Duration minHold,
        Optional<Duration> maxHold,
        int permits,
        ReleaseAfter releaseAfter,
        IfLocked ifLocked) {

    /** Returns the names of the locks that a call needs. */
    Set<String> lockNames(MethodInvocation call) {
        Set<String> names = new TreeSet<>();
        if (key.isEmpty()) {
            names.add(name);
        } else {
            key.get().valuesFor(call).forEach(value -> names.add(name + "/" + value));
        }
        return names;
    }

    DistributedLock configure(DistributedLock lock) {
        DistributedLock unlimited = lock.withTtl(ttl).withMinHold(minHold).withPermits(permits);
        return maxHold.map(unlimited::withMaxHold).orElse(unlimited);
    }

    /** Returns the result of a call that does not run: the one that stands for "nothing" in its return type. */
    @Nullable
    Object resultIfSkipped() {
        if (returnType == Optional.class) {
            return Optional.empty();
        }
        return resultKind == ResultKind.FUTURE ? CompletableFuture.completedFuture(null) : null;
    }

    @Override
    public String toString() {
        return description;
    }
}

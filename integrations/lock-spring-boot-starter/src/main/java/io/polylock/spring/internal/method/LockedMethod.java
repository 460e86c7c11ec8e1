// SPDX-License-Identifier: Apache-2.0
package io.polylock.spring.internal.method;

import io.polylock.LockManager;
import io.polylock.LockMode;
import io.polylock.spi.ReadLeases;
import io.polylock.spring.IfLocked;
import io.polylock.spring.Locked;
import io.polylock.spring.ReleaseAfter;
import io.polylock.spring.internal.support.InvalidSetupException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;
import org.aopalliance.intercept.MethodInvocation;
import org.jspecify.annotations.Nullable;

/**
 * A method with {@link Locked}, and the checked values of its attributes.
 *
 * @param description the class and the name, for messages
 * @param name the fixed parts of the lock names, or the description if there are none
 * @param returnType the declared type of the result
 * @param locks one for each annotation
 */
public record LockedMethod(
        String description,
        String name,
        Class<?> returnType,
        ResultKind resultKind,
        List<DeclaredLock> locks,
        Duration waitFor,
        ReleaseAfter releaseAfter,
        IfLocked ifLocked,
        FailedHolds failedHolds) {

    private static final String WORK = "LockedCalls.call";

    /** Describes work that a class locks without an annotation. */
    public static LockedMethod ofWork(Class<?> caller, Duration waitFor) {
        return new LockedMethod(
                WORK + " in " + caller.getName(),
                WORK,
                Object.class,
                ResultKind.VALUE,
                List.of(),
                waitFor,
                ReleaseAfter.CALLER_TRANSACTION,
                IfLocked.FAIL,
                new FailedHolds());
    }

    static String nameOf(List<DeclaredLock> locks, String description) {
        String fixed = locks.stream()
                .map(DeclaredLock::name)
                .filter(part -> !part.isEmpty())
                .distinct()
                .sorted()
                .collect(Collectors.joining(", "));
        return fixed.isEmpty() ? description : fixed;
    }

    public boolean isAnnotated() {
        return !locks.isEmpty();
    }

    /** Returns the advice for a lock that needs no fence. */
    public String wayAroundFence() {
        return isAnnotated() ? "set fenced = false" : "lock through the LockManager";
    }

    /** Returns true if a call may claim the row of this lock. */
    public boolean mayFence(String lockName) {
        return locks.stream().anyMatch(lock -> lock.settings().isFenced() && lock.matches(lockName));
    }

    /** Returns the locks that a call needs. All calls acquire them in the order of the names, which prevents deadlocks. */
    public SortedMap<String, LockSettings> locksFor(MethodInvocation call) {
        SortedMap<String, LockSettings> all = new TreeMap<>();
        for (DeclaredLock lock : locks) {
            for (String lockName : lock.namesFor(call)) {
                all.merge(lockName, lock.settings(), LockSettings::stronger);
            }
        }
        return all;
    }

    /** @throws InvalidSetupException if the method reads, and the store of the manager has no read leases */
    void requireModesOf(LockManager manager) {
        if (locks.stream().anyMatch(lock -> lock.settings().mode() == LockMode.READ)
                && manager.feature(ReadLeases.class).isEmpty()) {
            throw new InvalidSetupException(
                    "@Locked on " + description + " has mode = READ, but the store of the locks has no read leases",
                    "remove mode = READ, or keep the locks in a store that has them: Redis without a quorum, PostgreSQL, MySQL, MariaDB or MongoDB");
        }
    }

    /** Returns the result of a call that does not run: the one that stands for "nothing" in its return type. */
    public @Nullable Object resultIfSkipped() {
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

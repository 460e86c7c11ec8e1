// SPDX-License-Identifier: Apache-2.0
package io.polylock.spring;

import io.polylock.LockMode;
import java.lang.annotation.Documented;
import java.lang.annotation.ElementType;
import java.lang.annotation.Repeatable;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;
import org.springframework.aot.hint.annotation.Reflective;

/**
 * Runs a method of a Spring bean only while the application holds a distributed lock.
 *
 * <pre>{@code
 * @Locked(value = "orders", key = "#id")
 * @Transactional
 * public void pay(long id) {
 *     ledger.append(id); // holds the lock "orders/42"
 * }
 * }</pre>
 *
 * <p>The lock is acquired before a transaction of the method begins. It is released only after everything that the method wrote
 * is committed or rolled back, also in a transaction of the caller, and after the work that it returned has ended. Where the
 * starter cannot tell, it warns. If the manager has noticed a loss of the lock, the transaction is rolled back, and the call ends with
 * {@link io.polylock.LeaseLostException}. A lock that the store forgets is noticed only at the next renewal or at the release, so that
 * exception can also follow a commit. Do not retry it.
 *
 * <p>A method with several annotations gets all their locks or none, in the order of the lock names. The annotations must agree
 * on {@link #waitFor()}, {@link #ifLocked()} and {@link #releaseAfter()}.
 *
 * <p>A call that needs a lock which an outer {@code @Locked} call of the same thread holds uses that lock. A method that
 * returns a {@link java.util.concurrent.CompletableFuture} keeps the lock until the future is complete. So does
 * a {@code Mono}, a {@code Flux} or a Kotlin {@code suspend} function, which get their lease from {@link ReactiveLease}.
 *
 * <p>Unlike Spring's {@code @ConcurrencyLimit} and {@code @Lock} of Jakarta and Quarkus, it excludes other processes.
 *
 * <p>As for all annotations of Spring, a call from within the same object is not intercepted, so it does not lock.
 * Such a call stops the start, unless it passes {@code this} through a field or another class.
 */
@Documented
@Retention(RetentionPolicy.RUNTIME)
@Target({ElementType.METHOD, ElementType.ANNOTATION_TYPE})
@Repeatable(Locked.List.class)
@Reflective(LockedHints.class)
public @interface Locked {

    /** Returns the fixed part of the lock name, which may contain a {@code ${property}}. Without a {@link #key()}, it is the whole name. */
    String value() default "";

    /**
     * Returns a SpEL expression for the variable part of the lock name, which follows the fixed part and a slash. Without a
     * {@link #value()}, it gives the whole name, such as {@code "'stock:' + #id"}. The
     * expression can use what {@code @Cacheable} offers: {@code #id} or {@code #p0} for a parameter, {@code #root.target}
     * and {@code @bean}. If its value is a collection or an array, the call acquires one lock for each element, or none.
     * A {@code byte[]} is one key. {@code "#ids.![#tenant + ':' + #this]"} gives each element a prefix.
     *
     * <p>A key is refused if it has a null part, puts a collection into one name, or has a text that can differ between
     * processes, such as an identity hash or the order of a set. That stops the start if the declared types show it.
     */
    String key() default "";

    /**
     * Returns the longest time to wait for the lock: {@code 10s}, {@code PT10S} or {@code ${property}}. The default is the
     * property {@code polylock.wait-for}, and no wait for {@link IfLocked#SKIP}.
     */
    String waitFor() default "";

    /**
     * Returns the time after which the store frees the lock of a process that has crashed. The manager renews the lock of
     * a living process. The default is the property {@code polylock.ttl}.
     */
    String ttl() default "";

    /**
     * Returns the time for which the lock stays taken even if the method ends earlier. For scheduled jobs that are
     * shorter than the difference between the clocks of the machines, which would otherwise run once on each of them.
     */
    String minHold() default "";

    /**
     * Returns the time after which the lease is lost and no longer renewed, so that work that hangs does not keep its lock
     * forever. The default is the property {@code polylock.max-hold}. Without that, and with {@code "0"}, there is no limit.
     */
    String maxHold() default "";

    /**
     * Returns how many calls may hold the lock at the same time: a number from 1 to 100, or a {@code ${property}}. The default is 1.
     * A nested call of the same lock must have the same number.
     */
    String permits() default "";

    /**
     * Returns whether the call holds the lock alone, or together with other readers. {@link LockMode#READ} needs one permit, and a
     * store with read leases. A nested call that reads uses the lease of its caller in either mode. A nested call that writes throws
     * {@link IllegalStateException} if that lease is one for reading.
     */
    LockMode mode() default LockMode.WRITE;

    /** Returns when the lock is released if the caller has a transaction. */
    ReleaseAfter releaseAfter() default ReleaseAfter.CALLER_TRANSACTION;

    /**
     * Returns whether the lock guards data. Set it to false for a lock around a call to another system or an atomic {@code UPDATE}. Then
     * {@code polylock.fence} does not cover it, and the starter does not refuse it in a transaction that has read before.
     */
    boolean fenced() default true;

    /** Returns what the call does if another owner holds the lock until the end of the wait. */
    IfLocked ifLocked() default IfLocked.FAIL;

    /** Holds the annotations of a method that has several. The compiler adds it. */
    @Documented
    @Retention(RetentionPolicy.RUNTIME)
    @Target({ElementType.METHOD, ElementType.ANNOTATION_TYPE})
    @interface List {

        /** Returns the annotations. */
        Locked[] value();
    }
}

// SPDX-License-Identifier: Apache-2.0
package io.polylock.spring.internal.transaction;

import io.polylock.spring.ReleaseAfter;
import io.polylock.spring.internal.call.LockedCall;
import java.util.Collection;
import java.util.Collections;
import java.util.Set;
import java.util.regex.Pattern;

/**
 * What Spring has bound to a thread or a subscriber.
 *
 * @param resources those that a transaction or a scope such as {@code SUPPORTS} has synchronized, also an outer one
 * @param synchronizations those of the innermost scope
 */
public record TransactionScope(Kind kind, Set<Object> resources, Collection<?> synchronizations) {

    public static final TransactionScope NONE = new TransactionScope(Kind.WITHOUT_TRANSACTION, Set.of(), Set.of());

    /** They only close a connection. Compares names, because the classes are private. */
    private static final Pattern CLOSING = Pattern.compile(
            "org\\.(springframework|mybatis)\\..*(Connection|EntityManager|SqlSession|SpringSession)Synchronization");

    public enum Kind {
        WITHOUT_TRANSACTION,
        TRANSACTION
    }

    /** Returns true if code that may write runs at the end of the scope. */
    public boolean hasCallbacks() {
        return synchronizations.stream()
                .anyMatch(each -> !closesConnection(each) && each.getClass().getNestHost() != OpenTransaction.class);
    }

    public TransactionScope without(TransactionScope earlier) {
        return new TransactionScope(
                kind,
                resources,
                synchronizations.stream()
                        .filter(each -> !earlier.synchronizations.contains(each))
                        .toList());
    }

    /** Each resource of a scope has a synchronization that closes it, except the resource of its transaction. */
    public boolean hasOuterResources() {
        return resources.size() > connections() + (kind == Kind.TRANSACTION ? 1 : 0);
    }

    /** Returns true if a resource other than these belongs to a transaction. */
    public boolean hasTransactionBeside(Set<Object> known) {
        return resources.stream().filter(each -> !known.contains(each)).count() > connections();
    }

    private long connections() {
        return synchronizations.stream()
                .filter(TransactionScope::closesConnection)
                .count();
    }

    private static boolean closesConnection(Object synchronization) {
        return CLOSING.matcher(synchronization.getClass().getName()).matches();
    }

    /** Reports a method with {@link ReleaseAfter#OWN_TRANSACTION} whose transaction has not suspended all those of its caller. */
    public static void checkOwnTransaction(LockedCall call, Set<Object> ofCaller, Set<Object> ofMethod) {
        if (!Collections.disjoint(ofCaller, ofMethod) && !ofCaller.containsAll(ofMethod)) {
            call.reportEarlyRelease(
                    "its caller has a transaction of another transaction manager, in which it can write too",
                    "remove releaseAfter = OWN_TRANSACTION, or call the method outside of that transaction");
        }
    }
}

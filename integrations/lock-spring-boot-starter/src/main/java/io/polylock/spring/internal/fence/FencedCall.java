// SPDX-License-Identifier: Apache-2.0
package io.polylock.spring.internal.fence;

import io.polylock.Lease;
import io.polylock.spring.internal.call.CallLeases;
import io.polylock.spring.internal.call.HeldLocks;
import io.polylock.spring.internal.call.LockWait;
import io.polylock.spring.internal.call.LockedCall;
import io.polylock.spring.internal.hibernate.HibernateSession;
import io.polylock.spring.internal.hibernate.RefreshTime;
import io.polylock.spring.internal.support.ThreadContext;
import io.polylock.spring.internal.transaction.EntityManagers;
import io.polylock.spring.internal.transaction.OpenTransaction;
import io.polylock.spring.internal.transaction.SpringTransactions;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Collections;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.WeakHashMap;
import java.util.stream.Stream;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/** A running blocking call with a fenced lease. Warns if the fence does not cover all of its work. */
final class FencedCall {

    /** The innermost first. */
    private static final ThreadLocal<Deque<FencedCall>> OF_THREAD = ThreadLocal.withInitial(ArrayDeque::new);

    private static final String ONE_TRANSACTION = "read and write in the same transaction";

    private final LockedCall call;
    private final List<HeldLocks> locks;
    private final LockWait wait;
    private final Set<FencedTransaction> joined = Collections.newSetFromMap(new WeakHashMap<>());
    private final boolean beganWithEntities = SpringTransactions.HAS_JPA && EntityManagers.haveEntities();
    private boolean ranOutsideTransaction;
    private boolean hasReadWithoutRows;
    private boolean hasClaimed;
    private HeldLocks.Claimed claimed = HeldLocks.Claimed.NOTHING;

    private FencedCall(LockedCall call, List<HeldLocks> locks, LockWait wait) {
        this.call = call;
        this.locks = locks;
        this.wait = wait;
    }

    static ThreadContext.Scope enter(LockedCall call, List<HeldLocks> locks, LockWait wait) {
        FencedCall fenced = new FencedCall(call, locks, wait);
        OF_THREAD.get().push(fenced);
        return () -> OF_THREAD.get().pop().end();
    }

    /** Returns the fenced leases of the running calls, and of earlier calls whose transaction is running its callbacks. */
    static List<Lease> leasesOfThread() {
        return Stream.concat(
                        OF_THREAD.get().stream().flatMap(FencedCall::leases),
                        OpenTransaction.locksOfCallbacks().flatMap(HeldLocks::fencedLeases))
                .distinct()
                .toList();
    }

    private Stream<Lease> leases() {
        List<String> names = call.locks().entrySet().stream()
                .filter(lock -> lock.getValue().isFenced())
                .map(Map.Entry::getKey)
                .toList();
        return CallLeases.of(locks, names).all().stream();
    }

    private static Optional<FencedCall> innermost() {
        return Optional.ofNullable(OF_THREAD.get().peek());
    }

    static Duration remainingWait() {
        return innermost().map(fenced -> fenced.wait.remaining()).orElse(Duration.ZERO);
    }

    static void warn(String cause, String remedy) {
        innermost().ifPresent(fenced -> fenced.call.warnOfMissingFence(cause, remedy));
    }

    static void beforeMethod(LockedCall call) {
        innermost()
                .filter(fenced -> fenced.call.equals(call))
                .ifPresentOrElse(
                        FencedCall::joinTransactions,
                        () -> call.warnOfMissingFence(
                                "other advice runs it on another thread", "put that advice on its caller"));
    }

    private void joinTransactions() {
        List<FencedTransaction> writable = FencedTransaction.writable();
        join(writable);
        ranOutsideTransaction = writable.isEmpty();
        hasReadWithoutRows |= !writable.isEmpty() && writable.stream().allMatch(FencedTransaction::isReadOnly);
        if (SpringTransactions.jdbcConnections()
                .filter(FencedTransaction::lacksAutoCommit)
                .anyMatch(connection -> writable.stream().noneMatch(each -> each.uses(connection)))) {
            call.warnOfMissingFence(
                    "it can write in a transaction that has finished, or whose begin the starter has not seen",
                    "use REQUIRES_NEW if a transactional event listener calls it, and declare each transaction manager as a bean");
            ranOutsideTransaction = false;
        }
    }

    /**
     * Lets the transactions of the caller claim before the method begins a transaction or sets a savepoint. The outer transaction must hold
     * a row that two of them need, because it ends later. A rollback to the savepoint would undo a later claim.
     */
    static void beforeBegin() {
        innermost().ifPresent(fenced -> fenced.join(FencedTransaction.writable()));
    }

    /**
     * The method has loaded entities through open-in-view before its first transaction. An earlier holder may have committed since, so
     * this claims the rows and then refreshes the entities.
     */
    static void refreshUnclaimedEntities(FencedDatabase database) {
        if (SpringTransactions.HAS_JPA && FencedTransaction.writable().isEmpty()) {
            OF_THREAD.get().stream()
                    .filter(fenced -> fenced.ranOutsideTransaction && !fenced.hasClaimed && !fenced.beganWithEntities)
                    .findFirst()
                    .ifPresent(fenced -> fenced.refreshEntities(database));
        }
    }

    private void refreshEntities(FencedDatabase database) {
        EntityManagers.sessionsOn(database.dataSource())
                .filter(HibernateSession::isIdleWithEntities)
                .forEach(session -> {
                    call.warn(
                            "loads entities before its first transaction, so the fence updates them while the method runs, or fails if it cannot: "
                                    + ONE_TRANSACTION);
                    session.useIdleConnection(
                            idle -> database.excludeEarlierHolders(idle, wait.remaining(), leasesOfThread()));
                    session.refresh(call, RefreshTime.BEFORE_FIRST_CLAIM);
                });
    }

    private void join(List<FencedTransaction> transactions) {
        for (FencedTransaction transaction : transactions) {
            if (!joined.contains(transaction)) {
                transaction.join(call, leases().toList());
                joined.add(transaction);
            }
        }
    }

    /**
     * Records that the running calls have read in a read-only transaction. That claims no row, so another holder can commit before
     * they write, and the write causes a warning.
     */
    static void readWithoutRows() {
        OF_THREAD.get().forEach(fenced -> fenced.hasReadWithoutRows = true);
    }

    static void beforeClaim() {
        for (FencedCall fenced : OF_THREAD.get()) {
            fenced.hasClaimed = true;
            if (fenced.hasReadWithoutRows) {
                fenced.call.warnOfMissingFence("it reads in one transaction and writes in another", ONE_TRANSACTION);
            } else if (fenced.ranOutsideTransaction && isInTransactionOfRepository()) {
                fenced.call.warnOfMissingFence(
                        "a repository writes in a transaction of its own, which does not include earlier queries",
                        ONE_TRANSACTION);
            }
        }
    }

    /** Spring names a transaction after the method that begins it, such as {@code SimpleJpaRepository.save}. */
    private static boolean isInTransactionOfRepository() {
        return String.valueOf(TransactionSynchronizationManager.getCurrentTransactionName())
                .startsWith("org.springframework.data.");
    }

    /** Tells the running calls what has become of a transaction that began under their locks. */
    static void transactionEnded(HeldLocks.Claimed result) {
        OF_THREAD.get().forEach(fenced -> fenced.claimed = result);
    }

    private void end() {
        // A method that is not itself the transaction may have seen the loss and skipped later steps. Its commit does
        // not prove that the work is complete, so the loss is still thrown.
        boolean isCutShort =
                claimed == HeldLocks.Claimed.COMMITTED && ranOutsideTransaction && !leases().allMatch(Lease::isHeld);
        locks.forEach(several -> several.setClaimed(isCutShort ? HeldLocks.Claimed.NOTHING : claimed));
        if (ranOutsideTransaction && hasClaimed) {
            call.staleData().inform(call, "is fenced only within each transaction that it begins: " + ONE_TRANSACTION);
        } else if (ranOutsideTransaction) {
            call.warnOfMissingFence(
                    "it ran without a JDBC or JPA transaction that can write",
                    "if it changes an SQL database, use "
                            + (call.method().isAnnotated() ? "@Transactional" : "a TransactionTemplate")
                            + " with a JDBC or JPA transaction manager that is a bean; otherwise "
                            + call.method().wayAroundFence());
        }
    }
}

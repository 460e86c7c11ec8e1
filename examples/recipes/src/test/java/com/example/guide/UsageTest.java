// SPDX-License-Identifier: Apache-2.0
package com.example.guide;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.assertj.core.api.Assertions.assertThatNoException;
import static org.assertj.core.api.Assertions.fail;

import io.polylock.DistributedLock;
import io.polylock.Leadership;
import io.polylock.Lease;
import io.polylock.LeaseLostException;
import io.polylock.Leases;
import io.polylock.LockBackendException;
import io.polylock.LockManager;
import io.polylock.LockTimeoutException;
import io.polylock.ManagerOptions;
import io.polylock.ThreadLocks;
import io.polylock.memory.MemoryLockBackend;
import io.polylock.memory.MemoryStore;
import io.polylock.memory.VirtualClock;
import io.polylock.servers.testing.TestManagers;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.SynchronousQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.Lock;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;

/** The calls of docs/usage.md, and the recipes that need no database. */
class UsageTest {

    @AutoClose
    private final LockManager locks = TestManagers.open("memory:" + UUID.randomUUID());

    private final Invoices invoices = new Invoices(locks);

    boolean cleanUp(Runnable work) {
        // snippet: try
        boolean hasRun = locks.lock("cleanup").tryRun(lease -> work.run());
        // end
        return hasRun;
    }

    // snippet: failures
    String sendOrExplain(long order) {
        try {
            return invoices.send(order);
        } catch (LockTimeoutException e) {
            return "not sent: another process works on this order";
        } catch (LockBackendException e) {
            return "not sent: the store of the locks has failed";
        } catch (LeaseLostException e) {
            return "sent, but another process may have sent it too";
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            return "not sent: the thread was interrupted";
        }
    }
    // end

    boolean submit(String user, Runnable order) throws InterruptedException {
        Optional<Lease> first = locks.lock("submits/" + user)
                .withMinHold(Duration.ofSeconds(10))
                .tryAcquire();
        try {
            first.ifPresent(lease -> order.run());
            return first.isPresent();
        } finally {
            first.ifPresent(Lease::close);
        }
    }

    @Test
    void workIsSkippedWhileItsLockIsTaken() {
        Runnable secondAttempt =
                () -> assertThat(cleanUp(() -> fail("has run twice"))).isFalse();

        assertThat(cleanUp(secondAttempt)).isTrue();
    }

    @Test
    void aCallRunsItsWorkOrSaysWhyNot() {
        assertThat(sendOrExplain(42)).isEqualTo("sent invoice 42");
        Thread.currentThread().interrupt();
        assertThat(sendOrExplain(42)).endsWith("interrupted");
        assertThat(Thread.interrupted()).isTrue();
    }

    @Test
    void aSecondSubmitIsRefusedAlsoAfterAFailure() throws InterruptedException {
        assertThat(submit("ann", () -> {})).isTrue();
        assertThat(submit("ann", () -> fail("has run twice"))).isFalse();

        assertThatExceptionOfType(ArithmeticException.class)
                .isThrownBy(() -> submit("bob", () -> {
                    throw new ArithmeticException();
                }));
        assertThat(submit("bob", () -> {})).isFalse();
    }

    @Test
    void aLockHasOptionsAndAsynchronousCalls() {
        // snippet: options
        DistributedLock export = locks.lock("export")
                .withTtl(Duration.ofSeconds(10)) // a crashed holder blocks the others for up to 10 s
                .withMaxHold(Duration.ofMinutes(5)); // a holder that hangs loses its lease after 5 minutes
        // end
        // snippet: async
        CompletableFuture<String> file =
                export.callAsync(Duration.ofSeconds(5), lease -> CompletableFuture.supplyAsync(() -> "export.csv"));
        // end

        assertThat(file.join()).isEqualTo("export.csv");
        assertThat(locks.holder("export")).isEmpty();
    }

    @Test
    void aLeaseWithAFixedTimeEndsDuringLongerWork() {
        VirtualClock clock = new VirtualClock();
        ManagerOptions options = ManagerOptions.DEFAULTS.withClock(clock);
        try (LockManager virtual = LockManager.of(MemoryLockBackend.of(MemoryStore.on(clock)), options)) {
            assertThatNoException()
                    .isThrownBy(() -> withLeaseTime(virtual, () -> clock.advance(Duration.ofSeconds(9))));
            assertThatExceptionOfType(LeaseLostException.class)
                    .isThrownBy(() -> withLeaseTime(virtual, () -> clock.advance(Duration.ofSeconds(10))));
        }
    }

    private static void withLeaseTime(LockManager locks, Runnable work) throws InterruptedException {
        locks.lock("orders/42")
                .withTtl(Duration.ofSeconds(10)) // the lease time
                .withoutRenewal()
                .run(Duration.ofSeconds(3), lease -> work.run()); // the wait
    }

    @Test
    void aTransferHoldsBothAccountsForAFixedTime() throws InterruptedException {
        Runnable transfer = () -> assertThat(List.of("accounts/3", "accounts/7"))
                .allSatisfy(name -> assertThat(locks.holder(name)).isPresent());
        List<String> accounts = List.of("accounts/7", "accounts/3");
        UnaryOperator<DistributedLock> leaseTime =
                lock -> lock.withTtl(Duration.ofSeconds(10)).withoutRenewal();
        Leases leases = locks.acquireAll(accounts, Duration.ofSeconds(3), leaseTime);
        try (leases) {
            transfer.run();
        }

        assertThat(locks.holder("accounts/7")).isEmpty();
    }

    @Test
    void aThreadGetsItsOwnLockAgain() throws InterruptedException {
        reentrantly(() -> {
            Lock nested = ThreadLocks.of(locks).lock("orders/42");
            assertThat(nested.tryLock()).isTrue();
            nested.unlock();
            assertThat(locks.holder("orders/42")).isPresent();
        });

        assertThat(locks.holder("orders/42")).isEmpty();
    }

    private void reentrantly(Runnable work) throws InterruptedException {
        // snippet: reentrant
        Lock lock = ThreadLocks.of(locks).lock("orders/42");
        if (lock.tryLock(5, TimeUnit.SECONDS)) {
            try {
                work.run(); // may lock "orders/42" in the same way
            } finally {
                lock.unlock();
            }
        }
        // end
    }

    @Test
    void aManagerHasOptions() throws InterruptedException {
        String url = "memory:options";
        // snippet: manager
        ManagerOptions options = ManagerOptions.DEFAULTS.withLabel("billing-7").withAnswerWithin(Duration.ofSeconds(5));
        LockManager manager = LockManager.open(url, options);
        // end

        try (manager;
                Lease lease = manager.lock("a").acquire(Duration.ZERO)) {
            assertThat(manager.holder(lease.lockName()).orElseThrow().label()).contains("billing-7");
        }
    }

    @Test
    void aWorkerLeadsUntilItIsClosed() throws InterruptedException {
        SynchronousQueue<Runnable> jobs = new SynchronousQueue<>();
        Leadership worker = locks.lock("outbox").lead(lease -> {
            while (lease.isHeld()) {
                jobs.take().run();
            }
        });

        try (worker) {
            assertThat(jobs.offer(() -> {}, 30, TimeUnit.SECONDS)).isTrue();
            assertThat(locks.holder("outbox")).isPresent();
        }
    }
}

// SPDX-License-Identifier: Apache-2.0
package io.polylock.tck.internal.rules.lease;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.polylock.DistributedLock;
import io.polylock.Lease;
import io.polylock.LockBackendException;
import io.polylock.LockException;
import io.polylock.LockManager;
import io.polylock.LockTimeoutException;
import io.polylock.tck.history.Hold;
import io.polylock.tck.internal.fixture.ManagerRule;
import io.polylock.tck.internal.fixture.RuleGroup;
import io.polylock.tck.internal.probe.FaultyBackend;
import io.polylock.tck.internal.time.TestTime;
import io.polylock.tck.internal.time.TooLateException;
import io.polylock.tck.internal.time.WorkerThread;
import io.polylock.tck.internal.variant.OnEveryFreeLock;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.CyclicBarrier;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.opentest4j.AssertionFailedError;

/** EXC: mutual exclusion, as applications use it. */
@ManagerRule
public abstract class ExclusionRules extends RuleGroup {

    private static final Duration LONG_WAIT = Duration.ofMinutes(1);

    /** A counter that loses updates unless a lock protects it. */
    private final class PlainCounter {

        private int value;

        void increment() {
            int read = value;
            time().elapse(Duration.ofMillis(1));
            value = read + 1;
        }
    }

    @Test
    @OnEveryFreeLock
    @DisplayName(
            "EXC-1 MUST protect an ordinary counter: after ten threads have each incremented it once under the lock, its value is ten")
    void exc1_aCounterLosesNoUpdate() {
        DistributedLock lock =
                environment().manager().lock(freeLock(environment().backend())).withTtl(TestTime.LONG_TTL);
        PlainCounter counter = new PlainCounter();

        List<WorkerThread<Void>> threads = new ArrayList<>();
        for (int i = 0; i < 10; i++) {
            threads.add(threads().start(() -> {
                lock.run(LONG_WAIT, lease -> counter.increment());
                return null;
            }));
        }
        threads.forEach(thread -> threads().join(thread, LONG_WAIT));

        assertEquals(10, counter.value);
    }

    @Test
    @OnEveryFreeLock
    @DisplayName("EXC-2 MUST NOT let two managers hold a lock at the same time, in any of many races")
    void exc2_managersExcludeEachOther() throws Exception {
        List<FaultyBackend> backends =
                Stream.generate(environment()::faultyBackend).limit(4).toList();
        List<LockManager> managers =
                backends.stream().map(environment()::manager).toList();
        List<String> names = freeLocks(backends.get(0), 40);

        int won = 0;
        for (String name : names) {
            List<Lease> winners = race(managers, name);

            assertTrue(winners.size() <= 1, winners.size() + " managers held the lock at the same time");

            if (backends.stream().anyMatch(FaultyBackend::ranOutOfTime)) {
                throw new TooLateException("a request of a race used up its timeout");
            }
            winners.forEach(Lease::release);
            won += winners.size();
        }

        // on a quorum the votes may be split, and then no manager gets the lock
        assertTrue(won > names.size() / 4, "the lock was granted in only " + won + " of " + names.size() + " races");
    }

    /** Lets all managers ask for a lock at the same moment, and returns their leases.  */
    private List<Lease> race(List<LockManager> managers, String name) {
        CyclicBarrier start = new CyclicBarrier(managers.size());
        List<WorkerThread<Optional<Lease>>> racers = new ArrayList<>();
        for (LockManager manager : managers) {
            DistributedLock lock = environment().lockWithoutRenewal(manager, name, TestTime.LONG_TTL);
            racers.add(threads().start(() -> {
                start.await(LONG_WAIT.toSeconds(), TimeUnit.SECONDS);
                long sent = time().nanos();
                try {
                    return lock.tryAcquire();
                } catch (LockBackendException failure) {
                    if (time().isTimeout(failure, sent, TestTime.TIMEOUT)) {
                        return Optional.empty();
                    }
                    throw new AssertionFailedError(
                            "a request of a race failed, although a loser must get the answer contended", failure);
                }
            }));
        }
        return racers.stream()
                .flatMap(racer -> threads().join(racer, LONG_WAIT).stream())
                .toList();
    }

    @Test
    @OnEveryFreeLock
    @DisplayName(
            "EXC-3 MUST grant the lock to exactly one caller when this caller holds it for longer than all others wait")
    void exc3_aLongHolderIsTheOnlyOne() throws Exception {
        FaultyBackend backend = environment().faultyBackend();
        DistributedLock lock = environment()
                .lockWithoutRenewal(
                        environment().manager(backend), freeLock(environment().backend()), TestTime.LONG_TTL);
        Duration wait = time().scaled(Duration.ofMillis(300));
        Collection<Lease> served = new ConcurrentLinkedQueue<>();
        Collection<LockException> turnedAway = new ConcurrentLinkedQueue<>();

        List<WorkerThread<Boolean>> callers = new ArrayList<>();
        for (int i = 0; i < 5; i++) {
            callers.add(threads().start(() -> {
                try {
                    return served.add(lock.acquire(wait));
                } catch (LockTimeoutException | LockBackendException end) {
                    return turnedAway.add(end);
                }
            }));
        }
        callers.forEach(caller -> threads().join(caller, wait.plus(TestTime.TIMEOUT)));

        assertTrue(served.size() <= 1, served.size() + " callers held the lock at the same time");
        if (served.isEmpty() && backend.ranOutOfTime()) {
            throw new TooLateException("all waits ended before the store had answered");
        }
        assertEquals(1, served.size(), "callers that got the lock");
        backend.assertNoPromptFailure();
        time().assertInTime(
                        turnedAway.stream().allMatch(LockTimeoutException.class::isInstance),
                        "a wait ended before the lock was known to be held");
        served.forEach(Lease::close);
    }

    @Test
    @DisplayName(
            "EXC-4 MUST serve every caller that waits long enough, one at a time, even if some holders never release the lock")
    void exc4_everyCallerIsServedInTurn() throws Exception {
        String name = environment().newLockName();

        Duration wait = LONG_WAIT.plus(time().lag().multipliedBy(2));
        List<WorkerThread<Hold>> callers = new ArrayList<>();
        for (int i = 0; i < 5; i++) {
            boolean releases = i % 2 == 0;
            DistributedLock lock =
                    environment().lockWithoutRenewal(environment().manager(), name, time().ttl());
            callers.add(threads().start(() -> {
                long invoked = time().nanos();
                Lease lease = lock.acquire(wait);
                Hold hold = leases().hold(invoked, lease);
                time().elapse(Duration.ofMillis(20));
                return releases ? leases().release(hold, lease) : hold;
            }));
        }

        List<Hold> history =
                callers.stream().map(caller -> threads().join(caller, wait)).toList();
        assertNoFindings(history);
        if (!history.stream().allMatch(Hold::lasted)) {
            throw new TooLateException("a lease ended before its validity was read");
        }
    }
}

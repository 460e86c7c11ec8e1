// SPDX-License-Identifier: Apache-2.0
package io.polylock.tck.internal.rules.lease;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.polylock.LossCause;
import io.polylock.ReleaseOutcome;
import io.polylock.spi.Acquisition;
import io.polylock.spi.LockBackend;
import io.polylock.tck.history.Hold;
import io.polylock.tck.internal.fixture.ProcessRule;
import io.polylock.tck.internal.fixture.RuleGroup;
import io.polylock.tck.internal.fixture.SaturatesStore;
import io.polylock.tck.internal.process.CarrierReport;
import io.polylock.tck.internal.process.LeaseReport;
import io.polylock.tck.internal.process.WorkerMain;
import io.polylock.tck.internal.process.WorkerMain.Command;
import io.polylock.tck.internal.process.WorkerProcess;
import io.polylock.tck.internal.time.TestTime;
import io.polylock.tck.internal.time.TooLateException;
import io.polylock.tck.internal.variant.FreeLock;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.ResourceLock;
import org.junit.jupiter.api.parallel.ResourceLockTarget;
import org.opentest4j.AssertionFailedError;

/**
 * PRO: processes that compete for a lock, and are killed or stopped while they hold it. The rules run one at a time, because they
 * start many JVMs.
 */
@ResourceLock(value = "io.polylock.tck.processes", target = ResourceLockTarget.CHILDREN)
@ProcessRule
public abstract class ProcessRules extends RuleGroup {

    private static final String SETTINGS =
            ": the expiry must not depend on the time zone, nor the name on the default locale or charset";

    private static final Duration TTL = TestTime.RENEWED_TTL;

    /** The timeout for an answer of a worker, which may have to start first. */
    private static final Duration ANSWER_TIMEOUT = TestTime.TIMEOUT.multipliedBy(3);

    /** The timeout within which a waiting call gets the lock of a holder that has ended. */
    private static final Duration TAKE_OVER = TTL.plus(ANSWER_TIMEOUT);

    private static final Duration LONG_WAIT = Duration.ofMinutes(1);

    @Test
    @DisplayName(
            "PRO-1 MUST keep the lock of a killed process taken until its TTL ends, and then give it to a waiting call with a larger fencing token")
    void pro1_theLockOfAKilledHolderIsFreeAfterItsTtl() {
        List<WorkerProcess> workers = environment().workerProcesses(2);
        WorkerProcess holder = workers.get(0);
        WorkerProcess waiter = workers.get(1);
        String name = environment().newLockName();

        Hold killed = assertKeptAfter(holder::kill, holder, waiter, name);

        Hold nextHolder = waiter.report(TAKE_OVER.plus(time().lag())).hold();

        assertNoFindings(List.of(killed, nextHolder));
    }

    /**
     * Lets a process acquire a lock, ends its renewals, and checks that the lock stays taken for as long as the lease is valid. The
     * other process begins to wait only near the end, because its lease would otherwise hide a lock that was freed early.
     */
    private Hold assertKeptAfter(Runnable endRenewals, WorkerProcess holder, WorkerProcess waiter, String name) {
        LockBackend backend = environment().backend();
        Duration ttl = time().renewedTtl();
        assertGrantedTo(holder, environment().newLockName()); // the first request of a process is slow
        holder.send(Command.ACQUIRE, name, ttl.toMillis());
        Hold hold = holder.report(ANSWER_TIMEOUT).hold();

        endRenewals.run();
        boolean endedInTime = time().since(hold.invokedNanos()).compareTo(ttl.dividedBy(3)) < 0;

        boolean sawTheEnd = false;
        while (!sawTheEnd && time().nanos() < hold.validUntilNanos()) {
            time().elapse(Duration.ofMillis(20));
            long sent = time().nanos();
            sawTheEnd = isTaken(backend, name, hold, "a killed or stopped holder")
                    && hold.validUntilNanos() - sent < ttl.toNanos() / 8;
        }
        if (!endedInTime || !sawTheEnd) {
            throw new TooLateException("the lock of a process was not observed at the end of its first validity");
        }
        waiter.send(Command.ACQUIRE, name, TestTime.LONG_TTL.toMillis());
        return hold;
    }

    /** Asks for the lock of a lease. Fails if the lock is granted while the lease is valid. */
    private boolean isTaken(LockBackend backend, String name, Hold hold, String holder) {
        boolean taken =
                backend.tryAcquire(environment().request(name, TestTime.LONG_TTL)) instanceof Acquisition.Contended;
        assertTrue(
                taken || time().nanos() >= hold.validUntilNanos(),
                "the lock of " + holder + " was free before its TTL ended");
        return taken;
    }

    @Test
    @DisplayName(
            "PRO-2 MUST tell a process that was stopped for longer than its TTL, as soon as it continues, that its lease is lost, and MUST NOT let its late requests affect the successor")
    void pro2_aStoppedHolderLosesItsLease() {
        List<WorkerProcess> workers = environment().workerProcesses(2);
        WorkerProcess stopped = workers.get(0);
        WorkerProcess waiter = workers.get(1);
        LockBackend backend = environment().backend();
        String name = environment().newLockName();

        assertKeptAfter(stopped::stop, stopped, waiter, name);
        waiter.report(TAKE_OVER.plus(time().lag()));
        stopped.send(Command.REPORT); // the process answers as soon as it continues
        stopped.resume();

        assertEquals(Duration.ZERO, stopped.report(ANSWER_TIMEOUT).remaining(), "the remaining validity of the lease");
        time().eventually(
                        "the loss action has run",
                        ANSWER_TIMEOUT,
                        () -> stopped.currentReport(ANSWER_TIMEOUT).loss().isPresent());
        stopped.send(Command.RELEASE);
        assertEquals(ReleaseOutcome.NOT_HELD.name(), stopped.answer(ANSWER_TIMEOUT));
        assertFalse(environment().isFree(backend, name), "the late release freed the lock of the successor");
        assertNoFindings(List.of(
                stopped.currentReport(ANSWER_TIMEOUT).hold(),
                waiter.currentReport(ANSWER_TIMEOUT).hold()));
    }

    @Test
    @Tag("twenty-jvms")
    @SaturatesStore
    @DisplayName(
            "PRO-3 MUST serve twenty processes that compete for one lock one at a time, with increasing fencing tokens")
    void pro3_twentyProcessesShareOneLock(@TempDir Path directory) throws Exception {
        int grants = 10;
        Path counter = Files.write(directory.resolve("counter"), WorkerMain.number(0));
        List<WorkerProcess> workers = environment().workerProcesses(20);
        String name = environment().newLockName();

        workers.forEach(worker -> worker.send(Command.INCREMENT, name, TestTime.LONG_TTL.toMillis(), grants, counter));
        List<Hold> history = new ArrayList<>();
        for (WorkerProcess worker : workers) {
            for (int i = 0; i < grants; i++) {
                history.add(worker.report(LONG_WAIT).hold());
            }
        }

        assertNoFindings(history);
        assertArrayEquals(
                WorkerMain.number((long) workers.size() * grants),
                Files.readAllBytes(counter),
                "the number in the file");
    }

    @Test
    @DisplayName(
            "PRO-4 MUST distinguish processes with the same configuration: if two of them ask at the same moment, at most one gets the lock, in each of many races")
    void pro4_processesWithTheSameConfigurationExcludeEachOther() {
        List<WorkerProcess> workers = environment().workerProcesses(2);
        LockBackend backend = environment().backend();
        for (FreeLock state : FreeLock.values()) {
            List<String> names =
                    Stream.generate(environment()::newLockName).limit(40).toList();
            prepare(backend, names, state);
            race(workers, names, state);
        }
    }

    private static void race(List<WorkerProcess> workers, List<String> names, FreeLock state) {
        Duration ahead = Duration.ofMillis(5);
        int rounds = names.size();
        int won = 0;
        for (String name : names) {
            long start = System.nanoTime() + ahead.toNanos();
            workers.forEach(worker -> worker.send(Command.TRY, name, TestTime.LONG_TTL.toMillis(), start));
            List<WorkerProcess> winners = workers.stream()
                    .filter(worker -> worker.tryResult(ANSWER_TIMEOUT).isPresent())
                    .toList();

            assertTrue(winners.size() <= 1, "both processes got " + state);
            for (WorkerProcess winner : winners) {
                won++;
                winner.send(Command.RELEASE);
                winner.answer(ANSWER_TIMEOUT);
            }
        }
        // on a quorum the votes may be split, and then no process gets the lock
        assertTrue(won > rounds / 4, "the lock was granted in only " + won + " of " + rounds + " races");
    }

    @Test
    @DisplayName(
            "PRO-5 MUST NOT keep a JVM running whose main method returned without closing the manager, and MUST NOT free its lock before the TTL ends or keep it longer")
    void pro5_anOpenManagerDoesNotKeepItsJvmRunning() {
        List<WorkerProcess> workers = environment().workerProcesses(3);
        WorkerProcess shortLease = workers.get(0);
        WorkerProcess longLease = workers.get(1);
        WorkerProcess waiter = workers.get(2);
        String name = environment().newLockName();
        String longName = environment().newLockName();

        shortLease.send(Command.ACQUIRE, name, TTL.toMillis());
        longLease.send(Command.ACQUIRE, longName, TestTime.LONG_TTL.toMillis());
        Hold ended = shortLease.report(ANSWER_TIMEOUT).hold();
        longLease.report(ANSWER_TIMEOUT);
        shortLease.send(Command.RETURN);
        longLease.send(Command.RETURN);
        assertEquals(0, shortLease.exitCode(TestTime.TIMEOUT));
        assertEquals(0, longLease.exitCode(TestTime.TIMEOUT));
        assertFalse(environment().isFree(environment().backend(), longName), "the lock was freed when the JVM ended");
        waiter.send(Command.ACQUIRE, name, TestTime.LONG_TTL.toMillis());
        Hold nextHolder = waiter.report(TAKE_OVER.plus(time().lag())).hold();

        assertNoFindings(List.of(ended, nextHolder));
    }

    @Test
    @Order(1)
    @DisplayName(
            "PRO-6 MUST NOT let the time zone, locale or default charset of a process change the name, the TTL or the order of the fencing tokens of a lock")
    void pro6_regionalSettingsChangeNothing() {
        List<WorkerProcess> workers = environment().workerProcesses(2);
        LockBackend backend = environment().backend();

        for (int first = 0; first < 2; first++) {
            for (FreeLock state : FreeLock.values()) {
                // Turkish converts the case of I and i differently, and the default charsets encode the other letters
                // differently
                String name = environment().newLockName() + "/Ii\u00e9\uD55C";
                prepare(backend, List.of(name), state);
                assertSameLock(workers.get(first), workers.get(1 - first), backend, name);
            }
        }
    }

    private void assertSameLock(WorkerProcess holder, WorkerProcess other, LockBackend backend, String name) {
        assertGrantedTo(holder, name);
        assertTrue(tryAcquire(other, name).isEmpty(), other + " got the lock of " + holder + SETTINGS);
        assertInstanceOf(
                        Acquisition.Contended.class,
                        backend.tryAcquire(environment().request(name, TestTime.LONG_TTL)),
                        "this JVM got the lock of " + holder + SETTINGS)
                .freeIn()
                .ifPresent(left -> assertTrue(
                        left.compareTo(TestTime.LONG_TTL.plus(time().lag())) <= 0,
                        "the lock of " + holder + " has a remaining TTL of " + left + SETTINGS));
        holder.send(Command.RELEASE);
        assertEquals(ReleaseOutcome.RELEASED.name(), holder.answer(ANSWER_TIMEOUT));

        assertNoFindings(List.of(holder.currentReport(ANSWER_TIMEOUT).hold(), assertGrantedTo(other, name)));
    }

    @Test
    @DisplayName(
            "PRO-7 MUST NOT let the wall clock of a process decide when a lock expires or change the order of its fencing tokens, whether this clock is ahead or behind")
    void pro7_theWallClockOfAProcessChangesNothing(@TempDir Path directory) throws Exception {
        // small, because certificates and signed requests need a clock that is roughly right
        Duration offset =
                time().scaled(Duration.ofSeconds(10)).plus(time().lag().multipliedBy(3));
        List<WorkerProcess> workers =
                environment().shiftedWorkerProcesses(List.of(offset, offset.negated()), directory);
        List<ShiftedWorker> shifted = List.of(
                new ShiftedWorker(
                        workers.get(0),
                        TestTime.millis(offset) + " ahead",
                        environment().newLockName()),
                new ShiftedWorker(
                        workers.get(1),
                        TestTime.millis(offset) + " behind",
                        environment().newLockName()));
        LockBackend backend = environment().backend();
        Duration ttl = time().renewedTtl();
        Duration lessThanOffset = offset.dividedBy(2);

        shifted.forEach(worker -> assertKeptOut(worker, backend, lessThanOffset));
        assertGrantedInOrder(shifted, backend);
        assertGrantedInOrder(List.of(shifted.get(1), shifted.get(0)), backend);

        shifted.forEach(worker -> worker.process().send(Command.ACQUIRE, worker.lock(), ttl.toMillis()));
        shifted.forEach(worker -> assertHolds(worker, worker.process().report(ANSWER_TIMEOUT), backend));
        time().outlast(ttl); // from then on only renewals keep the locks
        shifted.forEach(worker -> assertHolds(worker, worker.process().currentReport(ANSWER_TIMEOUT), backend));

        workers.forEach(WorkerProcess::kill);
        for (ShiftedWorker worker : shifted) {
            time().untilExpiry(
                            "the lock of " + worker + " expires after its TTL of " + TestTime.millis(ttl),
                            ttl.plus(lessThanOffset),
                            () -> environment().isFree(backend, worker.lock()));
        }
    }

    /** A process with a shifted wall clock, and the lock that it holds and renews. */
    private record ShiftedWorker(WorkerProcess process, String shift, String lock) {
        @Override
        public String toString() {
            return "a process whose wall clock is " + shift;
        }
    }

    private void assertKeptOut(ShiftedWorker worker, LockBackend backend, Duration ttl) {
        String name = environment().newLockName();
        long start = time().nanos();
        acquire(backend, name, ttl);
        assertTrue(
                time().observe(start, ttl, () -> tryAcquire(worker.process(), name))
                        .isEmpty(),
                worker + " got a lock that another owner holds: the expiry must use the clock of the store;"
                        + " if the store works on only one host, override isSingleHost() or pass --single-host");
    }

    private void assertHolds(ShiftedWorker worker, LeaseReport lease, LockBackend backend) {
        assertNotEquals(
                Optional.of(LossCause.REVOKED), lease.loss(), "a renewal by " + worker + " did not find its lock");
        if (!isTaken(backend, worker.lock(), lease.hold(), worker.toString())
                || lease.remaining().isZero()) {
            throw new TooLateException("the lease of a process ended before it was renewed or observed");
        }
    }

    /** Lets one process after the other acquire and release a lock that has expired before. */
    private void assertGrantedInOrder(List<ShiftedWorker> workers, LockBackend backend) {
        String name = environment().newLockName();
        prepare(backend, List.of(name), FreeLock.EXPIRED);
        List<Hold> history = new ArrayList<>();
        for (ShiftedWorker worker : workers) {
            WorkerProcess process = worker.process();
            assertTrue(tryAcquire(process, name).isPresent(), worker + " did not get an expired or released lock");
            process.send(Command.RELEASE);
            assertEquals(ReleaseOutcome.RELEASED.name(), process.answer(ANSWER_TIMEOUT), "the release by " + worker);
            history.add(process.currentReport(ANSWER_TIMEOUT).hold());
        }
        assertNoFindings(history);
    }

    @Test
    @DisplayName(
            "PRO-8 MUST NOT let a thread that renews, times, undoes or reports a loss wait for something that a virtual thread owns or stands in line for: while no virtual thread can run, leases stay held, losses are reported, and platform threads acquire and release locks")
    void pro8_aBusyCarrierStopsNoRenewal() {
        WorkerProcess worker = environment().workerProcessWithOneCarrier();
        LockBackend backend = environment().backend();
        Duration ttl = time().scaled(Duration.ofSeconds(2));

        worker.send(Command.OCCUPY, environment().newLockName(), ttl.toMillis());
        List<String> held =
                List.of(worker.answer(ANSWER_TIMEOUT.multipliedBy(2)).split(" "));
        Watch watch = watch(backend, held, ttl.plus(ttl.dividedBy(4)));
        worker.send(Command.VACATE);
        CarrierReport report = CarrierReport.parse(worker.answer(ANSWER_TIMEOUT));

        List<String> problems = new ArrayList<>();
        if (watch.free() > 0) {
            problems.add("another process got " + watch.free() + " of " + held.size() + " held locks");
        }
        if (!report.problems().isEmpty()) {
            problems.add(report.problems());
        }
        // The computation itself makes the machine busy, so only a delay that matters for this TTL excuses a problem.
        Duration delay = report.stalled().plus(watch.slowestRequests());
        if (!problems.isEmpty() && delay.compareTo(ttl.dividedBy(6)) >= 0) {
            throw new TooLateException("the process or the store stood still for " + TestTime.millis(delay) + ", and "
                    + problems.getFirst());
        }
        assertTrue(
                problems.isEmpty(),
                () -> "while a virtual thread kept the only carrier of a process for longer than the TTL of "
                        + TestTime.millis(ttl) + ", " + String.join("; ", problems)
                        + ". Requests and timers must not run on virtual threads, or share a lock or a pool with them");
    }

    /**
     * What this JVM saw of the locks of another process.
     *
     * @param free the number of these locks that it got at the end
     * @param slowestRequests the longest time that the store needed to grant and release a new lock
     */
    private record Watch(long free, Duration slowestRequests) {}

    /** Measures the speed of the store for a while, and then asks for the locks. A lock that has expired meanwhile is still free then. */
    private Watch watch(LockBackend backend, List<String> names, Duration length) {
        long start = time().nanos();
        long slowestNanos = 0;
        while (time().since(start).compareTo(length) < 0) {
            long sent = time().nanos();
            assertTrue(environment().isFree(backend, environment().newLockName()), "a new lock was not granted");
            slowestNanos = Math.max(slowestNanos, time().nanos() - sent);
            time().elapse(Duration.ofMillis(50));
        }
        long free = names.stream()
                .filter(name -> environment().isFree(backend, name))
                .count();
        return new Watch(free, Duration.ofNanos(slowestNanos));
    }

    private static Hold assertGrantedTo(WorkerProcess worker, String name) {
        return tryAcquire(worker, name)
                .orElseThrow(() -> new AssertionFailedError(worker + " did not get a free lock"))
                .hold();
    }

    private static Optional<LeaseReport> tryAcquire(WorkerProcess worker, String name) {
        worker.send(Command.TRY, name, TestTime.LONG_TTL.toMillis(), System.nanoTime());
        return worker.tryResult(ANSWER_TIMEOUT);
    }
}

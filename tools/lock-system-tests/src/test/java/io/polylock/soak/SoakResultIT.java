// SPDX-License-Identifier: Apache-2.0
package io.polylock.soak;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.polylock.LockManager;
import io.polylock.LockMode;
import io.polylock.ManagerOptions;
import io.polylock.cli.OwnerIgnoringBackend;
import io.polylock.memory.MemoryLockBackend;
import io.polylock.memory.MemoryStore;
import io.polylock.memory.VirtualClock;
import io.polylock.operations.Defect;
import io.polylock.operations.DefectiveBackend;
import io.polylock.spi.BackendUrl;
import io.polylock.spi.LockBackend;
import io.polylock.spi.LockName;
import io.polylock.spi.LockRequest;
import io.polylock.spi.OwnerToken;
import io.polylock.tck.history.Hold;
import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.OptionalLong;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;

@Tag("gate")
class SoakResultIT {

    private static final List<String> LOCKS = List.of("one", "other");
    private static final Duration LENGTH = Duration.ofSeconds(2);
    private static final Duration LIMIT = Duration.ofSeconds(30);
    private static final int CLIENTS = 4;

    @Test
    void foreignReleasesDoNotAffectALockThatComparesOwners() throws Exception {
        assertThat(runWithForeignReleases(LockBackend.open(BackendUrl.parse("memory:soak")))
                        .findings())
                .isEmpty();
    }

    @Test
    void aLockThatIgnoresOwnersIsDetected() throws Exception {
        SoakResult soakResult =
                runWithForeignReleases(OwnerIgnoringBackend.of(LockBackend.open(BackendUrl.parse("memory:soak")))
                        .orElseThrow());

        assertThat(soakResult.findings())
                .anyMatch(finding -> finding.startsWith("two held the lock at the same time"))
                .anyMatch(finding -> finding.startsWith("a valid lease has an outdated token"));
        assertThat(soakResult.summary()).doesNotContain("overlaps 0");
    }

    @Test
    void readersAndWritersOfACorrectLockPass() throws Exception {
        SoakResult soakResult = runWithReaders(
                LockBackend.open(BackendUrl.parse("memory:readers")), reports -> reports.requireGrants(LIMIT));

        assertThat(soakResult.findings()).isEmpty();
        assertThat(soakResult.summary()).doesNotContain("reads 0");
    }

    @ParameterizedTest
    @CsvSource({
        "UNSEEN_READERS, two held the lock at the same time",
        "OLD_READ_TOKENS, a later grant has a smaller token",
        "NO_HOLD_BACK, was not granted to WRITE",
        "NO_READS, was not granted to READ"
    })
    void faultyReadLeasesAreDetected(Defect defect, String expected) throws Exception {
        SoakResult soakResult = runWithReaders(withDefect(defect), reports -> {
            long start = System.nanoTime();
            do {
                reports.requireGrants(LENGTH);
            } while (System.nanoTime() - start < LIMIT.toNanos()
                    && new SoakResult(reports, List.of(), 0, 1)
                            .findings().stream().noneMatch(finding -> finding.contains(expected)));
        });

        assertThat(soakResult.findings()).anyMatch(finding -> finding.contains(expected));
    }

    @Test
    void aLongReaderIsComparedWithAWriterAfterManyOtherReaders() {
        SoakRecord reports = SoakRecord.withReaders(1);
        reports.recordHold(0, LockMode.READ, hold(0, 2_000, 7));
        for (int from = 1; from < 1_000; from++) {
            reports.recordHold(0, LockMode.READ, hold(from, from + 1, 7));
        }
        assertThat(new SoakResult(reports, List.of(), 0, 1).findings()).isEmpty();

        reports.recordHold(0, LockMode.WRITE, hold(1_500, 1_501, 8));

        assertThat(new SoakResult(reports, List.of(), 0, 1).findings())
                .singleElement()
                .asString()
                .startsWith("two held the lock at the same time");
    }

    @ParameterizedTest
    @EnumSource(LockMode.class)
    void grantsInOneModeDoNotHideATimeWithoutGrantsInTheOther(LockMode granted) {
        long nanos = SoakResult.PROGRESS.toNanos() + 1;
        SoakRecord reports = SoakRecord.withReaders(1);
        reports.recordHold(0, granted, hold(nanos / 2, nanos, 7));

        assertThat(new SoakResult(reports, List.of(), 0, nanos).findings()).hasSize(1);
    }

    private static Hold hold(long from, long until, long token) {
        return new Hold(0, from, from, List.of(token), until, OptionalLong.empty());
    }

    @Test
    void aLockWithoutGrantsIsDetectedUnlessAFaultExplainsIt() {
        long nanos = SoakResult.PROGRESS.toNanos() + 1;
        PastFault fault =
                new PastFault(Fault.plan(0, Fault.OF_SERVERS, 1, 1).findFirst().orElseThrow(), 5, 10);

        assertThat(new SoakResult(new SoakRecord(1), List.of(), 0, nanos).findings())
                .hasSize(1);
        assertThat(new SoakResult(new SoakRecord(1), List.of(fault), 0, nanos).findings())
                .isEmpty();
    }

    @ParameterizedTest
    @CsvSource({"90, 1", "150, 0", "210, 1"})
    void anEarlyLossIsDetectedUnlessANodeLostItsDataDuringTheLease(long dataLossNanos, int findings) {
        ByteArrayOutputStream line = new ByteArrayOutputStream();
        new RecorderConnection(new PrintStream(line, false, UTF_8))
                .recordEarlyLoss(new Recorder.EarlyLoss(new Period(100, 200), "a valid lease was lost"));
        SoakRecord reports = new SoakRecord(1);
        assertThat(RecorderConnection.forward(line.toString(UTF_8).strip(), reports))
                .isEmpty();
        assertThat(new SoakResult(reports, List.of(), 0, 1).findings()).containsExactly("a valid lease was lost");

        reports.recordDataLoss(new Period(dataLossNanos, dataLossNanos + 1));

        assertThat(new SoakResult(reports, List.of(), 0, 1).findings()).hasSize(findings);
    }

    @ParameterizedTest
    @CsvSource({"PT1S, 1", "PT3S, 0"})
    void aSuspensionExplainsOnlyADelayOfItsOwnLength(Duration length, int findings) {
        SoakRecord reports = new SoakRecord(1);
        reports.recordAttempt(new Recorder.Attempt(
                0, Recorder.Outcome.CONTENDED, 0, Duration.ofSeconds(5).toNanos(), 0));
        PastFault suspension =
                new PastFault(new Fault(Duration.ZERO, Fault.Kind.SUSPENSION, 0, 0, length), 0, length.toNanos());

        assertThat(new SoakResult(reports, List.of(suspension), 0, 1).findings())
                .hasSize(findings);
    }

    @Test
    void anUpdateUnderARepeatedTokenIsLost() {
        SoakRecord reports = new SoakRecord(1);
        long read = reports.read(0, 1, 7).orElseThrow();
        assertThat(reports.read(0, 2, 7)).hasValue(read);
        assertThat(reports.write(0, 1, 7, read + 1)).isTrue();
        assertThat(reports.write(0, 2, 7, read + 1)).isTrue();

        assertThat(new SoakResult(reports, List.of(), 0, 1).findings()).containsExactly("lost updates: 1");
    }

    /** The clock of the store stands still, so that no stall of the machine ends a group. */
    private static LockBackend withDefect(Defect defect) {
        return new DefectiveBackend(MemoryLockBackend.of(MemoryStore.on(new VirtualClock())), () -> defect);
    }

    /** What a test does while the clients run. */
    private interface Meanwhile {
        void run(SoakRecord reports) throws InterruptedException;
    }

    private static SoakResult runWithReaders(LockBackend backend, Meanwhile meanwhile) throws InterruptedException {
        return run(backend, Role.onTheLast(List.of("shared")), SoakRecord.withReaders(1), meanwhile);
    }

    /** Runs some clients, and releases their locks with the owner tokens of others. */
    private static SoakResult runWithForeignReleases(LockBackend backend) throws InterruptedException {
        return run(
                backend, Collections.nCopies(CLIENTS, Role.exclusive(LOCKS)), new SoakRecord(LOCKS.size()), reports -> {
                    long from = System.nanoTime();
                    while (System.nanoTime() - from < LENGTH.toNanos()) {
                        LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(5));
                        LOCKS.forEach(lock -> backend.release(foreignRequest(lock)));
                    }
                });
    }

    private static SoakResult run(LockBackend backend, List<Role> roles, SoakRecord reports, Meanwhile meanwhile)
            throws InterruptedException {
        CountDownLatch end = new CountDownLatch(1);
        List<Thread> clients = new ArrayList<>();
        long from = System.nanoTime();
        try (LockManager manager = LockManager.of(backend, ManagerOptions.DEFAULTS)) {
            for (int number = 0; number < roles.size(); number++) {
                clients.add(new Thread(new SoakClient(number, manager, roles.get(number), 0, end, reports)));
            }
            clients.forEach(Thread::start);
            try {
                meanwhile.run(reports);
            } finally {
                end.countDown();
                for (Thread client : clients) {
                    client.join(LENGTH.multipliedBy(10).toMillis());
                }
            }
        }
        return new SoakResult(reports, List.of(), from, System.nanoTime());
    }

    private static LockRequest foreignRequest(String lock) {
        return new LockRequest(
                new LockName(lock), OwnerToken.random(), "", Duration.ofSeconds(1), Duration.ofSeconds(1));
    }
}

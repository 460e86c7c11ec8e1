// SPDX-License-Identifier: Apache-2.0
package io.polylock.soak;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.polylock.LockManager;
import io.polylock.ManagerOptions;
import io.polylock.cli.OwnerIgnoringBackend;
import io.polylock.spi.BackendUrl;
import io.polylock.spi.LockBackend;
import io.polylock.spi.LockName;
import io.polylock.spi.LockRequest;
import io.polylock.spi.OwnerToken;
import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class SoakResultIT {

    private static final List<String> LOCKS = List.of("one", "other");
    private static final Duration LENGTH = Duration.ofSeconds(2);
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

    /** Runs some clients, and releases their locks with the owner tokens of others. */
    private static SoakResult runWithForeignReleases(LockBackend backend) throws InterruptedException {
        SoakRecord reports = new SoakRecord(LOCKS.size());
        CountDownLatch end = new CountDownLatch(1);
        List<Thread> clients = new ArrayList<>();
        long from = System.nanoTime();
        try (LockManager manager = LockManager.of(backend, ManagerOptions.DEFAULTS)) {
            for (int number = 0; number < CLIENTS; number++) {
                clients.add(new Thread(new SoakClient(number, manager, LOCKS, 0, end, reports)));
            }
            clients.forEach(Thread::start);
            try {
                while (System.nanoTime() - from < LENGTH.toNanos() && !end.await(5, TimeUnit.MILLISECONDS)) {
                    LOCKS.forEach(lock -> backend.release(foreignRequest(lock)));
                }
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

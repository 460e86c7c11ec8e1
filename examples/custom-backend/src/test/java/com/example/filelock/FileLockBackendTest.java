// SPDX-License-Identifier: Apache-2.0
package com.example.filelock;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.polylock.LockBackendException;
import io.polylock.LockBackendException.Outcome;
import io.polylock.LockManager;
import io.polylock.spi.Acquisition;
import io.polylock.spi.LockBackend;
import io.polylock.spi.LockName;
import io.polylock.spi.LockRequest;
import io.polylock.spi.OwnerToken;
import io.polylock.spi.Ownership;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** What the kit cannot know: what lies in the directory, and what its errors mean. */
@Timeout(60)
class FileLockBackendTest {

    private static final Duration TTL = Duration.ofMinutes(1);

    @TempDir
    private Path directory;

    private Instant now = Instant.now();

    @Test
    void opensAUrlInBothSpellings() throws InterruptedException {
        for (String slashes : new String[] {"file:", "file://"}) {
            try (LockManager locks = LockManager.open(slashes + directory)) {
                locks.lock("orders/42").tryAcquire().orElseThrow().close();
            }
        }
        for (String wrong : new String[] {"file:locks", "file://var/locks", "file:/locks?depth=2"}) {
            assertThrows(IllegalArgumentException.class, () -> LockManager.open(wrong), wrong);
        }
    }

    @Test
    void refusesADirectoryThatIsNotThereAndMakesNone() {
        Path missing = directory.resolve("missing");
        assertEquals(
                Outcome.REFUSED, failure(FileLockBackend.of(missing), request()).outcome());
        assertFalse(Files.exists(missing));
    }

    @Test
    void refusesARecordThatItCannotRead() throws IOException {
        LockBackend backend = FileLockBackend.of(directory);
        granted(backend);
        Files.writeString(record(), "half a rec");

        assertEquals(Outcome.REFUSED, failure(backend, request()).outcome());
    }

    @Test
    void aCrashBeforeTheRenameLeavesTheOldRecord() throws IOException {
        LockBackend backend = FileLockBackend.of(directory);
        LockRequest holder = granted(backend);
        Path draft = Path.of(record().toString().replace(".lock", ".draft"));
        Files.writeString(draft, "half a rec");

        assertInstanceOf(Acquisition.Contended.class, backend.tryAcquire(request()));
        assertEquals(Ownership.HELD, backend.release(holder));
        assertFalse(Files.exists(draft));
    }

    /** At every moment the file contains the whole old or the whole new record, so a crash leaves one of them. */
    @Test
    void theRecordIsWholeAtAnyMoment() throws Exception {
        LockBackend backend = FileLockBackend.of(directory);
        LockRequest holder = granted(backend);
        Thread writer = new Thread(() -> {
            for (int i = 0; i < 100; i++) {
                backend.renew(holder);
            }
        });
        writer.start();
        while (writer.isAlive()) {
            assertTrue(LockRecord.parse(Files.readAllLines(record())).isPresent());
        }
    }

    @Test
    void changesNothingWhenTheGuardIsNotFreeInTime() throws Exception {
        LockBackend backend = FileLockBackend.of(directory);
        Path guard = RecordFile.of(directory.toRealPath(), request().name()).guard();
        try (Guard busy = Guard.take(guard, TTL)) {
            assertTrue(busy.hasTime());
            Outcome[] outcome = new Outcome[1];
            Thread other =
                    new Thread(() -> outcome[0] = failure(backend, request().withAnswerWithin(Duration.ofMillis(50)))
                            .outcome());
            other.start();
            other.join();
            assertEquals(Outcome.NOT_APPLIED, outcome[0]);
        }
        granted(backend);
    }

    /** Calls that wait for a lock ask often. If they needed the guard, the holder would wait behind them to release. */
    @Test
    void needsNoGuardToAnswerThatALockIsTaken() throws Exception {
        LockBackend backend = FileLockBackend.of(directory);
        LockRequest holder = granted(backend);
        Path guard = RecordFile.of(directory.toRealPath(), holder.name()).guard();
        try (Guard busy = Guard.take(guard, TTL)) {
            assertTrue(busy.hasTime());
            List<Object> answers = new ArrayList<>();
            Thread other = new Thread(() -> {
                answers.add(backend.tryAcquire(request()).getClass());
                answers.add(backend.renew(request()));
                answers.add(backend.release(request()));
            });
            other.start();
            other.join();
            assertEquals(List.of(Acquisition.Contended.class, Ownership.OTHER_OWNER, Ownership.OTHER_OWNER), answers);
        }
    }

    @Test
    void sweepsWhatIsAnHourOldAndKeepsTheRest() throws IOException {
        LockBackend backend = FileLockBackend.of(directory, () -> now);
        granted(backend);
        Path kept = record();
        Path draft = directory.resolve(kept.getFileName().toString().charAt(0) + "0.draft");
        Files.writeString(draft, "");

        sweep(now.plus(TTL).plus(Duration.ofMinutes(59)));
        assertTrue(Files.exists(kept));
        assertFalse(Files.exists(draft));
        sweep(now.plus(TTL).plus(Duration.ofMinutes(61)));
        assertFalse(Files.exists(kept));
    }

    @Test
    void tokensGrowWhenTheClockGoesBack() {
        LockBackend backend = FileLockBackend.of(directory, () -> now);
        LockRequest first = request();
        long token = token(backend.tryAcquire(first));
        backend.release(first);
        now = now.minusSeconds(600);

        assertEquals(token + 1, token(backend.tryAcquire(request())));
    }

    private void sweep(Instant when) throws IOException {
        RecordFile file = RecordFile.of(directory.toRealPath(), request().name());
        try (Guard guard = Guard.take(file.guard(), TTL)) {
            file.sweep(guard, when.getEpochSecond() * 1_000_000);
        }
    }

    private Path record() throws IOException {
        try (var files = Files.newDirectoryStream(directory, "*.lock")) {
            return files.iterator().next();
        }
    }

    private static long token(Acquisition acquisition) {
        return assertInstanceOf(Acquisition.Granted.class, acquisition)
                .fencingToken()
                .orElseThrow();
    }

    private static LockRequest granted(LockBackend backend) {
        LockRequest request = request();
        assertInstanceOf(Acquisition.Granted.class, backend.tryAcquire(request));
        return request;
    }

    private static LockBackendException failure(LockBackend backend, LockRequest request) {
        return assertThrows(LockBackendException.class, () -> backend.tryAcquire(request));
    }

    private static LockRequest request() {
        return new LockRequest(new LockName("orders/42"), OwnerToken.random(), "test", TTL, Duration.ofSeconds(20));
    }
}

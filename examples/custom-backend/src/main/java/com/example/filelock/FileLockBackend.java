// SPDX-License-Identifier: Apache-2.0
package com.example.filelock;

import io.polylock.LockBackendException;
import io.polylock.LockBackendException.Outcome;
import io.polylock.spi.Acquisition;
import io.polylock.spi.BackendFeature;
import io.polylock.spi.Fencing;
import io.polylock.spi.LockBackend;
import io.polylock.spi.LockRequest;
import io.polylock.spi.Ownership;
import java.io.IOException;
import java.nio.file.AccessDeniedException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.time.InstantSource;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalLong;

/**
 * Locks between the processes of one host, as files in a directory that exists. Each change is one compare-and-set: it
 * holds a {@link Guard}, reads the record of the lock, and puts a new one in its place by a rename. A crash
 * therefore leaves the old or the new one, and an operation that changes nothing needs no guard. TTLs are judged by the host's
 * wall clock. The directory must be on a local file system of a POSIX system: Windows does not replace a file that is being
 * read, on a network file system neither guard nor rename can be trusted, and no timeout applies to a disk that hangs.
 * Thread-safe.
 *
 * <p>If the wall clock is set forward, leases end early. All processes must be able to write to the directory and to
 * each other's files.
 *
 * <p>About one change in a hundred also deletes records without a lease, if both their expiry and their fencing token,
 * read as a time, are more than an hour in the past. From then on the clock alone keeps their tokens increasing. The
 * sixteen {@code .guard} files stay. Never delete a file by hand while the directory is in use.
 */
public final class FileLockBackend implements LockBackend {

    private static final List<BackendFeature> FEATURES = List.of(new Fencing() {});

    private final Path directory;
    private final InstantSource clock;
    private volatile boolean closed;

    private FileLockBackend(Path directory, InstantSource clock) {
        this.directory = directory;
        this.clock = clock;
    }

    /**
     * A backend on a directory. Does no I/O.
     *
     * @param directory contains the records, and must exist: if the backend created it, a missing mount would look like free locks
     */
    public static FileLockBackend of(Path directory) {
        return of(directory, InstantSource.system());
    }

    static FileLockBackend of(Path directory, InstantSource clock) {
        return new FileLockBackend(Objects.requireNonNull(directory, "directory"), clock);
    }

    @Override
    public Acquisition tryAcquire(LockRequest request) {
        return answer(request, (stored, now) -> {
            Ownership found = stored.ownership(request.owner(), now);
            if (found == Ownership.OTHER_OWNER) {
                return new Step<>(new Acquisition.Contended(Optional.of(stored.left(now))), stored, stored);
            }
            LockRecord next = found == Ownership.HELD ? stored.renewed(request, now) : stored.granted(request, now);
            if (next.token() >= Fencing.TOKEN_LIMIT) {
                throw new LockBackendException(Outcome.REFUSED, "the tokens of this lock are used up");
            }
            return new Step<>(new Acquisition.Granted(OptionalLong.of(next.token())), stored, next);
        });
    }

    @Override
    public Ownership renew(LockRequest request) {
        return answer(request, (stored, now) -> {
            Ownership found = stored.ownership(request.owner(), now);
            return new Step<>(found, stored, found == Ownership.HELD ? stored.renewed(request, now) : stored);
        });
    }

    @Override
    public Ownership release(LockRequest request) {
        return answer(request, (stored, now) -> {
            Ownership found = stored.ownership(request.owner(), now);
            return new Step<>(found, stored, found == Ownership.HELD ? stored.released() : stored);
        });
    }

    @Override
    public <F extends BackendFeature> Optional<F> feature(Class<F> type) {
        return BackendFeature.find(FEATURES, type);
    }

    @Override
    public void close() {
        closed = true;
    }

    @Override
    public String toString() {
        return "file:" + directory;
    }

    /** What an operation answers, and the record before and after it. */
    private record Step<T>(T answer, LockRecord before, LockRecord after) {
        boolean changesTheRecord() {
            return !before.equals(after);
        }
    }

    private interface Operation<T> {
        Step<T> on(LockRecord stored, long nowMicros);
    }

    private <T> T answer(LockRequest request, Operation<T> operation) {
        if (closed) {
            throw new IllegalStateException("the backend of " + directory + " is closed");
        }
        Outcome ifItFails = Outcome.NOT_APPLIED; // until the rename is tried
        try {
            RecordFile file = RecordFile.of(directory.toRealPath(), request.name());
            Step<T> step = next(file, operation);
            if (!step.changesTheRecord()) {
                return step.answer(); // without the guard, or calls that wait for the lock would delay its holder
            }
            try (Guard guard = Guard.take(file.guard(), request.answerWithin())) {
                step = next(file, operation);
                if (step.changesTheRecord()) {
                    file.prepare(step.after());
                    guard.requireTime();
                    ifItFails = Outcome.UNKNOWN;
                    file.commit();
                    file.sweepNowAndThen(guard, nowMicros());
                }
                return step.answer();
            }
        } catch (IOException e) {
            boolean refused = ifItFails == Outcome.NOT_APPLIED && cannotBeUsed(e);
            throw new LockBackendException(refused ? Outcome.REFUSED : ifItFails, this + ": " + e, e);
        }
    }

    private <T> Step<T> next(RecordFile file, Operation<T> operation) throws IOException {
        long now = nowMicros(); // before the read, so that a lease that is extended meanwhile does not look expired
        return operation.on(file.read(), now);
    }

    private long nowMicros() {
        return ChronoUnit.MICROS.between(Instant.EPOCH, clock.instant());
    }

    /** Whether asking again is of no use. */
    private boolean cannotBeUsed(IOException e) {
        return e instanceof AccessDeniedException || !Files.isDirectory(directory) || !Files.isWritable(directory);
    }
}

// SPDX-License-Identifier: Apache-2.0
package io.polylock.tck;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.polylock.LockBackendException;
import io.polylock.LockBackendException.Outcome;
import io.polylock.spi.Acquisition;
import io.polylock.spi.BackendFeature;
import io.polylock.spi.Fencing;
import io.polylock.spi.LockBackend;
import io.polylock.spi.LockRequest;
import io.polylock.spi.Ownership;
import java.io.IOException;
import java.net.URLEncoder;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.charset.Charset;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.Locale;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.TimeZone;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;

/**
 * A minimal store that processes share. It keeps each lock in a file, and uses the file locks of the operating system. Its clock is the
 * monotonic clock of the machine, so that it does not depend on the wall clock of a process.
 */
final class DiskLockBackend implements LockBackend {

    /** Excludes the threads of this process, because file locks exclude only other processes. */
    private static final Object PROCESS_LOCK = new Object();

    private static final Fencing FENCING = new Fencing() {};
    private static final Entry NOBODY = new Entry("-", 0, 0, 0);
    private static final int LARGEST = 200;

    /** The content of a file: the owner token and the process of the holder, the expiry and the fencing token. */
    private record Entry(String owner, long pid, long untilMicros, long token) {

        boolean isHeld(long nowMicros) {
            return nowMicros < untilMicros;
        }

        Entry until(long micros) {
            return new Entry(owner, pid, micros, token);
        }
    }

    private interface Step<T> {
        T take(FileChannel file) throws IOException;
    }

    private final Path directory;
    private final DiskDefect defect;
    private final long originMicros;

    /** @param originMicros the time of the store at which the monotonic clock is zero */
    DiskLockBackend(Path directory, DiskDefect defect, long originMicros) {
        this.originMicros = originMicros;
        this.directory = directory;
        this.defect = defect;
        if (defect == DiskDefect.KEEPS_ALIVE) {
            Thread running = new Thread(LockSupport::park, "disk-left-over");
            running.setDaemon(false);
            running.start();
        }
    }

    @Override
    public Acquisition tryAcquire(LockRequest request) {
        if (defect == DiskDefect.CHECK_THEN_ACT
                || (defect == DiskDefect.CHECK_THEN_TAKE_OVER
                        && exclusively(request, file -> read(file).untilMicros > 0))) {
            boolean free = exclusively(request, file -> !read(file).isHeld(nowMicros()));
            LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(5));
            return free
                    ? exclusively(request, file -> grant(file, request, NOBODY))
                    : new Acquisition.Contended(Optional.empty());
        }
        if (defect == DiskDefect.FREES_AT_EXIT) {
            Runtime.getRuntime().addShutdownHook(new Thread(() -> release(request)));
        }
        return exclusively(request, file -> {
            Entry entry = read(file);
            boolean dead = defect == DiskDefect.DIES_WITH_HOLDER
                    && ProcessHandle.of(entry.pid).isEmpty();
            if (entry.isHeld(nowMicros(DiskDefect.CLIENT_COMPARES)) && !entry.owner.equals(owner(request)) && !dead) {
                Duration left = Duration.of(entry.untilMicros - nowMicros(), ChronoUnit.MICROS);
                return new Acquisition.Contended(Optional.of(left));
            }
            return grant(file, request, entry);
        });
    }

    private Acquisition grant(FileChannel file, LockRequest request, Entry before) throws IOException {
        long now = nowMicros();
        boolean again = before.isHeld(now) && before.owner.equals(owner(request));
        long next = switch (defect) {
            case TOKENS_FROM_ONE -> 1;
            case LOCAL_TOKENS -> now + zoneOffsetMicros();
            case CLIENT_TOKENS -> wallMicros();
            default -> Math.max(before.token + 1, now);
        };
        long token = again ? before.token : next;
        long end = end(request, nowMicros(DiskDefect.CLIENT_GRANTS));
        write(file, new Entry(owner(request), ProcessHandle.current().pid(), end, token));
        return new Acquisition.Granted(OptionalLong.of(token));
    }

    @Override
    public Ownership renew(LockRequest request) {
        return exclusively(request, file -> {
            Entry entry = read(file);
            Ownership ownership = ownership(entry, request);
            if (ownership == Ownership.HELD) {
                long end = end(request, nowMicros(DiskDefect.CLIENT_RENEWS));
                write(file, entry.until(Math.max(entry.untilMicros, end)));
            }
            return ownership;
        });
    }

    @Override
    public Ownership release(LockRequest request) {
        return exclusively(request, file -> {
            Entry entry = read(file);
            Ownership ownership = ownership(entry, request);
            if (ownership == Ownership.HELD || defect == DiskDefect.BLIND_RELEASE) {
                write(file, entry.until(0)); // keeps the token, because the next one must be larger
            }
            return ownership;
        });
    }

    private Ownership ownership(Entry entry, LockRequest request) {
        if (!entry.isHeld(nowMicros())) {
            return Ownership.ABSENT;
        }
        return entry.owner.equals(owner(request)) ? Ownership.HELD : Ownership.OTHER_OWNER;
    }

    private String owner(LockRequest request) {
        return defect == DiskDefect.OWNER_BY_CONFIGURATION
                ? request.label()
                : request.owner().value();
    }

    private long end(LockRequest request, long now) {
        long ttl = TimeUnit.NANOSECONDS.toMicros(request.ttl().toNanos());
        return switch (defect) {
            case NO_EXPIRY -> Long.MAX_VALUE;
            case SHORT_TTL -> now + ttl / 2;
            case CLIENT_PROLONGS -> Math.max(now, wallMicros()) + ttl;
            default -> now + ttl;
        };
    }

    static long wallMicros() {
        return ChronoUnit.MICROS.between(Instant.EPOCH, Instant.now());
    }

    static long monotonicMicros() {
        return TimeUnit.NANOSECONDS.toMicros(System.nanoTime());
    }

    /** Returns the wall clock of the process if the store has this defect. */
    private long nowMicros(DiskDefect byWallClock) {
        return defect == byWallClock ? wallMicros() : nowMicros();
    }

    private long nowMicros() {
        long utc = originMicros + monotonicMicros();
        return defect == DiskDefect.LOCAL_TIME ? utc + zoneOffsetMicros() : utc;
    }

    private static long zoneOffsetMicros() {
        return TimeUnit.MILLISECONDS.toMicros(TimeZone.getDefault().getRawOffset());
    }

    private String fileName(String name) {
        return switch (defect) {
            case LOCAL_DIGITS ->
                URLEncoder.encode(String.format(Locale.getDefault(), "%s.%d", name, name.length()), UTF_8);
            case DEFAULT_CHARSET -> URLEncoder.encode(name, Charset.defaultCharset());
            default -> URLEncoder.encode(name, UTF_8);
        };
    }

    private <T> T exclusively(LockRequest request, Step<T> step) {
        Path path = directory.resolve(fileName(request.name().value()));
        synchronized (PROCESS_LOCK) {
            try (FileChannel file = FileChannel.open(
                    path, StandardOpenOption.CREATE, StandardOpenOption.READ, StandardOpenOption.WRITE)) {
                file.lock(); // until the file is closed
                return step.take(file);
            } catch (IOException e) {
                throw new LockBackendException(Outcome.UNKNOWN, "the file cannot be read or written", e);
            }
        }
    }

    private static Entry read(FileChannel file) throws IOException {
        ByteBuffer bytes = ByteBuffer.allocate(LARGEST);
        file.read(bytes, 0);
        String[] parts = UTF_8.decode(bytes.flip()).toString().split(" ", -1);
        return parts.length == 1
                ? NOBODY
                : new Entry(parts[0], Long.parseLong(parts[1]), Long.parseLong(parts[2]), Long.parseLong(parts[3]));
    }

    private static void write(FileChannel file, Entry entry) throws IOException {
        String line = entry.owner + " " + entry.pid + " " + entry.untilMicros + " " + entry.token;
        file.truncate(file.write(UTF_8.encode(line), 0));
    }

    @Override
    public <F extends BackendFeature> Optional<F> feature(Class<F> type) {
        return type == Fencing.class ? Optional.of(type.cast(FENCING)) : Optional.empty();
    }

    @Override
    public void close() {}
}

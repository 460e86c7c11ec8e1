// SPDX-License-Identifier: Apache-2.0
package io.polylock.tck.internal.process;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.polylock.DistributedLock;
import io.polylock.Lease;
import io.polylock.LockBackendException;
import io.polylock.LockManager;
import io.polylock.LossCause;
import io.polylock.ManagerOptions;
import io.polylock.tck.history.Hold;
import io.polylock.tck.internal.time.TestTime;
import java.io.BufferedReader;
import java.io.FileDescriptor;
import java.io.FileOutputStream;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.PrintStream;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Date;
import java.util.GregorianCalendar;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.Collectors;
import java.util.stream.LongStream;

/**
 * The program of a {@link WorkerProcess}, which acquires and releases locks for the rules about processes.
 *
 * <ol>
 *   <li>It reads the URL of the store from the first line of its input, and connects.
 *   <li>It reads one {@link Command} from each further line, and writes the answer to its output.
 *   <li>It ends with an error if a command fails, and at the end of its input, so that it never outlives the test.
 * </ol>
 */
public final class WorkerMain {

    /** The commands. Blanks separate the arguments; the last one, a file name, may contain blanks. */
    public enum Command {
        /** Answers with the monotonic clock. */
        CLOCK,
        /** Answers with the wall clock in milliseconds, once for each common way to read it. */
        WALL_CLOCK,
        /** {@code name millis nanos}: tries once to acquire a lock with this TTL, at this time of the monotonic clock. */
        TRY,
        /** {@code name millis}: waits for a lock with this TTL, which is then renewed. */
        ACQUIRE,
        /** Answers with a {@link LeaseReport}. */
        REPORT,
        /** Releases the lease and answers with the outcome. */
        RELEASE,
        /** {@code name millis grants file}: acquires the lock this many times, and increments the number in the file each time. */
        INCREMENT,
        /** {@code prefix millis}: starts a {@link BusyCarrier} with this TTL, and answers with the locks that must stay taken. */
        OCCUPY,
        /** Frees the carrier, and answers with a {@link CarrierReport}. */
        VACATE,
        /** Returns from the main method without closing the manager. */
        RETURN
    }

    /** The beginning of each answer, which distinguishes it from the output of libraries. */
    static final String ANSWER = "polylock-tck ";

    static final String CONTENDED = "CONTENDED";

    private static final int MOST_ARGUMENTS = 5;

    /** Longer than any rule takes. */
    private static final Duration LONG_WAIT = Duration.ofMinutes(2);

    private static final Duration CONNECT_TIME_LIMIT = Duration.ofSeconds(30);

    /** The time between reading and writing the number, in which a second holder would cause a lost update. */
    private static final Duration READ_TO_WRITE = Duration.ofMillis(1);

    private final LockManager locks;
    private final PrintStream out;
    private Optional<HeldLease> current = Optional.empty();
    private Optional<BusyCarrier> carrier = Optional.empty();

    private WorkerMain(LockManager locks, PrintStream out) {
        this.locks = locks;
        this.out = out;
    }

    /** Runs the commands until {@link Command#RETURN}. */
    public static void main(String[] args) throws Exception {
        BlockingQueue<String> input = new LinkedBlockingQueue<>();
        Thread reader = new Thread(() -> read(input), "tck-input");
        reader.setDaemon(true);
        reader.start();
        String url = input.take();
        ManagerOptions options = ManagerOptions.DEFAULTS.withLabel("kit").withAnswerWithin(TestTime.TIMEOUT);
        PrintStream out = new PrintStream(new FileOutputStream(FileDescriptor.out), false, UTF_8);
        // never closed, because PRO-5 is about a manager that stays open
        WorkerMain worker = new WorkerMain(LockManager.open(url, options), out);
        worker.connect();
        while (worker.execute(input.take().split(" ", MOST_ARGUMENTS))) {}
    }

    /** Loads the client and connects as a part of the start, so that this does not use up the timeout of a rule's request. */
    private void connect() {
        try {
            locks.ping(CONNECT_TIME_LIMIT);
        } catch (LockBackendException e) {
            out.println(
                    "the first connection failed: " + e.getMessage()); // a lasting failure also fails the first command
        }
    }

    private static void read(BlockingQueue<String> input) {
        try (BufferedReader in = new BufferedReader(new InputStreamReader(System.in, UTF_8))) {
            for (String line = in.readLine(); line != null; line = in.readLine()) {
                input.add(line);
            }
        } catch (IOException ended) {
            // the same as the end of the input
        }
        Runtime.getRuntime().halt(1);
    }

    /** Executes a command. Returns false if the process is to end. */
    private boolean execute(String[] words) throws Exception {
        switch (Command.valueOf(words[0])) {
            case CLOCK -> answer(Long.toString(System.nanoTime()));
            case WALL_CLOCK -> answer(wallClock());
            case TRY -> attempt(lock(words).withoutRenewal(), Long.parseLong(words[3]));
            case ACQUIRE -> answer(acquire(lock(words)).report().line());
            case REPORT -> answer(current.orElseThrow().report().line());
            case RELEASE -> answer(current.orElseThrow().release());
            case INCREMENT -> increment(lock(words), Integer.parseInt(words[3]), Path.of(words[4]));
            case OCCUPY -> occupy(words[1], Duration.ofMillis(Long.parseLong(words[2])));
            case VACATE -> answer(carrier.orElseThrow().vacate().line());
            case RETURN -> {
                return false;
            }
        }
        return true;
    }

    @SuppressWarnings("JavaUtilDate") // a backend may use it
    private static String wallClock() {
        return LongStream.of(
                        System.currentTimeMillis(),
                        Instant.now().toEpochMilli(),
                        Clock.systemUTC().millis(),
                        new Date().getTime(),
                        new GregorianCalendar().getTimeInMillis())
                .mapToObj(Long::toString)
                .collect(Collectors.joining(" "));
    }

    private DistributedLock lock(String[] words) {
        return locks.lock(words[1]).withTtl(Duration.ofMillis(Long.parseLong(words[2])));
    }

    private void attempt(DistributedLock lock, long atNanos) throws InterruptedException {
        while (System.nanoTime() < atNanos) {
            Thread.onSpinWait();
        }
        long invoked = System.nanoTime();
        current = lock.tryAcquire().map(lease -> new HeldLease(invoked, lease));
        answer(current.map(held -> held.report().line()).orElse(CONTENDED));
    }

    private HeldLease acquire(DistributedLock lock) throws InterruptedException {
        long invoked = System.nanoTime();
        HeldLease held = new HeldLease(invoked, lock.acquire(LONG_WAIT));
        current = Optional.of(held);
        return held;
    }

    /** Increments the number in a file under the lock. Two holders at the same time would lose an update. */
    private void increment(DistributedLock lock, int grants, Path counter) throws IOException, InterruptedException {
        for (int i = 0; i < grants; i++) {
            HeldLease held = acquire(lock);
            long read = ByteBuffer.wrap(Files.readAllBytes(counter)).getLong();
            LockSupport.parkNanos(READ_TO_WRITE.toNanos());
            // does not truncate the file, because a second holder would then find no number instead of an old one
            Files.write(counter, number(read + 1), StandardOpenOption.WRITE);
            held.release();
            answer(held.report().line());
        }
    }

    private void occupy(String prefix, Duration ttl) throws Exception {
        BusyCarrier busy = BusyCarrier.occupy(locks, prefix, ttl);
        carrier = Optional.of(busy);
        answer(String.join(" ", busy.heldLocks()));
    }

    /** Returns the content of a file with this number. */
    public static byte[] number(long value) {
        return ByteBuffer.allocate(Long.BYTES).putLong(value).array();
    }

    private void answer(String text) {
        out.print(ANSWER + text + "\n");
        out.flush();
    }

    /** A lease, and its history for the {@link LeaseReport}. Thread-safe, because the loss action runs on another thread. */
    private static final class HeldLease {

        private final long invokedNanos;
        private final long returnedNanos;
        private final Lease lease;

        @GuardedBy("this")
        private final List<Long> tokens = new ArrayList<>();

        @GuardedBy("this")
        private long validUntilNanos;

        @GuardedBy("this")
        private OptionalLong endedNanos = OptionalLong.empty();

        @GuardedBy("this")
        private Optional<LossCause> loss = Optional.empty();

        HeldLease(long invokedNanos, Lease lease) {
            this.invokedNanos = invokedNanos;
            this.returnedNanos = System.nanoTime();
            this.lease = lease;
            this.validUntilNanos = returnedNanos;
            lease.onLost(this::lost);
        }

        private synchronized void lost(LossCause cause) {
            end();
            loss = Optional.of(cause);
        }

        @GuardedBy("this")
        private void end() {
            if (endedNanos.isEmpty()) {
                endedNanos = OptionalLong.of(System.nanoTime());
            }
        }

        /**
         * Records the end of the validity and the fencing token. Reads the clock first, so that the recorded end is never too late.
         */
        @GuardedBy("this")
        private Duration record() {
            long now = System.nanoTime();
            Duration remaining = lease.remaining();
            if (!remaining.isZero()) {
                validUntilNanos = Math.max(validUntilNanos, now + remaining.toNanos());
            }
            tokens.addAll(lease.fencingToken().stream().boxed().toList());
            return remaining;
        }

        synchronized LeaseReport report() {
            Duration remaining = record();
            return new LeaseReport(
                    new Hold(0, invokedNanos, returnedNanos, tokens, validUntilNanos, endedNanos), remaining, loss);
        }

        String release() {
            synchronized (this) {
                record();
                end();
            }
            return lease.release().name();
        }
    }
}

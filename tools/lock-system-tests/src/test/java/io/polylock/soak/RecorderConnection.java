// SPDX-License-Identifier: Apache-2.0
package io.polylock.soak;

import io.polylock.LockMode;
import io.polylock.soak.Recorder.Attempt;
import io.polylock.soak.Recorder.Outcome;
import io.polylock.tck.history.Hold;
import java.io.PrintStream;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.LongStream;

/**
 * A recorder in another process. Each call is one line, and so is each answer, which begins with the number of the
 * client. Thread-safe.
 */
final class RecorderConnection implements Recorder {

    /** The start of each line, which distinguishes it from the output of libraries. */
    private static final String MARK = "polylock-soak ";

    private static final long REFUSED = -1;
    private static final long NEVER = Long.MAX_VALUE;
    private static final int LIMIT_SECONDS = 60;

    private enum Kind {
        ATTEMPTED,
        HELD,
        LOST,
        ERROR,
        READ,
        WRITE
    }

    private final PrintStream out;
    private final Map<Long, BlockingQueue<Long>> answers = new ConcurrentHashMap<>();

    RecorderConnection(PrintStream out) {
        this.out = out;
    }

    @Override
    public void recordAttempt(Attempt attempt) {
        send(Kind.ATTEMPTED + " " + attempt.outcome() + " "
                + joined(attempt.client(), attempt.invokedNanos(), attempt.returnedNanos(), attempt.waitNanos()));
    }

    @Override
    public void recordHold(int lock, LockMode mode, Hold hold) {
        long[] times = {
            lock,
            hold.worker(),
            hold.invokedNanos(),
            hold.returnedNanos(),
            hold.validUntilNanos(),
            hold.endedNanos().orElse(NEVER)
        };
        long[] tokens = hold.tokens().stream().mapToLong(Long::longValue).toArray();
        send(Kind.HELD + " " + mode + " " + joined(times) + " " + joined(tokens));
    }

    @Override
    public void recordEarlyLoss(EarlyLoss loss) {
        send(Kind.LOST + " " + joined(loss.period().fromNanos(), loss.period().untilNanos()) + " " + loss.message());
    }

    @Override
    public void recordError(String what) {
        send(Kind.ERROR + " " + what.replace('\n', ' '));
    }

    @Override
    public OptionalLong read(int lock, int client, long token) {
        long answer = ask(client, Kind.READ, lock, client, token);
        return answer == REFUSED ? OptionalLong.empty() : OptionalLong.of(answer);
    }

    @Override
    public boolean write(int lock, int client, long token, long value) {
        return ask(client, Kind.WRITE, lock, client, token, value) != REFUSED;
    }

    private long ask(long client, Kind kind, long... numbers) {
        send(kind, numbers);
        try {
            Long answer = answersTo(client).poll(LIMIT_SECONDS, TimeUnit.SECONDS);
            if (answer == null) {
                throw new IllegalStateException("the other process did not answer");
            }
            return answer;
        } catch (InterruptedException e) {
            throw new IllegalStateException("interrupted while the other process was to answer", e);
        }
    }

    private void send(Kind kind, long... numbers) {
        send(kind + " " + joined(numbers));
    }

    private static String joined(long... numbers) {
        return LongStream.of(numbers).mapToObj(Long::toString).collect(Collectors.joining(" "));
    }

    private synchronized void send(String line) {
        out.print(MARK + line + "\n");
        out.flush();
    }

    private BlockingQueue<Long> answersTo(long client) {
        return answers.computeIfAbsent(client, _ -> new ArrayBlockingQueue<>(1));
    }

    /** Receives an answer. */
    void answered(String line) {
        long[] numbers = numbers(line);
        answersTo(numbers[0]).add(numbers[1]);
    }

    /** Returns true if a line is a call. */
    static boolean isSent(String line) {
        return line.startsWith(MARK);
    }

    /** Returns true if a line reports a lease. */
    static boolean isHold(String line) {
        return line.startsWith(MARK + Kind.HELD);
    }

    /** Forwards a call to a recorder, and returns the answer if there is one. */
    static Optional<String> forward(String line, Recorder recorder) {
        String[] words = line.substring(MARK.length()).split(" ", 2);
        return switch (Kind.valueOf(words[0])) {
            case ATTEMPTED -> {
                recorder.recordAttempt(attempt(words[1].split(" ", 2)));
                yield Optional.empty();
            }
            case HELD -> {
                String[] parts = words[1].split(" ", 2);
                long[] numbers = numbers(parts[1]);
                recorder.recordHold(Math.toIntExact(numbers[0]), LockMode.valueOf(parts[0]), hold(numbers));
                yield Optional.empty();
            }
            case LOST -> {
                recorder.recordEarlyLoss(earlyLoss(words[1].split(" ", 3)));
                yield Optional.empty();
            }
            case ERROR -> {
                recorder.recordError(words[1]);
                yield Optional.empty();
            }
            case READ -> {
                long[] numbers = numbers(words[1]);
                OptionalLong value = recorder.read(Math.toIntExact(numbers[0]), client(numbers), numbers[2]);
                yield Optional.of(joined(numbers[1], value.orElse(REFUSED)));
            }
            case WRITE -> {
                long[] numbers = numbers(words[1]);
                boolean taken = recorder.write(Math.toIntExact(numbers[0]), client(numbers), numbers[2], numbers[3]);
                yield Optional.of(joined(numbers[1], taken ? 0 : REFUSED));
            }
        };
    }

    private static int client(long[] numbers) {
        return Math.toIntExact(numbers[1]);
    }

    private static Attempt attempt(String[] words) {
        long[] numbers = numbers(words[1]);
        return new Attempt(Math.toIntExact(numbers[0]), Outcome.valueOf(words[0]), numbers[1], numbers[2], numbers[3]);
    }

    private static EarlyLoss earlyLoss(String[] words) {
        return new EarlyLoss(new Period(Long.parseLong(words[0]), Long.parseLong(words[1])), words[2]);
    }

    private static Hold hold(long[] numbers) {
        List<Long> tokens = Arrays.stream(numbers).skip(6).boxed().toList();
        return new Hold(client(numbers), numbers[2], numbers[3], tokens, numbers[4], OptionalLong.of(numbers[5]));
    }

    private static long[] numbers(String words) {
        return Arrays.stream(words.split(" ", -1)).mapToLong(Long::parseLong).toArray();
    }
}

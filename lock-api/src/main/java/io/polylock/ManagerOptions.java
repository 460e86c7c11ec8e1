// SPDX-License-Identifier: Apache-2.0
package io.polylock;

import io.polylock.internal.Checks;
import io.polylock.internal.ProcessLabel;
import io.polylock.spi.LockClock;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;

/**
 * The options of a {@link LockManager}. Immutable.
 *
 * @param label tells operators who holds a lock: at most 255 code points, well-formed, without control characters; by
 *     default the host name and the process id
 * @param answerWithin the timeout of one request to the store: positive, at most 365 days, by default 2 s. A longer
 *     limit tolerates a slower store; a shorter one detects a failed store earlier
 * @param closeGrace the time that {@link LockManager#close()} waits for the release of leases: not negative, by default
 *     10 s
 * @param clock the source of time and threads; by default the system clock
 * @param listeners receive the events of the manager, each on its own thread; by default there are none
 * @param connectWithin the time for the first connection, during which calls may outlast their wait: not negative, by default 30 s. It
 *     ends when the store answers or refuses a connection
 * @param maxWaitingCalls the number of calls beyond which a further one fails at once: positive, by default as many as fill about two
 *     thirds of the heap
 */
public record ManagerOptions(
        String label,
        Duration answerWithin,
        Duration closeGrace,
        LockClock clock,
        List<LockListener> listeners,
        Duration connectWithin,
        int maxWaitingCalls) {

    private static final int BYTES_OF_A_WAITING_CALL = 1_400;

    /** The default options. */
    public static final ManagerOptions DEFAULTS = new ManagerOptions(
            ProcessLabel.label(),
            Duration.ofSeconds(2),
            Duration.ofSeconds(10),
            LockClock.system(),
            List.of(),
            Duration.ofSeconds(30),
            Math.clamp(Runtime.getRuntime().maxMemory() / 3 * 2 / BYTES_OF_A_WAITING_CALL, 1, Integer.MAX_VALUE));

    /**
     * Checks the values.
     *
     * @throws IllegalArgumentException if a value is out of its range; the message names it
     */
    public ManagerOptions {
        Checks.label(label);
        Checks.answerWithin(answerWithin);
        Checks.notNegative("close grace", closeGrace);
        Objects.requireNonNull(clock, "clock");
        listeners = List.copyOf(listeners);
        Checks.notNegative("the time for the first connection", connectWithin);
        if (maxWaitingCalls < 1) {
            throw new IllegalArgumentException(
                    "the limit of waiting calls must be positive but was " + maxWaitingCalls);
        }
    }

    /**
     * Returns these options with another label.
     *
     * @param newLabel at most 255 code points, well-formed, without control characters
     */
    public ManagerOptions withLabel(String newLabel) {
        return new ManagerOptions(newLabel, answerWithin, closeGrace, clock, listeners, connectWithin, maxWaitingCalls);
    }

    /**
     * Returns these options with another timeout for requests.
     *
     * @param bound the timeout: positive, at most 365 days
     */
    public ManagerOptions withAnswerWithin(Duration bound) {
        return new ManagerOptions(label, bound, closeGrace, clock, listeners, connectWithin, maxWaitingCalls);
    }

    /**
     * Returns these options with another close grace.
     *
     * @param grace the close grace: not negative
     */
    public ManagerOptions withCloseGrace(Duration grace) {
        return new ManagerOptions(label, answerWithin, grace, clock, listeners, connectWithin, maxWaitingCalls);
    }

    /**
     * Returns these options with another clock, for tests.
     *
     * @param newClock for example a {@code io.polylock.memory.VirtualClock}
     */
    public ManagerOptions withClock(LockClock newClock) {
        return new ManagerOptions(label, answerWithin, closeGrace, newClock, listeners, connectWithin, maxWaitingCalls);
    }

    /**
     * Returns these options with one more listener.
     *
     * @param listener receives the events of the manager on its own thread; it is not closed with the manager
     */
    public ManagerOptions withListener(LockListener listener) {
        Objects.requireNonNull(listener, "listener");
        List<LockListener> more =
                Stream.concat(listeners.stream(), Stream.of(listener)).toList();
        return new ManagerOptions(label, answerWithin, closeGrace, clock, more, connectWithin, maxWaitingCalls);
    }

    /**
     * Returns these options with another time for the first connection.
     *
     * @param time not negative; with zero, no call outlasts its wait
     */
    public ManagerOptions withConnectWithin(Duration time) {
        return new ManagerOptions(label, answerWithin, closeGrace, clock, listeners, time, maxWaitingCalls);
    }

    /**
     * Returns these options with another limit of waiting calls.
     *
     * @param calls positive
     */
    public ManagerOptions withMaxWaitingCalls(int calls) {
        return new ManagerOptions(label, answerWithin, closeGrace, clock, listeners, connectWithin, calls);
    }
}

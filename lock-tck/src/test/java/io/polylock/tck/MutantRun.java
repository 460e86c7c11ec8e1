// SPDX-License-Identifier: Apache-2.0
package io.polylock.tck;

import io.polylock.LockException;
import io.polylock.tck.internal.time.TooLateException;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.TimeoutException;
import java.util.function.Function;
import java.util.stream.Stream;

/**
 * The result of running the rule of a mutant.
 *
 * @param mutant the mutant
 * @param stall the stall that was injected
 * @param verdict whether the rule detected the defect
 * @param failure the failure of the rule; empty if it passed
 * @param repetitions the reason for each repetition of the rule
 * @param took the duration of the run
 */
record MutantRun(Mutant mutant, Stall stall, Verdict verdict, String failure, List<String> repetitions, Duration took) {

    enum Verdict {
        /** An assertion of the rule failed. */
        KILLED,
        SURVIVED,
        /** All attempts of the rule were too late. */
        NOT_VERIFIED,
        /** The rule failed by something other than an assertion, or did not run, which proves nothing about the defect. */
        BROKEN
    }

    private static final ThreadLocal<Seeding> CURRENT =
            ThreadLocal.withInitial(() -> Seeding.of(Mutant.none(""), Stall.NONE));

    /** Returns the mutant of the calling thread. A launcher creates its test instances on the thread that calls it. */
    static Seeding current() {
        return CURRENT.get();
    }

    /**
     * The mutant of one run.
     *
     * @param mutant the mutant
     * @param stall the stall to inject
     * @param failures the failures to add the defect, including those on threads whose failures the rule does not notice
     */
    record Seeding(Mutant mutant, Stall stall, Queue<Throwable> failures) {

        static Seeding of(Mutant mutant, Stall stall) {
            return new Seeding(mutant, stall, new ConcurrentLinkedQueue<>());
        }

        <T> T done(Function<Mutant, T> seed) {
            try {
                return seed.apply(mutant);
            } catch (RuntimeException | Error e) {
                failures.add(e);
                throw e;
            }
        }
    }

    /** Runs the rule of a mutant once. Thread-safe. */
    static MutantRun of(Mutant mutant, Stall stall) {
        long start = System.nanoTime();
        Seeding seeding = Seeding.of(mutant, stall);
        CURRENT.set(seeding);
        try {
            // processes do not share the memory store
            RuleRun run = RuleRun.of(mutant.isOfProcesses() ? DiskTck.class : MutantTck.class, mutant.rule());
            Optional<Throwable> failure = seeding.failures.stream().findFirst().or(run.result()::getThrowable);
            Verdict verdict = seeding.failures.isEmpty()
                    ? failure.map(MutantRun::verdict).orElse(Verdict.SURVIVED)
                    : Verdict.BROKEN;
            return new MutantRun(
                    mutant,
                    stall,
                    verdict,
                    failure.map(String::valueOf).orElse(""),
                    run.repetitions(),
                    Duration.ofNanos(System.nanoTime() - start));
        } finally {
            CURRENT.remove();
        }
    }

    private static Verdict verdict(Throwable failure) {
        if (failure instanceof NotVerifiedException && failure.getCause() instanceof TooLateException) {
            return Verdict.NOT_VERIFIED;
        }
        return isOfRule(failure) ? Verdict.KILLED : Verdict.BROKEN;
    }

    /**
     * Returns true if an assertion of the rule failed because of the lock under test. Any cause other than an exception of a lock or a
     * timeout is an error of the test kit.
     */
    private static boolean isOfRule(Throwable failure) {
        return failure instanceof AssertionError
                && Stream.iterate(failure.getCause(), Objects::nonNull, Throwable::getCause)
                        .allMatch(cause -> cause instanceof AssertionError
                                || cause instanceof LockException
                                || cause instanceof TimeoutException);
    }

    @Override
    public String toString() {
        return String.format(
                Locale.ROOT,
                "%-7s %-7s %-9s %5d  %s%n%34s%s",
                mutant.id(),
                mutant.rule(),
                verdict,
                took.toMillis(),
                mutant.defect()
                        + (stall.equals(Stall.NONE) ? "" : ", " + stall)
                        + (repetitions.isEmpty() ? "" : ", repeated because " + repetitions.get(0)),
                "",
                Stream.of(failure.split("\n", 2)).findFirst().orElse(""));
    }
}

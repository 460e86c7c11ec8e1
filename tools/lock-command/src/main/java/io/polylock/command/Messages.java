// SPDX-License-Identifier: Apache-2.0
package io.polylock.command;

import io.polylock.internal.Checks;
import java.io.PrintWriter;
import java.io.Writer;
import java.time.Duration;
import java.util.concurrent.Executor;

/** Prints lines to standard error. The lines start with the name of the command, because the program that runs prints there too. */
final class Messages {

    private static final Duration LONGEST_WITH_TENTHS = Duration.ofSeconds(10);
    private static final Duration LONGEST_IN_SECONDS = Duration.ofMinutes(2);
    private static final Duration LONGEST_IN_MINUTES = Duration.ofHours(2);

    /** Prints nothing. */
    static final Messages NONE = new Messages(new PrintWriter(Writer.nullWriter()));

    private final PrintWriter err;
    private final Executor output;

    Messages(PrintWriter err) {
        this(err, Runnable::run);
    }

    Messages(PrintWriter err, Executor output) {
        this.err = err;
        this.output = output;
    }

    /** Prints a text without its control characters. Its further lines, such as the SQL that creates a table, have no prefix. */
    void print(String text) {
        output.execute(() -> {
            ("polylock: " + text.replace("\t", "    "))
                    .lines()
                    .map(Checks::printable)
                    .forEach(err::println);
            err.flush();
        });
    }

    /** Returns a duration as a person writes it, such as {@code 28 s}. */
    static String text(Duration duration) {
        if (duration.compareTo(LONGEST_WITH_TENTHS) < 0) {
            long tenths = duration.toMillis() / 100;
            return tenths / 10 + "." + tenths % 10 + " s";
        }
        if (duration.compareTo(LONGEST_IN_SECONDS) < 0) {
            return duration.toSeconds() + " s";
        }
        return duration.compareTo(LONGEST_IN_MINUTES) < 0 ? duration.toMinutes() + " min" : duration.toHours() + " h";
    }
}

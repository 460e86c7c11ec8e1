// SPDX-License-Identifier: Apache-2.0
package io.polylock.tck.cli;

import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Shortens an exception to the lines that a report shows. */
final class FailureFormatter {

    private static final int MOST_LINES = 12;
    private static final int LONGEST_LINE = 500;
    private static final int MOST_CAUSES = 4;
    private static final int MOST_FRAMES = 4;

    private static final Pattern OTHERS = Pattern.compile("(java|jdk|sun|org\\.junit|org\\.opentest4j)\\..*");

    private FailureFormatter() {}

    /** The reason why a rule failed, without secrets. */
    @SuppressWarnings("ReferenceEquality")
    static RuleOutcome.Failed failed(Throwable failure, SecretFilter secrets) {
        List<String> reason = new ArrayList<>(lines(message(failure), secrets));
        Throwable innermost = failure;
        @Nullable Throwable cause = failure.getCause();
        for (int depth = 0; cause != null && depth < MOST_CAUSES; depth++) {
            reason.addAll(lines("caused by " + named(cause), secrets));
            innermost = cause;
            cause = cause.getCause();
        }
        for (Throwable further : failure.getSuppressed()) {
            reason.addAll(
                    lines(isRemark(further) ? String.valueOf(further.getMessage()) : "and " + named(further), secrets));
        }
        List<String> trace = new ArrayList<>(frames(failure));
        if (innermost != failure) {
            trace.addAll(frames(innermost));
        }
        return new RuleOutcome.Failed(reason, trace.stream().distinct().toList());
    }

    /** The message of an assertion is enough. For any other exception the class name is needed too. */
    private static String message(Throwable failure) {
        return failure instanceof AssertionError && failure.getMessage() != null
                ? failure.getMessage()
                : named(failure);
    }

    /** The test kit adds the circumstances of a failure as exceptions without a stack trace. */
    private static boolean isRemark(Throwable suppressed) {
        return suppressed.getStackTrace().length == 0 && suppressed.getMessage() != null;
    }

    private static String named(Throwable failure) {
        return failure.getClass().getName() + (failure.getMessage() == null ? "" : ": " + failure.getMessage());
    }

    private static List<String> lines(String text, SecretFilter secrets) {
        return plain(secrets.hide(text))
                .lines()
                .filter(line -> !line.isBlank())
                .map(line -> line.length() > LONGEST_LINE ? line.substring(0, LONGEST_LINE) + "…" : line)
                .limit(MOST_LINES)
                .toList();
    }

    /**
     * Replaces control characters, which could move the cursor of a terminal, and characters that cannot be encoded.
     */
    private static String plain(String text) {
        return text.replace("\t", "    ").replaceAll("[\\p{Cc}\\p{Cs}\\p{Cf}&&[^\r\n]]", "\uFFFD");
    }

    /** The lines of the test kit and of the backend, without those of JUnit and the JDK. */
    private static List<String> frames(Throwable failure) {
        return Stream.of(failure.getStackTrace())
                .filter(frame -> !OTHERS.matcher(frame.getClassName()).matches())
                .map(frame -> frame.getClassName() + "." + frame.getMethodName() + "(" + frame.getFileName() + ":"
                        + frame.getLineNumber() + ")")
                .limit(MOST_FRAMES)
                .toList();
    }
}

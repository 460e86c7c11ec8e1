// SPDX-License-Identifier: Apache-2.0
package io.polylock.internal.integration;

import java.util.Optional;
import java.util.function.Predicate;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.IntStream;

/** Finds the output of {@link Object#toString()} in the text of a key. Its hash usually differs between objects and processes. */
public final class HashText {

    /** The output for an array, a generated class, or the class in the group. */
    private static final Pattern OUTPUT = Pattern.compile(
            "(?:\\[[BCDFIJSZ]|\\[L[\\w$.]+;|\\$\\$(?:Lambda|\\w*CGLIB)[\\w$/]*|([\\w$.]+\\.[A-Z][\\w$]*))@[0-9a-f]{3}");

    /** The manager refuses longer text as a name, so it needs no search. */
    private static final int LONGEST_NAME = 2 * 255;

    private HashText() {}

    /**
     * Returns the start of the first such output.
     *
     * @param isClass tells a class name from other text before an at sign, as in a mail address
     */
    public static Optional<String> findIn(String text, Predicate<String> isClass) {
        if (!text.contains("@") || text.length() > LONGEST_NAME) {
            return Optional.empty();
        }
        return OUTPUT.matcher(text)
                .results()
                .filter(match -> match.group(1) == null || endsWithClassName(match.group(1), isClass))
                .map(MatchResult::group)
                .findFirst();
    }

    private static boolean endsWithClassName(String text, Predicate<String> isClass) {
        return IntStream.range(0, text.lastIndexOf('.'))
                .filter(start -> text.charAt(start) != '.')
                .mapToObj(text::substring)
                .anyMatch(isClass);
    }
}

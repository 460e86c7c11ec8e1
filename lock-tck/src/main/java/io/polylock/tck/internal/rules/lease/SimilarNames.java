// SPDX-License-Identifier: Apache-2.0
package io.polylock.tck.internal.rules.lease;

import io.polylock.spi.LockBackend;
import io.polylock.spi.LockRequest;
import io.polylock.spi.Ownership;
import io.polylock.tck.internal.fixture.Requests;
import io.polylock.tck.internal.fixture.RuleGroup;
import io.polylock.tck.internal.time.TestTime;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.opentest4j.AssertionFailedError;

/** Acquires free locks with similar names, and reports which two of them a backend takes for one lock. */
final class SimilarNames {

    /** The longest name that a message shows. */
    private static final int LONGEST_SHOWN = 60;

    private static final String CUT_EARLIER =
            "a new lock with a long name is not granted: if the backend or the store cuts names, an earlier run may hold it";

    private SimilarNames() {}

    /** Returns names that become equal if a backend replaces, drops, escapes or normalises the characters that its store does not allow. */
    static Stream<String> convertible() {
        Stream<String> signs = IntStream.rangeClosed(' ', '~')
                .filter(sign -> !Character.isLetterOrDigit(sign))
                .mapToObj(Character::toString);
        Stream<String> repeated = Stream.of("", "  ", "__", "--", "//", "/./", "/x/../", "1", "01");
        Stream<String> escaped = Stream.of("%20", "%2F", "%2f", "_20", "\\ ", "\\x20", "&#32;", "&amp;");
        Stream<String> beyondAscii =
                Stream.of("e", "\u00e9", "\u00e8", "\uff45", "\u00a0", "\ufffd", "\ud55c", "\uae00");
        return Stream.of(signs, repeated, escaped, beyondAscii)
                .flatMap(middles -> middles.map(middle -> "a" + middle + "b"));
    }

    static List<LockRequest> acquireAll(RuleGroup rule, LockBackend backend, List<String> names) {
        List<LockRequest> held = new ArrayList<>();
        for (String name : names) {
            try {
                held.add(rule.acquire(backend, name, TestTime.LONG_TTL));
            } catch (AssertionFailedError notGranted) {
                LockRequest request = rule.environment().request(name, TestTime.LONG_TTL);
                throw held.stream()
                        .filter(holder -> backend.renew(Requests.withOwner(request, holder.owner())) == Ownership.HELD)
                        .findFirst()
                        .map(holder ->
                                new AssertionFailedError(describe(holder.name().value(), name)))
                        .orElse(
                                name.length() > LONGEST_SHOWN
                                        ? new AssertionFailedError(CUT_EARLIER, notGranted)
                                        : notGranted);
            }
        }
        return held;
    }

    private static String describe(String one, String other) {
        if (Math.max(one.length(), other.length()) > LONGEST_SHOWN) {
            int common = Arrays.mismatch(
                    one.codePoints().toArray(), other.codePoints().toArray());
            return "two long names that differ only after " + common
                    + " code points are one lock: the backend or the store cuts names";
        }
        String pair = "the names '" + one + "' and '" + other + "' are one lock: the backend or the store ";
        if (one.equalsIgnoreCase(other)) {
            return pair + "ignores the case of names";
        }
        return pair
                + (one.strip().equals(other.strip())
                        ? "ignores blanks at the end of a name"
                        : "replaces or drops characters, or cuts names: encode them without loss, or use a hash of at least 128 bits");
    }
}

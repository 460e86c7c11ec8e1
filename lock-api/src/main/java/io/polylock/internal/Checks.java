// SPDX-License-Identifier: Apache-2.0
package io.polylock.internal;

import io.polylock.spi.Fencing;
import io.polylock.spi.Inspection;
import java.time.Duration;
import java.util.Locale;
import java.util.Objects;
import java.util.concurrent.TimeUnit;

/** Checks the arguments of applications and backends. The limits of the library are defined here only. */
public final class Checks {

    public static final Duration SMALLEST_TTL = Duration.ofMillis(10);
    public static final Duration SMALLEST_RENEWED_TTL = Duration.ofMillis(300);
    public static final Duration LARGEST_TTL = Duration.ofDays(365);
    public static final int LONGEST_NAME = 255;
    public static final int MOST_PERMITS = 100;

    /** Leaves room for the end of a {@code Slot}'s name. */
    public static final int LONGEST_NAME_WITH_PERMITS = 240;

    private Checks() {}

    public static void lockName(String name) {
        Objects.requireNonNull(name, "name");
        if (name.isBlank()) {
            throw new IllegalArgumentException("a lock name must not be blank but was '" + shown(name) + "'");
        }
        text("a lock name", name, LONGEST_NAME);
    }

    public static void permits(int permits) {
        inRange("the number of permits", permits, 1, MOST_PERMITS);
    }

    public static void nameWithPermits(String name) {
        text("the name of a lock with several permits", name, LONGEST_NAME_WITH_PERMITS);
    }

    public static void label(String label) {
        text("a label", Objects.requireNonNull(label, "label"), LONGEST_NAME);
    }

    public static void ttl(Duration ttl) {
        inRange("a TTL", Objects.requireNonNull(ttl, "ttl"), SMALLEST_TTL, LARGEST_TTL);
    }

    public static void answerWithin(Duration bound) {
        Objects.requireNonNull(bound, "answerWithin");
        if (bound.isNegative() || bound.isZero() || bound.compareTo(LARGEST_TTL) > 0) {
            throw new IllegalArgumentException("answerWithin must be positive and at most "
                    + DurationText.exact(LARGEST_TTL) + " but was " + DurationText.exact(bound));
        }
    }

    public static void fencingToken(long token) {
        if (token <= 0 || token >= Fencing.TOKEN_LIMIT) {
            throw new IllegalArgumentException("a fencing token must be positive and below 2^53 but was " + token);
        }
    }

    public static void notNegative(String what, Duration value) {
        if (Objects.requireNonNull(value, what).isNegative()) {
            throw new IllegalArgumentException(what + " must not be negative but was " + DurationText.exact(value));
        }
    }

    public static void pageLimit(int limit) {
        inRange("a page limit", limit, 1, Inspection.LARGEST_PAGE);
    }

    /** The nanoseconds of a duration, or the nearest {@code long} if there are too many. */
    public static long saturatedNanos(Duration duration) {
        return TimeUnit.NANOSECONDS.convert(duration);
    }

    private static <T extends Comparable<T>> void inRange(String what, T value, T least, T most) {
        if (value.compareTo(least) < 0 || value.compareTo(most) > 0) {
            throw new IllegalArgumentException(
                    what + " must be " + textOf(least) + " to " + textOf(most) + " but was " + textOf(value));
        }
    }

    private static String textOf(Object value) {
        return value instanceof Duration time ? DurationText.exact(time) : value.toString();
    }

    private static void text(String what, String text, int longest) {
        int length = text.codePointCount(0, text.length());
        if (length > longest) {
            throw new IllegalArgumentException(what + " must have at most " + longest + " code points but has " + length
                    + ": '" + shown(text) + "'");
        }
        for (int i = 0, point; i < text.length(); i += Character.charCount(point)) {
            point = text.codePointAt(i);
            if (Character.isISOControl(point)) {
                throw new IllegalArgumentException(what + " must not contain control characters but has U+"
                        + String.format(Locale.ROOT, "%04X", point) + ": '" + shown(text) + "'");
            }
            if (point >= Character.MIN_SURROGATE && point <= Character.MAX_SURROGATE) {
                throw new IllegalArgumentException(what + " must be well-formed but has the lone surrogate U+"
                        + String.format(Locale.ROOT, "%04X", point) + ": '" + shown(text) + "'");
            }
        }
    }

    /** Replaces the control characters of a text that another program may have written, because a terminal would obey them. */
    public static String printable(String text) {
        return text.replaceAll("\\p{Cc}", "?");
    }

    private static String shown(String text) {
        StringBuilder shown = new StringBuilder();
        text.codePoints().limit(40).forEach(point -> {
            if (Character.isISOControl(point) || Character.getType(point) == Character.SURROGATE) {
                shown.append(String.format(Locale.ROOT, "\\u%04X", point));
            } else {
                shown.appendCodePoint(point);
            }
        });
        return text.codePointCount(0, text.length()) > 40 ? shown.append('…').toString() : shown.toString();
    }
}

// SPDX-License-Identifier: Apache-2.0
package io.polylock.engine.internal.integration;

import java.util.Calendar;
import java.util.Collection;
import java.util.Date;
import java.util.EnumMap;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.Spliterator;
import java.util.UUID;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Finds out why the text or the hash of a key can differ between two processes, which would then not exclude each other. Each
 * reason continues a sentence whose subject is the key, and ends with the remedy.
 */
public final class UnstableKeys {

    /** The reason for a key that {@link #isUnordered is unordered}. */
    public static final String UNORDERED = "depends on the order of a set or a map, and that order can differ between"
            + " processes: sort the elements, for example with a TreeSet or a TreeMap";

    /**
     * What {@link Object#toString()} returns for an array, a proxy, or the class in the group. One identity hash in 30,000 is
     * shorter, but so is ordinary text.
     */
    private static final Pattern IDENTITY = Pattern.compile(
            "(?:\\[[BCDFIJSZ]|\\[L[\\w$.]+;|\\$\\$\\w*CGLIB[\\w$]*|([\\w$.]+\\.[A-Z][\\w$]*))@[0-9a-f]{5}");

    private static final Pattern GENERATED_CLASS = Pattern.compile("\\$\\$Lambda/0x|\\.\\$Proxy\\d");

    /** The text of a hash, a collection, a map or a date contains one of these. */
    private static final Pattern SIGN_OF_A_PART = Pattern.compile("[@\\[{]|:\\d\\d:");

    /** The manager refuses longer text as a name. */
    private static final int LONGEST_NAME = 2 * 255;

    /** These dates have no instant that a time zone could move. */
    private static final Set<String> LOCAL_DATES = Set.of("java.sql.Date", "java.sql.Time");

    /** The usual keys, which have no parts and need no reflection. */
    private static final Set<Class<?>> PLAIN_VALUES = Set.of(String.class, Long.class, Integer.class, UUID.class);

    private UnstableKeys() {}

    /**
     * Returns why the text of a value is unstable.
     *
     * @param classes tells a class name from other text before an at sign, as in a mail address
     */
    public static Optional<String> inText(Object value, String text, ClassLoader classes) {
        Optional<String> inValue = PLAIN_VALUES.contains(value.getClass())
                ? Optional.empty()
                : inTextOf(value.getClass()).or(() -> inPartsOf(value, text));
        return inValue.or(() -> text.length() <= LONGEST_NAME ? inCharacters(text, classes) : Optional.empty());
    }

    /** Returns why the text of each object of exactly this class is unstable. */
    public static Optional<String> inTextOf(Class<?> type) {
        return inherits(type, "toString")
                ? Optional.of(identityHash("a " + nameOf(type) + ", which has no toString method"))
                : Optional.empty();
    }

    /** Returns why the hash of a value is unstable. A class with its own {@code hashCode} counts with all its fields. */
    public static Optional<String> inHash(Object value) {
        return KeyPart.within(value, _ -> true).stream()
                .filter(part -> !part.isArrayOfOrdinaryClass())
                .flatMap(part -> inHashOf(part.value().getClass()).stream())
                .findFirst();
    }

    /** Returns why the hash of each object of exactly this class is unstable. */
    public static Optional<String> inHashOf(Class<?> type) {
        return Enum.class.isAssignableFrom(type) || inherits(type, "hashCode")
                ? Optional.of(identityHash("hashCode() of a " + nameOf(type)))
                : Optional.empty();
    }

    /** Returns true for a collection or a map whose order can differ from that of an equal one. */
    public static boolean isUnordered(@Nullable Object value) {
        if (value instanceof List || value instanceof EnumSet || value instanceof EnumMap) {
            return false;
        }
        if (value instanceof Map<?, ?> map) {
            return isUnordered(map.keySet());
        }
        return value instanceof Collection<?> elements
                && !elements.spliterator()
                        .hasCharacteristics(value instanceof Set ? Spliterator.SORTED : Spliterator.ORDERED);
    }

    /** A {@code toString} method may leave out any field, so a part counts only if the text shows it. */
    private static Optional<String> inPartsOf(Object value, String text) {
        if (!SIGN_OF_A_PART.matcher(text).find()) {
            return Optional.empty();
        }
        for (KeyPart part : KeyPart.within(value, each -> each.isAnnouncedIn(text))) {
            Object object = part.value();
            if (text.contains("@" + Integer.toHexString(System.identityHashCode(object)))) {
                return Optional.of(identityHash("that of a " + nameOf(object.getClass())));
            }
            if (hasDefaultZone(object) && text.contains(object.toString())) {
                return Optional.of("contains a " + nameOf(object.getClass())
                        + ", whose text depends on the time zone of the process: use an Instant or a LocalDate");
            }
            if ((part.isOfJdk() || part.isAnnouncedIn(text)) && isUnordered(object) && part.showsItsOrderIn(text)) {
                return Optional.of(UNORDERED);
            }
        }
        return Optional.empty();
    }

    private static boolean hasDefaultZone(Object value) {
        return value instanceof Calendar
                || (value instanceof Date
                        && !LOCAL_DATES.contains(value.getClass().getName()));
    }

    /** A string may have been made from an object before it became a key. */
    private static Optional<String> inCharacters(String text, ClassLoader classes) {
        Optional<String> identity = text.contains("@")
                ? IDENTITY.matcher(text)
                        .results()
                        .filter(match -> match.group(1) == null || endsWithClassName(match.group(1), classes))
                        .map(MatchResult::group)
                        .findFirst()
                : Optional.empty();
        return identity.map(start -> identityHash(start + "..."))
                .or(() -> Optional.of("contains the name of a generated class, which can differ between processes:"
                                + " use a fixed text")
                        .filter(_ -> text.contains("$")
                                && GENERATED_CLASS.matcher(text).find()));
    }

    private static boolean endsWithClassName(String text, ClassLoader classes) {
        return IntStream.range(0, text.lastIndexOf('.'))
                .filter(start -> text.charAt(start) != '.')
                .anyMatch(start -> classes.getResource(text.substring(start).replace('.', '/') + ".class") != null);
    }

    private static boolean inherits(Class<?> type, String methodOfObject) {
        try {
            return type.getMethod(methodOfObject).getDeclaringClass() == Object.class;
        } catch (NoSuchMethodException primitiveOrInterface) {
            return false;
        }
    }

    private static String nameOf(Class<?> type) {
        return type.isAnonymousClass() ? type.getName() : type.getSimpleName();
    }

    private static String identityHash(String source) {
        return "contains an identity hash (" + source + "), which differs between processes: use a property of it";
    }
}

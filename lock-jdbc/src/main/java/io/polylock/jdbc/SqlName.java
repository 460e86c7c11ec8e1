// SPDX-License-Identifier: Apache-2.0
package io.polylock.jdbc;

import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The name of a schema, table or column, as the SQL of an application writes it. Statements always quote it. Immutable.
 *
 * @param text without quotes
 * @param isPlain whether SQL can write it without quotes, and the application has done so
 */
record SqlName(String text, boolean isPlain) {

    private static final int LONGEST = 64;

    /** Has no backslash or brace, because the drivers of MySQL take them for escapes, and so miss the end of the name. */
    private static final Pattern PART = Pattern.compile("(?<bare>[\\p{L}\\p{M}\\p{N}_$-]+)"
            + "|\"(?:[^\"{}\\\\\\p{Cntrl}]|\"\")++\"|`(?:[^`{}\\\\\\p{Cntrl}]|``)++`");

    private static final Pattern PLAIN = Pattern.compile("[\\p{L}_][^-]*");
    private static final Pattern UPPER_CASE = Pattern.compile("[A-Z]+");

    /**
     * Parses names that are separated by dots.
     *
     * @param kind what the text names, for the message
     * @throws IllegalArgumentException if a name is invalid, or if there are more than the most
     */
    static List<SqlName> parse(String kind, String text, int most) {
        List<SqlName> names = new ArrayList<>();
        Matcher part = PART.matcher(text);
        while (names.size() < most && part.lookingAt()) {
            SqlName name = of(part);
            if (name.text.length() > LONGEST) {
                break;
            }
            names.add(name);
            if (part.end() == text.length()) {
                return names;
            }
            if (text.charAt(part.end()) != '.') {
                break;
            }
            part.region(part.end() + 1, text.length());
        }
        throw new IllegalArgumentException("the name of a " + kind + " must have 1 to " + LONGEST
                + " letters, digits, '_', '$' and '-', or be in double quotes and have no backslash, brace or control"
                + " character, but was '" + text + "'");
    }

    /** PostgreSQL changes A to Z to lower case in a name without quotes. */
    String forPostgres() {
        String stored = isPlain
                ? UPPER_CASE.matcher(text).replaceAll(found -> found.group().toLowerCase(Locale.ROOT))
                : text;
        return '"' + stored.replace("\"", "\"\"") + '"';
    }

    /** Quotes do not change how MySQL and MariaDB treat upper case. */
    String forMySql() {
        return '`' + text.replace("`", "``") + '`';
    }

    private static SqlName of(Matcher part) {
        String bare = part.group("bare");
        if (bare != null) {
            return new SqlName(bare, PLAIN.matcher(bare).matches());
        }
        String quoted = part.group();
        String quote = quoted.substring(0, 1);
        return new SqlName(quoted.substring(1, quoted.length() - 1).replace(quote + quote, quote), false);
    }
}

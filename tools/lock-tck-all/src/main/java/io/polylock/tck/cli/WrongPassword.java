// SPDX-License-Identifier: Apache-2.0
package io.polylock.tck.cli;

import java.util.regex.Pattern;

/** Replaces the passwords in a URL by a wrong one. */
final class WrongPassword {

    /** Not derived from the real password, because a store may log it. */
    private static final String WRONG = "polylock-tck-wrong-password";

    /** Does not match a port that options follow, as in {@code //host:1433;user=joe@example}. */
    private static final Pattern IN_USER_INFO = Pattern.compile("(//[^:/?@]*:)(?![0-9]+;)[^/?]+(?=@)");

    private static final Pattern IN_OPTION =
            Pattern.compile("([?&;](?:password|pwd)=)[^&;]+", Pattern.CASE_INSENSITIVE);

    private WrongPassword() {}

    /**
     * Returns the URL with a wrong password.
     *
     * @throws IllegalArgumentException if the URL has no password
     */
    static String in(String url) {
        String changed = IN_OPTION.matcher(url).replaceAll("$1" + WRONG);
        changed = IN_USER_INFO.matcher(changed).replaceAll("$1" + WRONG);
        if (changed.equals(url)) {
            throw new IllegalArgumentException(
                    "--wrong-password needs a URL with a password, before the host or in the option password");
        }
        return changed;
    }
}

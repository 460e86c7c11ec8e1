// SPDX-License-Identifier: Apache-2.0
package io.polylock.tck.cli;

import io.polylock.spi.BackendUrl;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.TreeSet;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Removes the secrets of a URL from texts. Immutable. */
final class SecretFilter {

    private static final String HIDDEN = "…";
    private static final Pattern USER_INFO = Pattern.compile("//[^\\s/]\\S*@");
    private static final Pattern URL_WITH_MORE = Pattern.compile("([a-zA-Z][a-zA-Z0-9+.-]*:)[^\\s']*[@?][^\\s']*");
    private static final Pattern PASSWORD = Pattern.compile(":([^:@/?,\\s]+)@");
    private static final Pattern OPTION = Pattern.compile("[?&;]([^=&;]*)=([^&;]+)");
    private static final Pattern CONFIDENTIAL =
            Pattern.compile("pass|pwd|secret|token|credential|auth(?!Source$|Mechanism$)", Pattern.CASE_INSENSITIVE);

    /** Removes only the user and the password before the host of any URL. */
    static final SecretFilter WITHOUT_URL = new SecretFilter(List.of());

    /** Longest first, because a short secret may be a part of a longer one. */
    private final List<String> secrets;

    private SecretFilter(List<String> secrets) {
        this.secrets = secrets;
    }

    /** Collects the secrets of a URL: the URL itself, its passwords, and options whose names suggest a secret. */
    static SecretFilter of(String text, BackendUrl url) {
        TreeSet<String> secrets =
                new TreeSet<>(Comparator.comparingInt(String::length).reversed().thenComparing(secret -> secret));
        url.password()
                .or(url::user)
                .ifPresent(secrets::add); // a user without a password may be a password whose colon is missing
        Matcher password = PASSWORD.matcher(url.rest());
        while (password.find()) {
            secrets.add(password.group(1));
        }
        Matcher option = OPTION.matcher(url.rest());
        while (option.find()) {
            if (CONFIDENTIAL.matcher(option.group(1)).find()) {
                secrets.add(option.group(2));
            }
        }
        for (Map.Entry<String, String> each : url.options().entrySet()) {
            if (CONFIDENTIAL.matcher(each.getKey()).find()) {
                secrets.add(each.getValue());
            }
        }
        if (!secrets.isEmpty()) {
            secrets.add(text);
            secrets.add(url.rest());
        }
        secrets.remove("");
        return new SecretFilter(List.copyOf(secrets));
    }

    /** Returns the text without the secrets. */
    String hide(String text) {
        String shown = text;
        for (String secret : secrets) {
            shown = shown.replace(secret, HIDDEN);
        }
        return USER_INFO.matcher(shown).replaceAll("//" + HIDDEN + "@");
    }

    /** Removes the secrets of any URL in a text, such as a wrong argument. */
    static String hideUrls(String text) {
        return URL_WITH_MORE.matcher(text).replaceAll("$1" + HIDDEN);
    }
}

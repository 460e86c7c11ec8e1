// SPDX-License-Identifier: Apache-2.0
package io.polylock.spring.internal.store;

import static io.polylock.spring.internal.support.PolylockProperties.encoded;

import io.polylock.spring.internal.support.InvalidSetupException;
import java.util.Objects;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Writes {@code polylock.username} and {@code polylock.password} before the hosts of a URL, where every backend accepts them. */
final class UrlLogin {

    private static final Pattern WITH_HOSTS = Pattern.compile(
            "(?s)(?<start>[a-zA-Z0-9+.:-]+://)(?!/)(?:(?<user>[^:/?]*)(?::(?<password>[^/?]*))?@)?(?<rest>.*)");
    private static final Pattern LIST = Pattern.compile("(?is)(redlocks?:)(?!//)(.*)");

    /** Tests replace the store by memory, and a list of nodes may end with options. */
    private static final Pattern WITHOUT_LOGIN = Pattern.compile("(?is)memory:.*|[a-z]+=[^:]*");

    private final String username;
    private final String password;

    UrlLogin(String username, String password) {
        this.username = username;
        this.password = password;
    }

    /** Returns the URL with the login. An empty URL stands for the connection of the application. */
    String addTo(String text) {
        String url = text.strip();
        if ((username.isEmpty() && password.isEmpty())
                || WITHOUT_LOGIN.matcher(url).matches()) {
            return url;
        }
        Matcher list = LIST.matcher(url);
        if (list.matches()) {
            return Stream.of(list.group(2).split(";", -1))
                    .map(node -> node.isBlank() ? node : addTo(node))
                    .collect(Collectors.joining(";", list.group(1), ""));
        }
        Matcher parts = WITH_HOSTS.matcher(url);
        if (!parts.matches()) {
            throw new InvalidSetupException(
                    "polylock.username and polylock.password need polylock.url with hosts, such as redis://host:6379",
                    "set such a URL, or remove them and give the login to the application's connection or Redisson's file");
        }
        String secret = merged(parts, "password", password);
        String login = merged(parts, "user", username) + (secret.isEmpty() ? "" : ":" + secret);
        return parts.group("start") + (login.isEmpty() ? "" : login + "@") + parts.group("rest");
    }

    /** The URL may have the same value already, through a placeholder for the property, and for JDBC as an option. */
    private static String merged(Matcher url, String part, String property) {
        String beforeHosts = Objects.requireNonNullElse(url.group(part), "");
        Matcher option = Pattern.compile("[?&]" + part + "=([^&]*)").matcher(url.group("rest"));
        String given = option.find() ? option.group(1) : beforeHosts;
        if (property.isEmpty() || given.equals(property)) {
            return beforeHosts;
        }
        if (!given.isEmpty()) {
            throw new InvalidSetupException(
                    "polylock.url contains a " + part + " that differs from polylock.username or polylock.password",
                    "remove one of the two");
        }
        return encoded(property);
    }
}

// SPDX-License-Identifier: Apache-2.0
package io.polylock.redissupport.internal;

import io.polylock.spi.BackendUrl;
import java.time.Duration;
import java.util.Optional;
import java.util.Set;

/** Reads the options that the URLs of both Redis backends have. An invalid one causes an {@link IllegalArgumentException}. */
public record UrlOptions(BackendUrl url) {

    public static final int LARGEST_DATABASE = 65_535;
    public static final Set<String> TLS = Set.of("trustStore", "trustStorePassword", "keyStore", "keyStorePassword");

    public static final String VERIFY_HOST = "verifyHost";

    /** The options for a server that loses data. */
    public static final Set<String> DATA_LOSS = Set.of("restoreWithin", "evictable");

    public Optional<String> text(String name) {
        return Optional.ofNullable(url.options().get(name));
    }

    public int pool() {
        return text("pool").map(text -> number("option 'pool'", text, 1, 1_024)).orElse(16);
    }

    public Optional<Integer> connectMillis() {
        return text("connectTimeout").map(text -> number("option 'connectTimeout', in ms,", text, 1, 600_000));
    }

    public Optional<String> clientName() {
        if (text("clientName").filter(given -> !given.matches("[!-~]{1,255}")).isPresent()) {
            throw new IllegalArgumentException(
                    "option 'clientName' must be 1 to 255 visible ASCII characters without blanks");
        }
        return text("clientName");
    }

    /** Returns whether the certificate of a server must contain its host. */
    public boolean verifiesHost() {
        return flag(VERIFY_HOST).orElse(true);
    }

    /** Returns the time for which holders can write their leases back after a restart. */
    public Optional<Duration> restoreWithin() {
        return text("restoreWithin")
                .map(text -> Duration.ofMillis(number("option 'restoreWithin', in ms,", text, 0, 600_000)));
    }

    /** Returns whether a server may grant locks although it evicts them. */
    public boolean isEvictable() {
        return flag("evictable").orElse(false);
    }

    private Optional<Boolean> flag(String name) {
        if (text(name).filter(value -> !value.matches("true|false")).isPresent()) {
            throw new IllegalArgumentException("option '" + name + "' must be true or false");
        }
        return text(name).map(Boolean::parseBoolean);
    }

    /** The path of a trust store or key store. */
    public Optional<String> store(String name) {
        if (text(name).filter(path -> !path.isBlank()).isEmpty()
                && (text(name).isPresent() || text(name + "Password").isPresent())) {
            throw new IllegalArgumentException("option '" + name + "' must name a file");
        }
        return text(name);
    }

    /**
     * Checks that a user has a password.
     *
     * @param rule the end of the message, after "a URL that names"
     */
    public void requirePasswordOf(Optional<String> user, Optional<String> password, String rule) {
        if (user.isPresent() && password.filter(text -> !text.isEmpty()).isEmpty()) {
            throw new IllegalArgumentException("a " + url.scheme() + " URL that names " + rule + ": " + url);
        }
    }

    public int database(String text, int largest) {
        return number("the database in a " + url.scheme() + " URL", text.isEmpty() ? "0" : text, 0, largest);
    }

    public static int number(String what, String text, int least, int most) {
        int number = text.matches("[0-9]{1,9}") ? Integer.parseInt(text) : -1;
        if (number < least || number > most) {
            throw new IllegalArgumentException(
                    what + " must be " + (least == most ? "" + least : least + " to " + most));
        }
        return number;
    }
}

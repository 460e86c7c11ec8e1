// SPDX-License-Identifier: Apache-2.0
package io.polylock.jdbc.internal.driver;

import java.util.List;
import java.util.Optional;

/**
 * The parts of a URL for the driver, and the user and password that preceded its host. They are removed because a driver that does not
 * support {@code user:password@host} would treat that as a host name, and write it into its messages and its log. Immutable.
 *
 * @param subprotocol such as {@code postgresql}
 * @param hostsAndDatabase the hosts and the database
 * @param options each as {@code name=value}, not decoded
 * @param user empty if none precedes the host
 * @param password empty if none precedes the host
 */
public record DriverUrl(
        String subprotocol,
        String hostsAndDatabase,
        List<String> options,
        Optional<String> user,
        Optional<String> password) {

    /** Hides the URL, because its options may contain a password. */
    @Override
    public String toString() {
        return "a jdbc:" + subprotocol + " URL";
    }
}

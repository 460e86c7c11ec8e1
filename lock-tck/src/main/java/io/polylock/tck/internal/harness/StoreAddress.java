// SPDX-License-Identifier: Apache-2.0
package io.polylock.tck.internal.harness;

import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The host and port in the URL of a single server, and the text around them. Immutable.
 *
 * @param before the URL up to the host; may contain a password
 * @param host the name or address
 * @param port the port, or the default port of the scheme
 * @param after the rest of the URL; may contain a password
 */
public record StoreAddress(String before, String host, int port, String after) {

    /** Does not match a scheme with a plus, because clients of a cluster or of sentinels connect to further servers. */
    private static final Pattern ONE_HOST = Pattern.compile(
            "((?:[a-z][a-z0-9.-]*:)*?([a-z][a-z0-9.-]*)://(?:[^/?;]*@)?)([^:/?;,@\\[\\]]+|\\[[^\\]]+])(?::([0-9]{1,5}))?"
                    + "((?:[/?;](?!.*://).*)?)",
            Pattern.CASE_INSENSITIVE | Pattern.DOTALL);

    private static final Map<String, Integer> USUAL_PORTS = Map.of(
            "redis",
            6379,
            "rediss",
            6379,
            "valkey",
            6379,
            "valkeys",
            6379,
            "postgresql",
            5432,
            "mariadb",
            3306,
            "mysql",
            3306,
            "mongodb",
            27017);

    /** Without this option, the driver of MongoDB connects to the address that a replica set gives for its primary. */
    private static final Pattern DIRECT = Pattern.compile("[?&]directConnection=true(&|$)", Pattern.CASE_INSENSITIVE);

    /**
     * Finds the address in a URL. Empty if there is none or more than one, if the port is unknown, or if the client may
     * connect to other addresses.
     */
    public static Optional<StoreAddress> in(String url) {
        Matcher parts = ONE_HOST.matcher(url.strip());
        if (!parts.matches()
                || (parts.group(2).equalsIgnoreCase("mongodb")
                        && !DIRECT.matcher(parts.group(5)).find())) {
            return Optional.empty();
        }
        return Optional.ofNullable(parts.group(4))
                .map(Integer::valueOf)
                .or(() -> Optional.ofNullable(USUAL_PORTS.get(parts.group(2).toLowerCase(Locale.ROOT))))
                .map(port -> new StoreAddress(parts.group(1), parts.group(3), port, parts.group(5)));
    }

    /** The same URL with a port of this machine, such as that of a proxy. */
    public String urlAt(int localPort) {
        return before + "127.0.0.1:" + localPort + after;
    }

    /** Does not show the other parts, because they may contain a password. */
    @Override
    public String toString() {
        return host + ":" + port;
    }
}

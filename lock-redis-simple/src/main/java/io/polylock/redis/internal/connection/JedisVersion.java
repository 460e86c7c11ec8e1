// SPDX-License-Identifier: Apache-2.0
package io.polylock.redis.internal.connection;

import java.util.function.Supplier;

/** Detects a Jedis that is too old. The dependency management of a framework may select such a version. */
public final class JedisVersion {

    private static final String TYPE_OF_JEDIS_7 = "redis.clients.jedis.MultiDbClient";

    private JedisVersion() {}

    /** Throws an {@link IllegalStateException} if the class loader lacks Jedis 7.0 or later, which a URL needs. */
    public static void requireForUrl(ClassLoader loader) {
        try {
            Class.forName(TYPE_OF_JEDIS_7, false, loader);
        } catch (ClassNotFoundException missing) {
            throw new IllegalStateException(
                    "the Jedis on the class path is too old for lock-redis-simple, or there is none; upgrade redis.clients:jedis to 7.0 or later",
                    missing);
        }
    }

    /**
     * Runs code that takes over a client of the application, which needs Jedis 7.4 or later.
     *
     * @throws IllegalStateException if Jedis is too old; the message says how to get another one
     */
    public static <T> T requireForClient(Supplier<T> work) {
        try {
            return work.get();
        } catch (LinkageError missing) {
            if (!String.valueOf(missing.getMessage()).contains("jedis")) {
                throw missing;
            }
            throw new IllegalStateException(
                    "the Jedis on the class path is too old for locks on your own client; upgrade redis.clients:jedis to 7.4 or"
                            + " later, in Spring Boot 4.0 with <jedis.version>8.0.2</jedis.version> in the properties of"
                            + " pom.xml, or ext['jedis.version'] = '8.0.2' in build.gradle",
                    missing);
        }
    }
}

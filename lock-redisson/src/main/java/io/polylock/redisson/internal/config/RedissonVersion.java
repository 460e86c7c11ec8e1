// SPDX-License-Identifier: Apache-2.0
package io.polylock.redisson.internal.config;

/** Detects a Redisson that is too old or missing, which would otherwise fail with a linkage error at the first lock. */
public final class RedissonVersion {

    /** The newest type that the backend needs. */
    private static final String NEWEST_TYPE = "org.redisson.config.DelayStrategy";

    private RedissonVersion() {}

    /** Throws an {@link IllegalStateException} if the class loader has no suitable Redisson. */
    public static void require(ClassLoader loader) {
        try {
            Class.forName(NEWEST_TYPE, false, loader);
        } catch (ClassNotFoundException missing) {
            throw new IllegalStateException(
                    "the Redisson on the class path is too old for lock-redisson, or there is none; upgrade org.redisson:redisson to 3.52 or later",
                    missing);
        }
    }
}

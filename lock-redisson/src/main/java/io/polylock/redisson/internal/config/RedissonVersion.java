// SPDX-License-Identifier: Apache-2.0
package io.polylock.redisson.internal.config;

import io.polylock.engine.internal.support.BestEffort;
import io.polylock.redissupport.internal.OneTimeLog;
import java.io.InputStream;
import java.util.Objects;
import java.util.Properties;

/** Detects a Redisson that is too old or missing, which would otherwise fail with a linkage error at the first lock. */
public final class RedissonVersion {

    /** The newest type that the backend needs. */
    private static final String NEWEST_TYPE = "org.redisson.config.DelayStrategy";

    private static final String POM = "/META-INF/maven/org.redisson/redisson/pom.properties";
    private static final OneTimeLog LOG = new OneTimeLog();

    private RedissonVersion() {}

    /** Throws an {@link IllegalStateException} if the class loader has no suitable Redisson. */
    public static void require(ClassLoader loader) {
        try {
            warnIfUntested(Class.forName(NEWEST_TYPE, false, loader));
        } catch (ClassNotFoundException missing) {
            throw new IllegalStateException(
                    "the Redisson on the class path is too old for lock-redisson, or there is none; upgrade org.redisson:redisson to 3.52 or later",
                    missing);
        }
    }

    /** The backend tells from the calls of Redisson's encoder whether a request was sent, which no API promises. */
    private static void warnIfUntested(Class<?> ofRedisson) {
        Properties pom = new Properties();
        BestEffort.quietly(() -> {
            try (InputStream file = ofRedisson.getResourceAsStream(POM)) {
                pom.load(Objects.requireNonNull(file));
            }
        });
        String version = pom.getProperty("version", "4.");
        if (!version.matches("[34]\\..*")) {
            LOG.warn("lock-redisson uses internals of Redisson 3 and 4, and is not tested with " + version
                    + "; upgrade Polylock, or run its test kit with this version");
        }
    }
}

// SPDX-License-Identifier: Apache-2.0
package io.polylock.redisson.internal.config;

import io.polylock.engine.internal.support.BestEffort;
import io.polylock.redissupport.internal.OneTimeLog;
import java.io.InputStream;
import java.util.Objects;
import java.util.Optional;
import java.util.Properties;
import java.util.regex.Pattern;

/** Detects a Redisson that is too old or missing, which would otherwise fail with a linkage error at the first lock. */
public final class RedissonVersion {

    /** Exists since Redisson 4. It also reveals an older one in a merged jar that has lost the {@link #POM}. */
    private static final String TYPE_OF_REDISSON_4 = "org.redisson.config.DefaultNameMapper";

    private static final String POM = "META-INF/maven/org.redisson/redisson/pom.properties";
    private static final Pattern TOO_OLD = Pattern.compile("[0-3]\\..*|4\\.[0-6]\\..*");
    private static final String REMEDY = "; upgrade org.redisson:redisson to 4.7 or later";
    private static final OneTimeLog LOG = new OneTimeLog();

    private RedissonVersion() {}

    /** Throws an {@link IllegalStateException} if the class loader has no suitable Redisson. */
    public static void require(ClassLoader loader) {
        version(loader).ifPresent(RedissonVersion::check);
        try {
            Class.forName(TYPE_OF_REDISSON_4, false, loader);
        } catch (ClassNotFoundException missing) {
            throw new IllegalStateException(
                    "the Redisson on the class path is too old for lock-redisson, or there is none" + REMEDY, missing);
        }
    }

    private static void check(String version) {
        if (TOO_OLD.matcher(version).matches()) {
            throw new IllegalStateException("Redisson " + version + " is too old for lock-redisson" + REMEDY);
        }
        // The backend tells from the calls of Redisson's encoder whether a request was sent, which no API promises.
        if (!version.startsWith("4.")) {
            LOG.warn("lock-redisson uses internals of Redisson 4, and is not tested with " + version
                    + "; upgrade Polylock, or run its test kit with this version");
        }
    }

    private static Optional<String> version(ClassLoader loader) {
        Properties pom = new Properties();
        BestEffort.quietly(() -> {
            try (InputStream file = loader.getResourceAsStream(POM)) {
                pom.load(Objects.requireNonNull(file));
            }
        });
        return Optional.ofNullable(pom.getProperty("version"));
    }
}

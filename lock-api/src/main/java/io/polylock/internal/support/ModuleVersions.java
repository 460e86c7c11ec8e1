// SPDX-License-Identifier: Apache-2.0
package io.polylock.internal.support;

import java.io.IOException;
import java.io.InputStream;
import java.util.List;
import java.util.Optional;
import java.util.Properties;

/**
 * Refuses modules of Polylock whose version is not that of lock-api. They use internal classes of lock-api, which may change in any
 * version, so a mixture would fail later with a linkage error. All versions call {@link #requireEqual}, so it must never change.
 */
public final class ModuleVersions {

    private static final String API = "lock-api";
    private static final List<String> OTHERS = List.of(
            "lock-redis-simple",
            "lock-redisson",
            "lock-redlock",
            "lock-jdbc",
            "lock-mongodb",
            "lock-tck",
            "lock-micrometer",
            "lock-shedlock",
            "lock-spring-boot-starter");

    private static final ClassValue<Optional<String>> MISMATCH = new ClassValue<>() {
        @Override
        protected Optional<String> computeValue(Class<?> type) {
            return version(API, ModuleVersions.class).flatMap(api -> mismatch(api, type));
        }
    };

    private ModuleVersions() {}

    /**
     * Checks the modules that the class loader of a class finds.
     *
     * @throws IllegalStateException if one of them has another version than lock-api
     */
    public static void requireEqual(Class<?> caller) {
        // One search serves all classes of this loader, because each absent file is sought in every module of the JDK.
        Class<?> key = caller.getClassLoader() == ModuleVersions.class.getClassLoader() ? ModuleVersions.class : caller;
        MISMATCH.get(key).ifPresent(message -> {
            throw new IllegalStateException(message);
        });
    }

    private static Optional<String> mismatch(String apiVersion, Class<?> caller) {
        return OTHERS.stream()
                .flatMap(module -> version(module, caller)
                        .filter(version -> !version.equals(apiVersion))
                        .map(
                                version -> module + " " + version + " does not work with " + API + " " + apiVersion
                                        + ": give all modules of Polylock the same version, for example by importing io.polylock:lock-bom")
                        .stream())
                .findFirst();
    }

    /**
     * Reads the file that Maven puts into each jar. Unlike the manifest, it is also visible on the module path and in a merged jar.
     * Empty if the module or the file is absent.
     */
    private static Optional<String> version(String module, Class<?> caller) {
        ClassLoader loader =
                caller.getClassLoader() == null ? ClassLoader.getSystemClassLoader() : caller.getClassLoader();
        Properties properties = new Properties();
        try (InputStream file =
                loader.getResourceAsStream("META-INF/maven/io.polylock/" + module + "/pom.properties")) {
            if (file != null) {
                properties.load(file);
            }
        } catch (IOException unreadable) {
            return Optional.empty();
        }
        return Optional.ofNullable(properties.getProperty("version"));
    }
}

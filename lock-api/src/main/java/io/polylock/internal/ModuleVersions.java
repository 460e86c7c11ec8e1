// SPDX-License-Identifier: Apache-2.0
package io.polylock.internal;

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
            "lock-engine",
            "lock-redis-simple",
            "lock-redisson",
            "lock-redis-support",
            "lock-redlock",
            "lock-jdbc",
            "lock-mongodb",
            "lock-tck",
            "lock-micrometer",
            "lock-shedlock",
            "lock-spring-integration",
            "lock-spring-boot-starter");

    private static final ClassValue<Optional<String>> MISMATCH = new ClassValue<>() {
        @Override
        protected Optional<String> computeValue(Class<?> type) {
            return mismatch(type);
        }
    };

    private ModuleVersions() {}

    /**
     * Checks the modules that the class loader of a class finds.
     *
     * @throws IllegalStateException if one of them has another version than lock-api
     */
    @SuppressWarnings("ReferenceEquality")
    public static void requireEqual(Class<?> caller) {
        // One search serves all classes of this loader, because each absent file is sought in every module of the JDK.
        Class<?> key = caller.getClassLoader() == ModuleVersions.class.getClassLoader() ? ModuleVersions.class : caller;
        Optional<String> mismatch = MISMATCH.get(key);
        if (mismatch.isPresent()) {
            throw new IllegalStateException(mismatch.get());
        }
    }

    private static Optional<String> mismatch(Class<?> caller) {
        Optional<String> api = version(API, ModuleVersions.class);
        for (String module : OTHERS) {
            Optional<String> version = version(module, caller);
            if (api.isPresent() && version.isPresent() && !version.equals(api)) {
                return Optional.of(
                        module + " " + version.get() + " does not work with " + API + " " + api.get()
                                + ": give all modules of Polylock the same version, for example by importing io.polylock:lock-bom");
            }
        }
        return Optional.empty();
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

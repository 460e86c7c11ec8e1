// SPDX-License-Identifier: Apache-2.0
package io.polylock.checks;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.File;
import java.io.IOException;
import java.io.InputStream;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;

/** Modules of different versions on one class path are refused before they can fail with a linkage error. */
class MixedVersionsTest {

    @TempDir
    private Path directory;

    /** Returns the class path of the tests, on which lock-api and another module have these versions. */
    private URLClassLoader classPath(String apiVersion, String module, String version) throws IOException {
        for (Map.Entry<String, String> each :
                Map.of("lock-api", apiVersion, module, version).entrySet()) {
            Path ofModule = Files.createDirectories(directory.resolve("META-INF/maven/io.polylock/" + each.getKey()));
            Files.writeString(ofModule.resolve("pom.properties"), "version=" + each.getValue());
        }
        List<URL> urls = new ArrayList<>();
        for (String entry : System.getProperty("java.class.path").split(File.pathSeparator, -1)) {
            urls.add(Path.of(entry).toUri().toURL());
        }
        return new URLClassLoader(urls.toArray(URL[]::new), ClassLoader.getPlatformClassLoader()) {
            @Override
            public InputStream getResourceAsStream(String name) {
                if (!name.startsWith("META-INF/maven/")) {
                    return super.getResourceAsStream(name);
                }
                try {
                    return Files.newInputStream(directory.resolve(name));
                } catch (IOException absent) {
                    return InputStream.nullInputStream();
                }
            }
        };
    }

    private static Object open(ClassLoader loader) throws ReflectiveOperationException {
        return loader.loadClass("io.polylock.LockManager")
                .getMethod("open", String.class)
                .invoke(null, "memory:versions");
    }

    static Stream<String> modulesOfTheBom() throws IOException {
        String bom = Files.readString(Path.of(System.getProperty("polylock.root"), "lock-bom/pom.xml"));
        return Pattern.compile("<artifactId>(lock-(?!api|bom).+)</artifactId>")
                .matcher(bom)
                .results()
                .map(match -> match.group(1));
    }

    @ParameterizedTest
    @MethodSource("modulesOfTheBom")
    void aManagerNamesBothVersions(String module) throws IOException {
        try (URLClassLoader loader = classPath("1.0.0", module, "1.1.0")) {
            assertThatThrownBy(() -> open(loader))
                    .cause()
                    .isInstanceOf(IllegalStateException.class)
                    .hasMessageStartingWith(module + " 1.1.0 does not work with lock-api 1.0.0: ");
        }
    }

    /** The arguments are null, so the check must come before anything else. */
    @ParameterizedTest
    @CsvSource({
        "lock-redis-simple, io.polylock.redis.RedisLockBackend",
        "lock-redisson, io.polylock.redisson.RedissonLockBackend",
        "lock-redlock, io.polylock.redlock.RedlockBackend",
        "lock-jdbc, io.polylock.jdbc.JdbcLockBackend"
    })
    void aBackendOnAClientOfTheApplicationNamesBothVersions(String module, String backend) throws Exception {
        try (URLClassLoader loader = classPath("1.1.0", module, "1.0.0")) {
            assertThat(loader.loadClass(backend).getMethods())
                    .filteredOn(method -> method.getName().equals("of"))
                    .isNotEmpty()
                    .allSatisfy(of -> assertThatThrownBy(() -> of.invoke(null, new Object[of.getParameterCount()]))
                            .cause()
                            .hasMessageStartingWith(module + " 1.0.0 does not work with lock-api 1.1.0: "));
        }
    }

    @Test
    void equalVersionsAreAccepted() throws Exception {
        try (URLClassLoader loader = classPath("1.1.0", "lock-jdbc", "1.1.0");
                AutoCloseable manager = (AutoCloseable) open(loader)) {
            assertThat(manager.getClass().getClassLoader()).isSameAs(loader);
        }
    }
}

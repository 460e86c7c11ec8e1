// SPDX-License-Identifier: Apache-2.0
package io.polylock.engine.internal.discovery;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.polylock.LockManager;
import io.polylock.memory.MemoryLockBackend;
import io.polylock.spi.BackendUrl;
import io.polylock.spi.LockBackend;
import io.polylock.spi.LockBackendFactory;
import java.io.File;
import java.io.IOException;
import java.net.MalformedURLException;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Collections;
import java.util.Enumeration;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class DiscoveryTest {

    @TempDir
    private Path directory;

    @Test
    void findsTheBackendOfAScheme() {
        try (LockBackend backend = LockBackend.open(BackendUrl.parse("memory:found"))) {
            assertThat(backend).isInstanceOf(MemoryLockBackend.class);
        }
    }

    @Test
    void refusesAnUnknownSchemeAndNamesTheKnownOnes() {
        assertThatThrownBy(() -> LockBackend.open(BackendUrl.parse("ftp://me:secret@h")))
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessage("no backend on the class path opens ftp URLs; found: memory");
    }

    @ParameterizedTest
    @CsvSource({
        "redis://h, lock-redis-simple",
        "valkeys+cluster://h, lock-redis-simple",
        "redissons://h, lock-redisson",
        "jdbc:postgresql://h/d, lock-jdbc"
    })
    void refusesTheSchemeOfAMissingArtifactAndNamesTheArtifact(String url, String artifact) {
        assertThatThrownBy(() -> LockBackend.open(BackendUrl.parse(url)))
                .hasMessageEndingWith("; add io.polylock:" + artifact);
    }

    /** A tool that merges several jars into one can keep the service file of only one of them. */
    @Test
    void findsABackendOfThisProjectWithoutItsServiceFile() throws Exception {
        try (MergedJar merged = new MergedJar();
                AutoCloseable manager =
                        inContext(merged, () -> (AutoCloseable) merged.loadClass("io.polylock.LockManager")
                                .getMethod("open", String.class)
                                .invoke(null, "memory:merged"))) {
            assertThat(manager.getClass().getClassLoader()).isSameAs(merged);
        }
    }

    @Test
    void refusesTwoFactoriesForOneSchemeAndNamesThem() throws Exception {
        assertThatThrownBy(() -> withServices("twice:a", FirstFactory.class.getName(), SecondFactory.class.getName()))
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessageContainingAll(
                        "more than one backend opens twice URLs",
                        FirstFactory.class.getName(),
                        SecondFactory.class.getName());
    }

    @ParameterizedTest
    @CsvSource({
        "sql:one://h, Several Other General, Several",
        "sql:other://h, Several Other General, Other",
        "sql:third://h, Several Other General, General",
        "sql:third://h, Several Other, Several"
    })
    void selectsAFactoryByTheSubprotocol(String url, String factories, String selected) {
        String[] names = Stream.of(factories.split(" ", -1))
                .map(name -> DiscoveryTest.class.getName() + "$" + name)
                .toArray(String[]::new);

        assertThatThrownBy(() -> withServices(url, names)).hasMessage(selected);
    }

    public static final class Several implements LockBackendFactory {
        @Override
        public Set<String> schemes() {
            return Set.of("sql", "sql:one", "sql:two");
        }

        @Override
        public LockBackend open(BackendUrl url) {
            throw new IllegalArgumentException("Several");
        }
    }

    public static final class Other implements LockBackendFactory {
        @Override
        public Set<String> schemes() {
            return Set.of("sql:other");
        }

        @Override
        public LockBackend open(BackendUrl url) {
            throw new IllegalArgumentException("Other");
        }
    }

    public static final class General implements LockBackendFactory {
        @Override
        public Set<String> schemes() {
            return Set.of("sql");
        }

        @Override
        public LockBackend open(BackendUrl url) {
            throw new IllegalArgumentException("General");
        }
    }

    @Test
    void acceptsAFactoryThatIsListedTwice() throws Exception {
        try (LockBackend backend =
                withServices("twice:a", FirstFactory.class.getName(), FirstFactory.class.getName())) {
            assertThat(backend).isInstanceOf(MemoryLockBackend.class);
        }
    }

    @Test
    void findsABackendAlthoughAnotherFactoryCannotBeLoaded() throws Exception {
        try (LockBackend backend = withServices("twice:a", "no.such.Factory", FirstFactory.class.getName())) {
            assertThat(backend).isInstanceOf(MemoryLockBackend.class);
        }
    }

    @Test
    void namesAFactoryThatCannotBeLoadedIfNoOtherOpensTheUrl() {
        assertThatThrownBy(() -> withServices("absent:a", "no.such.Factory"))
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessageContainingAll("no backend on the class path opens absent URLs", "no.such.Factory");
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void findsTheBackendsOfThisProjectWithAnyContextClassLoader(boolean none) throws Exception {
        ClassLoader context = none ? null : ClassLoader.getPlatformClassLoader();
        try (LockBackend backend = inContext(context, () -> LockBackend.open(BackendUrl.parse("memory:found")))) {
            assertThat(backend).isInstanceOf(MemoryLockBackend.class);
        }
    }

    private LockBackend withServices(String url, String... factories) throws Exception {
        Path services = directory.resolve("META-INF/services");
        Files.createDirectories(services);
        Files.writeString(services.resolve(LockBackendFactory.class.getName()), String.join("\n", factories));
        URL[] classPath = {directory.toUri().toURL()};
        try (URLClassLoader loader = new URLClassLoader(classPath, DiscoveryTest.class.getClassLoader())) {
            return inContext(loader, () -> LockBackend.open(BackendUrl.parse(url)));
        }
    }

    private static <T> T inContext(@org.jspecify.annotations.Nullable ClassLoader loader, Callable<T> work)
            throws Exception {
        Thread thread = Thread.currentThread();
        ClassLoader before = thread.getContextClassLoader();
        thread.setContextClassLoader(loader);
        try {
            return work.call();
        } finally {
            thread.setContextClassLoader(before);
        }
    }

    /** A class loader with the class path of this test but without service files. */
    private static final class MergedJar extends URLClassLoader {

        MergedJar() {
            super(
                    Stream.of(System.getProperty("java.class.path").split(File.pathSeparator))
                            .map(MergedJar::url)
                            .toArray(URL[]::new),
                    ClassLoader.getPlatformClassLoader());
        }

        private static URL url(String entry) {
            try {
                return Path.of(entry).toUri().toURL();
            } catch (MalformedURLException e) {
                throw new IllegalStateException(e);
            }
        }

        @Override
        public Enumeration<URL> getResources(String name) throws IOException {
            return name.startsWith("META-INF/services/") ? Collections.emptyEnumeration() : super.getResources(name);
        }
    }

    /** A factory for the scheme {@code twice}. */
    public static final class FirstFactory implements LockBackendFactory {

        @Override
        public Set<String> schemes() {
            return Set.of("twice");
        }

        @Override
        public LockBackend open(BackendUrl url) {
            return MemoryLockBackend.create();
        }
    }

    /** Another factory for the same scheme. */
    public static final class SecondFactory implements LockBackendFactory {

        @Override
        public Set<String> schemes() {
            return Set.of("twice");
        }

        @Override
        public LockBackend open(BackendUrl url) {
            return MemoryLockBackend.create();
        }
    }

    @ParameterizedTest
    @CsvSource({
        "redis-cluster://h, write redis+cluster://host:port",
        "rediss-sentinel://h/x, 'write rediss+sentinel://host:port,host:port/service'",
        "redis+unix:///run/redis.sock, a client with a socket factory",
        "unix:///run/redis.sock, a client with a socket factory",
        "mysql://me:hunter2@h/db, write jdbc:mysql://host:port/database",
        "postgres://me:hunter2@h/db, write jdbc:postgresql://host:port/database",
        "postgresql+asyncpg://me:hunter2@h/db, write jdbc:postgresql://host:port/database"
    })
    void refusesAUrlOfAnotherToolAndShowsTheRightOne(String url, String hint) {
        assertThatThrownBy(() -> LockManager.open(url))
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessageContaining(hint)
                .hasMessageNotContaining("hunter2");
    }
}

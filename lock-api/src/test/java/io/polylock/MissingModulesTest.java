// SPDX-License-Identifier: Apache-2.0
package io.polylock;

import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;

import io.polylock.spi.BackendUrl;
import io.polylock.spi.LockBackend;
import io.polylock.spi.LockBackendFactory;
import java.io.IOException;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The tests of this module have neither the engine nor a backend on their class path. */
public class MissingModulesTest {

    @ParameterizedTest
    @CsvSource({
        "redis://localhost, redis, lock-redis-simple",
        "jdbc:postgresql://localhost/shop, jdbc, lock-jdbc",
        "memory:test, memory, lock-engine"
    })
    void openNamesTheModuleOfTheUrl(String url, String scheme, String module) {
        assertThatIllegalArgumentException()
                .isThrownBy(() -> LockManager.open(url))
                .withMessage("no backend on the class path opens %s URLs; add io.polylock:%s", scheme, module);
    }

    @Test
    void openNamesTheEngineBeforeItOpensABackendThatLacksIt(@TempDir Path classes) throws IOException {
        Path services = Files.createDirectories(classes.resolve("META-INF/services"));
        Files.writeString(services.resolve(LockBackendFactory.class.getName()), OutsideFactory.class.getName());
        ClassLoader before = Thread.currentThread().getContextClassLoader();
        try (URLClassLoader loader =
                new URLClassLoader(new URL[] {classes.toUri().toURL()}, before)) {
            Thread.currentThread().setContextClassLoader(loader);
            assertThatIllegalStateException()
                    .isThrownBy(() -> LockManager.open("outside://localhost"))
                    .withMessage("the engine of Polylock is not on the class path; add io.polylock:lock-engine");
        } finally {
            Thread.currentThread().setContextClassLoader(before);
        }
    }

    public static final class OutsideFactory implements LockBackendFactory {
        @Override
        public Set<String> schemes() {
            return Set.of("outside");
        }

        @Override
        public LockBackend open(BackendUrl url) {
            throw new AssertionError("nobody would close this backend");
        }
    }
}

// SPDX-License-Identifier: Apache-2.0
package io.polylock.jdbc;

import static org.assertj.core.api.Assertions.assertThat;

import io.polylock.servers.testing.ReplacedLibrary;
import io.polylock.spi.BackendUrl;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.postgresql.ds.PGSimpleDataSource;

class LibraryVersionsTest {

    @ParameterizedTest
    @CsvSource({"HikariCP.jar, HikariCP 7.0", "postgresql.jar, PostgreSQL's driver 42.7"})
    void anOlderLibraryEndsTheStart(String jar, String lowest) throws Exception {
        for (Class<? extends Runnable> start : List.of(ByUrl.class, OnDataSource.class)) {
            assertThat(ReplacedLibrary.failureWith(Path.of("target", "unsupported", jar), start))
                    .isInstanceOf(IllegalStateException.class)
                    .hasMessageStartingWith("lock-jdbc needs " + lowest + " or later");
        }
    }

    @Test
    void aUrlOfMySqlIgnoresTheDriverOfPostgresql() throws Exception {
        assertThat(ReplacedLibrary.failureWith(
                        Path.of("target", "unsupported", "postgresql.jar"), ByWrongMySqlUrl.class))
                .hasMessageNotContaining("PostgreSQL");
    }

    /** Fails with or without MySQL's driver, but only after the check of the libraries. */
    public static final class ByWrongMySqlUrl implements Runnable {
        @Override
        public void run() {
            new JdbcLockBackendFactory()
                    .open(BackendUrl.parse("jdbc:mysql://localhost/shop?polylock.pool=0"))
                    .close();
        }
    }

    public static final class ByUrl implements Runnable {
        @Override
        public void run() {
            new JdbcLockBackendFactory()
                    .open(BackendUrl.parse("jdbc:postgresql://localhost/shop"))
                    .close();
        }
    }

    public static final class OnDataSource implements Runnable {
        @Override
        public void run() {
            JdbcLockBackend.of(new PGSimpleDataSource()).close();
        }
    }
}

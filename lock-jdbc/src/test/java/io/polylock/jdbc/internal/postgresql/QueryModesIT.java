// SPDX-License-Identifier: Apache-2.0
package io.polylock.jdbc.internal.postgresql;

import io.polylock.jdbc.JdbcLockBackend;
import io.polylock.servers.PostgresServer;
import java.util.Locale;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The query modes of the driver. Some proxies need one of them. */
class QueryModesIT {

    private static PostgresServer server;

    @BeforeAll
    static void start() {
        server = PostgresServer.start();
    }

    @AfterAll
    static void stop() {
        server.close();
    }

    @ParameterizedTest
    @ValueSource(strings = {"simple", "extended", "extendedForPrepared", "extendedCacheEverything"})
    void everyOperationWorks(String mode) throws Exception {
        try (JdbcLockBackend backend = PatientUrl.backend(server.url() + "&polylock.createTable=true&preferQueryMode="
                + mode + "&polylock.table=" + mode.toLowerCase(Locale.ROOT))) {
            AllOperations.assertWork(backend);
        }
    }
}

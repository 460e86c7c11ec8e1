// SPDX-License-Identifier: Apache-2.0
package io.polylock.jdbc.internal.postgresql;

import static io.polylock.servers.testing.TestRequests.fresh;
import static io.polylock.servers.testing.TestRequests.granted;
import static org.assertj.core.api.Assertions.assertThat;

import io.polylock.jdbc.Firewall;
import io.polylock.jdbc.HostListScenarios;
import io.polylock.jdbc.Outages;
import io.polylock.jdbc.Pool;
import io.polylock.servers.PostgresPair;
import io.polylock.servers.PostgresServer;
import io.polylock.servers.testing.Eventually;
import java.io.IOException;
import java.time.Duration;
import java.util.stream.Stream;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestFactory;

@Tag("gate")
class PostgresHostListIT {

    private static final String RESET = "ALTER SYSTEM RESET default_transaction_read_only";

    @TestFactory
    Stream<DynamicTest> scenarios() {
        return HostListScenarios.on(() -> new Postgres(PostgresServer.start()));
    }

    @Test
    void aStandbyThatWasNeverReachedTakesOverByItsTimeline() throws IOException {
        try (PostgresPair pair = PostgresPair.start();
                Firewall standby = new Firewall(pair.urlAt(1))) {
            String url = pair.urlOfBoth().replace("127.0.0.1:" + pair.replicaPort(), Firewall.address(standby.url()));
            try (Pool.Client client = Pool.OWN.open(url + "&targetServerType=primary", 2)) {
                long before = granted(client.backend(), fresh("before"));
                pair.killPrimary();
                pair.promoteReplica();
                standby.leadTo(pair.urlAt(pair.replicaPort()));

                assertThat(granted(client.backend(), fresh("after"))).isGreaterThan(before);
            }
        }
    }

    @Test
    void theBackendLeavesAPrimaryWhoseSynchronousStandbyWasPromoted() {
        try (PostgresPair pair = PostgresPair.start();
                Pool.Client client = Pool.OWN.open(pair.urlOfBoth(), 2)) {
            pair.cutOffPrimary();
            pair.promoteReplica();

            assertThat(granted(client.backend(), Outages.unused(Duration.ofSeconds(2))))
                    .isPositive();
        }
    }

    private record Postgres(PostgresServer server) implements HostListScenarios.Server {

        @Override
        public String url() {
            return server.url();
        }

        @Override
        public void demote() {
            try (Admin admin = Admin.of(server)) {
                admin.run("ALTER SYSTEM SET default_transaction_read_only = on", "SELECT pg_reload_conf()");
                awaitReadOnly(admin, "on");
            }
        }

        @Override
        public void promote() {
            try (Admin admin = Admin.of(server)) {
                admin.run(RESET, "SELECT pg_reload_conf()");
                awaitReadOnly(admin, "off");
            }
        }

        private static void awaitReadOnly(Admin admin, String value) {
            Eventually.until(
                    Outages.PATIENCE,
                    () -> admin.ask("SHOW default_transaction_read_only").equals(value));
        }

        @Override
        public void kill() {
            try (Admin admin = Admin.of(server)) {
                admin.run(RESET);
            }
            server.kill();
        }

        @Override
        public void restart() {
            server.restart();
        }

        @Override
        public void close() {
            server.close();
        }
    }
}

// SPDX-License-Identifier: Apache-2.0
package io.polylock.jdbc.internal.mysql;

import io.polylock.jdbc.HostListScenarios;
import io.polylock.servers.MySqlServer;
import java.util.stream.Stream;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.TestFactory;

@Tag("mysql")
class MySqlHostListIT {

    @TestFactory
    Stream<DynamicTest> scenarios() {
        return HostListScenarios.on(() -> new MySql(MySqlServer.start()));
    }

    private record MySql(MySqlServer server) implements HostListScenarios.Server {

        @Override
        public String url() {
            return server.url();
        }

        @Override
        public void demote() {
            server.execute("SET GLOBAL read_only = ON");
        }

        @Override
        public void promote() {
            server.execute("SET GLOBAL read_only = OFF");
        }

        @Override
        public void kill() {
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

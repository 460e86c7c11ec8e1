// SPDX-License-Identifier: Apache-2.0
package io.polylock.jdbc;

import static org.assertj.core.api.Assertions.assertThat;

import io.polylock.servers.MySqlServer;
import java.sql.Connection;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestFactory;

@Tag("mysql")
class MySqlFenceIT {

    @AutoClose
    private static final MySqlServer SERVER = MySqlServer.start();

    @TestFactory
    Stream<DynamicTest> rules() {
        return FenceScenarios.on(SERVER.url());
    }

    @Test
    void anotherDatabaseHasAnotherFence() throws Exception {
        SERVER.execute("CREATE DATABASE tenant");
        try (FenceFixture db = new FenceFixture(SERVER.url());
                Connection other = SERVER.connectAsAdmin()) {
            Claim claim = db.fence.claim(db.begin().getConnection(), FenceFixture.PATIENCE, List.of(db.lease("a")));
            other.setCatalog("tenant");
            assertThat(claim.covers(other)).isFalse();
        }
    }
}

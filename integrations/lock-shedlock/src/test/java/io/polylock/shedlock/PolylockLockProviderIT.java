// SPDX-License-Identifier: Apache-2.0
package io.polylock.shedlock;

import io.polylock.servers.PostgresServer;
import io.polylock.servers.RedisServer;
import java.util.stream.Stream;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.TestFactory;

class PolylockLockProviderIT {

    @TestFactory
    Stream<DynamicTest> followsTheRulesOfShedLockOnRedis() {
        RedisServer server = RedisServer.start();
        return ProviderRules.on(server.url()).onClose(server::close);
    }

    @TestFactory
    Stream<DynamicTest> followsTheRulesOfShedLockOnPostgres() {
        PostgresServer server = PostgresServer.start();
        return ProviderRules.on(server.url() + "&polylock.createTable=true").onClose(server::close);
    }

    @TestFactory
    @Tag("gate")
    Stream<DynamicTest> endsLocksAsShedLockExpectsOnRedis() {
        RedisServer server = RedisServer.start();
        return ProviderRules.withExpiryOn(server.url()).onClose(server::close);
    }

    @TestFactory
    @Tag("gate")
    Stream<DynamicTest> endsLocksAsShedLockExpectsOnPostgres() {
        PostgresServer server = PostgresServer.start();
        return ProviderRules.withExpiryOn(server.url() + "&polylock.createTable=true")
                .onClose(server::close);
    }
}

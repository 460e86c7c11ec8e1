// SPDX-License-Identifier: Apache-2.0
package io.polylock.shedlock;

import static org.assertj.core.api.Assertions.assertThat;

import com.mongodb.client.MongoClient;
import com.mongodb.client.MongoClients;
import io.polylock.LockManager;
import io.polylock.ManagerOptions;
import io.polylock.servers.MongoServer;
import java.time.Duration;
import java.util.List;
import java.util.stream.Stream;
import net.javacrumbs.shedlock.core.LockConfiguration;
import net.javacrumbs.shedlock.core.LockProvider;
import net.javacrumbs.shedlock.core.SimpleLock;
import net.javacrumbs.shedlock.provider.mongo.MongoLockProvider;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestFactory;

/** The provider on MongoDB, alone and beside ShedLock's own provider in the same database. */
@Tag("mongodb")
class MongoProviderIT {

    private static MongoServer server;

    @BeforeAll
    static void start() {
        server = MongoServer.start();
    }

    @AfterAll
    static void stop() {
        server.close();
    }

    @TestFactory
    Stream<DynamicTest> followsTheRulesOfShedLock() {
        return Stream.concat(ProviderRules.on(server.url()), ProviderRules.withExpiryOn(server.url()));
    }

    @Test
    void aMigratingProviderExcludesTheOldAndTheNewOne() {
        ManagerOptions options = ManagerOptions.DEFAULTS.withAnswerWithin(Duration.ofSeconds(10));
        try (MongoClient client = MongoClients.create(server.url());
                LockManager here = LockManager.open(server.url(), options);
                LockManager elsewhere = LockManager.open(server.url(), options)) {
            LockProvider old = new MongoLockProvider(client.getDatabase("polylock"));
            LockProvider migrating = new MigratingLockProvider(old, new PolylockLockProvider(here));
            LockConfiguration job = ProviderRules.job("migrating", Duration.ofHours(1), Duration.ZERO);

            for (LockProvider other : List.of(old, new PolylockLockProvider(elsewhere))) {
                SimpleLock running = other.lock(job).orElseThrow();
                assertThat(migrating.lock(job)).isEmpty();
                running.unlock();

                running = migrating.lock(job).orElseThrow();
                assertThat(other.lock(job)).isEmpty();
                running.unlock();
            }
        }
    }
}

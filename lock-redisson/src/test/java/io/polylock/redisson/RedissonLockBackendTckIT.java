// SPDX-License-Identifier: Apache-2.0
package io.polylock.redisson;

import io.polylock.servers.LockServer;
import io.polylock.servers.RedisFaults;
import io.polylock.spi.LockBackend;
import io.polylock.tck.FaultInjector;
import io.polylock.tck.LockBackendTck;
import java.util.Optional;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;

/** Runs the test kit on one Redis server. */
class RedissonLockBackendTckIT extends LockBackendTck {

    private static LockServer server;
    private static FaultInjector faults;

    @BeforeAll
    static void startRedis() {
        server = RedisFaults.serverForTests();
        faults = RedisFaults.on(server, new RedissonFixture());
    }

    @AfterAll
    static void stopRedis() {
        server.close();
    }

    @Override
    protected LockBackend createBackend() {
        return new RedissonFixture().open(server.url());
    }

    @Override
    protected Optional<LockBackend> createUnreachableBackend() {
        return Optional.of(new RedissonFixture().open("redis://127.0.0.1:1"));
    }

    @Override
    protected Optional<LockBackend> createBackendWithWrongPassword() {
        return Optional.of(new RedissonFixture().open(server.url().replaceFirst("//(.*@)?", "//unknown:wrong@")));
    }

    @Override
    protected FaultInjector faults() {
        return faults;
    }

    @Override
    protected Optional<String> url() {
        // the first connection of a new process may take seconds on a busy machine
        return Optional.of(RedissonFixture.url(server.url()) + "?connectTimeout=10000");
    }
}

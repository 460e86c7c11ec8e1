// SPDX-License-Identifier: Apache-2.0
package io.polylock.mistakes;

import io.polylock.servers.JdbcBackendUnderTest;
import io.polylock.servers.LockServer;
import io.polylock.servers.PostgresFaults;
import io.polylock.servers.RedisBackendUnderTest;
import io.polylock.servers.RedisFaults;
import io.polylock.spi.LockBackend;
import io.polylock.spi.LockName;
import io.polylock.tck.FaultInjector;
import io.polylock.tck.NotVerifiedException;
import java.net.URI;

/** Connects a design to the hooks that the guide for authors offers. */
record PlainHooks(Design design) implements RedisBackendUnderTest, JdbcBackendUnderTest {

    /** Runs rules on a server of their own, which they may break. */
    KitRun run(String rules) {
        boolean onRedis = design.store == Design.Store.REDIS;
        try (LockServer server = onRedis ? RedisFaults.serverForTests() : PostgresFaults.serverForTests()) {
            String url = design.urlAt(portOf(server.url()));
            PlainTck.HOOKS.put(url, onRedis ? RedisFaults.on(server, this) : PostgresFaults.on(server, this));
            try {
                return KitRun.of(url, rules);
            } finally {
                PlainTck.HOOKS.remove(url);
            }
        }
    }

    private static int portOf(String url) {
        return URI.create(url.replace("jdbc:", "")).getPort();
    }

    @Override
    public LockBackend open(String url) {
        return new PlainBackend(design, portOf(url));
    }

    @Override
    public FaultInjector.Pool exhaust(String url) {
        throw new NotVerifiedException("access to the pool");
    }

    @Override
    public void createTable(String url) {
        PostgresSession.createTable(design, portOf(url));
    }

    @Override
    public String lockKey(LockName name) {
        return name.value();
    }

    @Override
    public String counterKey(LockName name) {
        throw new AssertionError("the backend has no fencing counter");
    }

    @Override
    public String counter(String token) {
        return token;
    }
}

// SPDX-License-Identifier: Apache-2.0
package com.example.transfer;

import io.polylock.servers.RedisServer;

/** The store of the locks. */
final class RedisLocks implements AutoCloseable {

    private final RedisServer server = RedisServer.start();

    String url() {
        return server.url();
    }

    boolean isLocked(long account) {
        return server.ask("EXISTS", key(account)).contains("1");
    }

    void delete(long account) {
        server.ask("DEL", key(account));
    }

    void flush() {
        server.ask("FLUSHALL");
    }

    private static String key(long account) {
        return "lock:accounts/" + account;
    }

    @Override
    public void close() {
        server.close();
    }
}

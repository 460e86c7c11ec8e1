// SPDX-License-Identifier: Apache-2.0
package com.example.transfer;

import io.polylock.servers.RedisSentinels;
import io.polylock.servers.RedisServer;
import io.polylock.servers.RedisServerOptions;

/** The store of the locks: Redis with a replica and sentinels. It can fail over once. */
final class RedisLocks implements AutoCloseable {

    private final RedisSentinels sentinels = RedisSentinels.start(RedisServerOptions.DEFAULTS);
    private RedisServer master = sentinels.master();

    String url() {
        return sentinels.url();
    }

    /** Returns true if the current master has a grant for this account. */
    boolean isLocked(long account) {
        return master.ask("EXISTS", "lock:accounts/" + account).contains("1");
    }

    void flush() {
        master.ask("FLUSHALL");
    }

    /** Disconnects the replica from the master. A wrong password keeps it from connecting again. */
    void stopReplication() {
        sentinels.replica().ask("CONFIG", "SET", "masterauth", "wrong");
        master.ask("CLIENT", "KILL", "TYPE", "replica");
    }

    /** Lets the sentinels promote the replica. */
    void failOver() {
        sentinels.changePlaces();
        master = sentinels.replica();
    }

    @Override
    public void close() {
        sentinels.close();
    }
}

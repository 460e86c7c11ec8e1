// SPDX-License-Identifier: Apache-2.0
package io.polylock.redis;

import static org.assertj.core.api.Assertions.assertThat;

import com.sun.management.ThreadMXBean;
import io.polylock.DistributedLock;
import io.polylock.LockManager;
import io.polylock.redissupport.internal.ReplyValues;
import io.polylock.servers.RedisServer;
import io.polylock.servers.ServerProxy;
import io.polylock.servers.testing.TestManagers;
import java.lang.management.ManagementFactory;
import java.time.Duration;
import org.junit.jupiter.api.Test;
import redis.clients.jedis.Protocol.Command;

/** The cost of an uncontended lock in numbers that do not depend on the machine. */
class CostsIT {

    private static final int CYCLES = 100;
    private static final Duration PATIENCE = Duration.ofSeconds(30);

    @Test
    void anUncontendedLockCostsTwoRequestsAndElevenCommands() throws InterruptedException {
        try (RedisServer server = RedisServer.start();
                ServerProxy proxy = ServerProxy.to(server);
                LockManager locks = TestManagers.open(proxy.url())) {
            cycles(locks.lock("costs"), 1);
            proxy.forgetRequests();
            long before = commands(server);

            cycles(locks.lock("costs"), CYCLES);

            long commands = commands(server) - before; // INFO adds a few commands
            // Each of the two scripts has a checked and a plain form, and each form is sent as text once.
            assertThat(proxy.requests())
                    .hasSize(2 * CYCLES)
                    .isSubsetOf("EVALSHA", "EVAL")
                    .filteredOn("EVAL"::equals)
                    .hasSizeLessThanOrEqualTo(3);
            // GET, TIME, GET, SET, SET and GET, PTTL, DEL, LPOP, within two EVALSHA
            assertThat(commands / CYCLES).isEqualTo(11);
        }
    }

    /**
     * Jedis allocates 1.6 KB of it. The limit is generous, because the JIT compiler does not always remove the same allocations.
     */
    @Test
    void anUncontendedLockAllocatesAFewKilobytes() throws InterruptedException {
        ThreadMXBean threads = (ThreadMXBean) ManagementFactory.getThreadMXBean();
        try (RedisServer server = RedisServer.start();
                LockManager locks = TestManagers.open(server.url())) {
            DistributedLock lock = locks.lock("costs");
            cycles(lock, 5_000);
            long before = threads.getCurrentThreadAllocatedBytes();

            cycles(lock, 5_000);

            assertThat((threads.getCurrentThreadAllocatedBytes() - before) / 5_000)
                    .isBetween(1_000L, 9_000L);
        }
    }

    private static void cycles(DistributedLock lock, int count) throws InterruptedException {
        for (int i = 0; i < count; i++) {
            lock.acquire(PATIENCE).close();
        }
    }

    private static long commands(RedisServer server) {
        String stats = ReplyValues.text(RedisCommands.ask(server, Command.INFO, "stats"));
        return Long.parseLong(stats.replaceAll("(?s).*total_commands_processed:(\\d+).*", "$1"));
    }
}

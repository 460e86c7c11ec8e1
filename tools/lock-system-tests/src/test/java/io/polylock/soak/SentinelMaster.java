// SPDX-License-Identifier: Apache-2.0
package io.polylock.soak;

import io.polylock.servers.RedisSentinels;
import io.polylock.servers.RedisServer;
import io.polylock.servers.testing.Eventually;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.locks.LockSupport;
import redis.clients.jedis.DefaultJedisClientConfig;
import redis.clients.jedis.HostAndPort;
import redis.clients.jedis.Jedis;
import redis.clients.jedis.JedisClientConfig;
import redis.clients.jedis.exceptions.JedisException;

/**
 * Causes faults of the current master behind sentinels. Each fault ends only when there is a master with a replica,
 * because until then no other server may fail. Used by one thread.
 */
final class SentinelMaster {

    private static final Duration LIMIT = Duration.ofSeconds(90);
    private static final Duration POLL = Duration.ofMillis(50);
    private static final JedisClientConfig CONFIG = DefaultJedisClientConfig.builder()
            .timeoutMillis(500)
            .autoNegotiateProtocol(false)
            .build();

    private final RedisSentinels servers;
    private RedisServer broken;

    SentinelMaster(RedisSentinels servers) {
        this.servers = servers;
        this.broken = servers.master();
    }

    ServerControl node() {
        return new ServerControl(
                servers.master().port(), this::pause, this::resume, this::kill, this::restart, this::failOver);
    }

    private void pause() {
        broken = followed();
        broken.pause();
    }

    private void resume() {
        broken.resume();
        var _ = followed();
    }

    /**
     * Returns when the other server is the master. If the killed server came back before that, it would be the master
     * without its data.
     */
    private void kill() {
        broken = followed();
        broken.kill();
        servers.awaitMaster(broken == servers.master() ? servers.replica() : servers.master());
    }

    private void restart() {
        broken.restart();
        var _ = followed();
    }

    /** A sentinel refuses the command until it has seen that the replica is back. */
    private void failOver() {
        RedisServer successor = followed() == servers.master() ? servers.replica() : servers.master();
        Eventually.until(LIMIT, this::startsFailover);
        servers.awaitMaster(successor);
        Eventually.until(LIMIT, () -> followed() == successor);
    }

    private boolean startsFailover() {
        try {
            servers.sentinels().getFirst().ask("SENTINEL", "FAILOVER", RedisSentinels.SERVICE);
            return true;
        } catch (IllegalStateException notYet) {
            LockSupport.parkNanos(POLL.toNanos());
            return false;
        }
    }

    /** Waits for a master whose replica has all its data, and returns the master. */
    private RedisServer followed() {
        long start = System.nanoTime();
        while (System.nanoTime() - start < LIMIT.toNanos()) {
            Optional<RedisServer> found = List.of(servers.master(), servers.replica()).stream()
                    .filter(SentinelMaster::isFollowed)
                    .findFirst();
            if (found.isPresent()) {
                return found.get();
            }
            LockSupport.parkNanos(POLL.toNanos());
        }
        throw new IllegalStateException("no master with a replica within " + LIMIT + " behind " + servers);
    }

    private static boolean isFollowed(RedisServer server) {
        HostAndPort address = new HostAndPort(server.host(), server.port());
        try (Jedis connection = new Jedis(address, CONFIG)) {
            String state = connection.info("replication");
            return state.contains("role:master") && state.contains("state=online");
        } catch (JedisException down) {
            return false;
        }
    }
}

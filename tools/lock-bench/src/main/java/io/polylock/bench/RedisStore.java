// SPDX-License-Identifier: Apache-2.0
package io.polylock.bench;

import io.polylock.redlock.RedlockBackend;
import io.polylock.servers.LockServer;
import io.polylock.servers.RedisQuorum;
import io.polylock.servers.RedisServer;
import io.polylock.spi.BackendUrl;
import io.polylock.spi.LockBackend;
import java.time.Duration;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import redis.clients.jedis.RedisClient;

/** One Redis server, or independent servers of a quorum. */
final class RedisStore implements RunningStore {

    private static final Duration ANSWER_WITHIN = Duration.ofSeconds(5);

    private static final Pattern SCRIPTS = Pattern.compile("cmdstat_eval\\w*:calls=(\\d+),usec=(\\d+)");

    private final String url;
    private final Runnable onClose;
    private final List<RedisClient> servers;

    private RedisStore(String url, Runnable onClose) {
        this.url = url;
        this.onClose = onClose;
        this.servers = BackendUrl.parse(url).hosts().size() == 1
                ? List.of(JedisPools.open(url))
                : BackendUrl.parse(url).hosts().stream()
                        .map(host -> JedisPools.open("redis://" + host))
                        .toList();
    }

    static RunningStore at(String url) {
        return new RedisStore(url, () -> {});
    }

    static RunningStore start() {
        return of(RedisServer.start());
    }

    /** Starts and initialises a new quorum. */
    static RunningStore startQuorum(int nodes) {
        RunningStore runningStore = of(RedisQuorum.start(nodes));
        try (RedlockBackend backend = (RedlockBackend) LockBackend.open(BackendUrl.parse(runningStore.url()))) {
            backend.initialise(ANSWER_WITHIN);
        }
        return runningStore;
    }

    private static RunningStore of(LockServer server) {
        return new RedisStore(server.url(), server::close);
    }

    @Override
    public String url() {
        return url;
    }

    /** Counts scripts, because all libraries wait and renew with them. That leaves out the pings of idle connections. */
    @Override
    public ServerUsage usage() {
        long requests = 0;
        long micros = 0;
        for (RedisClient server : servers) {
            Matcher scripts = SCRIPTS.matcher(server.info("commandstats"));
            while (scripts.find()) {
                requests += Long.parseLong(scripts.group(1));
                micros += Long.parseLong(scripts.group(2));
            }
        }
        return new ServerUsage(requests, micros);
    }

    @Override
    public void close() {
        servers.forEach(RedisClient::close);
        onClose.run();
    }
}

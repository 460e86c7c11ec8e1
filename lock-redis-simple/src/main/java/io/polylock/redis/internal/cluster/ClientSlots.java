// SPDX-License-Identifier: Apache-2.0
package io.polylock.redis.internal.cluster;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.polylock.engine.internal.support.ExpiringFlag;
import io.polylock.engine.internal.support.SafeLog;
import io.polylock.redis.internal.script.RedisKeys;
import io.polylock.spi.BackendUrl.Host;
import io.polylock.spi.LockName;
import io.polylock.spi.Sharding;
import io.polylock.spi.support.BackendThreads;
import java.lang.System.Logger.Level;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import java.util.function.Supplier;
import redis.clients.jedis.CommandArguments;
import redis.clients.jedis.Connection;
import redis.clients.jedis.ConnectionPool;
import redis.clients.jedis.HostAndPort;
import redis.clients.jedis.Protocol.Command;

/** Names the masters of the cluster behind the application's client, which does not show its own map of the slots. Thread-safe. */
public final class ClientSlots implements Sharding {

    private static final Duration LONGEST_AGE = Duration.ofSeconds(10);

    private final BackendThreads threads;
    private final RedisKeys keys;
    private final Supplier<Map<String, ConnectionPool>> nodes;

    private final ExpiringFlag isRecent = new ExpiringFlag();

    @GuardedBy("this")
    private Future<?> lastRead = CompletableFuture.completedFuture(true);

    private volatile SlotMap slots = SlotMap.EMPTY;

    /**
     * Begins to read the slots, because the first renewals need them.
     *
     * @param nodes returns the client's pool for each address
     */
    public ClientSlots(BackendThreads threads, RedisKeys keys, Supplier<Map<String, ConnectionPool>> nodes) {
        this.threads = threads;
        this.keys = keys;
        this.nodes = nodes;
        refresh();
    }

    @Override
    public String serverOf(LockName name) {
        refresh();
        return slots.serverOf(keys.lock(name));
    }

    /** Reads the slots in the background, unless they are recent or an earlier read still waits for the client's pool. */
    private synchronized void refresh() {
        if (lastRead.isDone() && isRecent.trySetFor(LONGEST_AGE)) {
            FutureTask<?> read = new FutureTask<>(this::read, true);
            lastRead = threads.tryExecute("slots", read) ? read : lastRead;
        }
    }

    private void read() {
        List<Map.Entry<String, ConnectionPool>> candidates =
                new ArrayList<>(nodes.get().entrySet());
        Collections.shuffle(candidates);
        // the client keeps the pool of a removed node, whose address another program may have now
        List<String> announced =
                slots.masters().keySet().stream().map(Host::toString).toList();
        candidates.sort(Comparator.comparing(node -> !announced.contains(node.getKey())));
        candidates.stream()
                .flatMap(node -> read(node.getKey(), node.getValue()).stream())
                .findFirst()
                .ifPresent(read -> slots = read);
    }

    private static Optional<SlotMap> read(String address, ConnectionPool pool) {
        try (Connection connection = pool.getResource()) {
            HostAndPort sender = HostAndPort.from(address);
            return SlotMap.parse(
                    connection.executeCommand(new CommandArguments(Command.CLUSTER).addObjects("SLOTS")),
                    new Host(sender.getHost(), OptionalInt.of(sender.getPort())));
        } catch (RuntimeException e) {
            SafeLog.log(Level.DEBUG, "a node of the cluster did not report its slots", e);
            return Optional.empty();
        }
    }
}

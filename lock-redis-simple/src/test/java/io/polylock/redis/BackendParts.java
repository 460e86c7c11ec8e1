// SPDX-License-Identifier: Apache-2.0
package io.polylock.redis;

import io.polylock.redis.internal.cluster.ClusterSignalSubscriber;
import io.polylock.redis.internal.cluster.ClusterTopology;
import io.polylock.redis.internal.connection.DirectConnectionPool;
import io.polylock.redis.internal.signal.SignalContext;
import io.polylock.redis.internal.signal.SignalSubscriber;
import io.polylock.redissupport.internal.master.Arbiter;
import io.polylock.spi.BackendUrl;
import io.polylock.spi.BackendUrl.Host;
import io.polylock.spi.LockClock;
import io.polylock.spi.support.BackendThreads;
import java.time.Duration;
import java.util.Optional;
import java.util.function.UnaryOperator;

/** Creates internal parts of the backend of a URL, for tests that assemble them differently. They share one set of threads. */
final class BackendParts implements AutoCloseable {

    final BackendThreads threads = new BackendThreads("polylock-redis", LockClock.system());
    final OwnConnections connections;

    BackendParts(String url) {
        this.connections = new OwnConnections(
                threads, new RedisUrl(BackendUrl.parse(url), Optional.empty(), RedisUrl.Logins.NONE, threads));
    }

    /** A pool of one connection to the first host. */
    DirectConnectionPool pool() {
        return connections.subscriberPool(connections.url().hosts().get(0));
    }

    /** The topology of a cluster, which reaches each node at the address that the function returns for it. */
    ClusterTopology topology(UnaryOperator<Host> route) {
        return new ClusterTopology(
                threads,
                connections.url().hosts(),
                (node, _) -> connections.executor(connections.pool(route.apply(node)), Arbiter.NONE));
    }

    /** A subscriber of a cluster that ends unused channels after the given time. */
    SignalSubscriber subscriber(ClusterTopology topology, Duration unused, SignalSubscriber.Listener listener) {
        SignalContext.Timeouts usual = SignalContext.Timeouts.DEFAULT;
        SignalContext.Timeouts timeouts = new SignalContext.Timeouts(usual.idle(), usual.answer(), unused);
        return new ClusterSignalSubscriber(
                topology, connections::subscriberPool, new SignalContext(threads, "polylock:test", timeouts, listener));
    }

    @Override
    public void close() {
        threads.close();
    }
}

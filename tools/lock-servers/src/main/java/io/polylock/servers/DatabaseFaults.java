// SPDX-License-Identifier: Apache-2.0
package io.polylock.servers;

import io.polylock.spi.Fencing;
import io.polylock.spi.LockBackend;
import io.polylock.spi.LockName;
import io.polylock.tck.FaultInjector;
import io.polylock.tck.FaultProxy;
import java.time.Duration;
import java.util.List;
import java.util.function.IntFunction;
import java.util.function.Supplier;
import java.util.stream.Stream;

/** The faults of the test kit that are the same for every database server. A subclass adds those that need its commands. */
abstract sealed class DatabaseFaults implements FaultInjector permits PostgresFaults, MySqlFaults, MongoFaults {

    private final ServerLifecycle<?> lifecycle;
    private final String url;
    private final DatabaseClients clients;
    private final RefusalStates states;
    private final FaultInjector connectionFaults;

    /**
     * Creates the faults.
     *
     * @param urlAt the URL of the server with a given port
     * @param proxies opens a proxy for the server
     */
    DatabaseFaults(
            ServerLifecycle<?> lifecycle,
            IntFunction<String> urlAt,
            Supplier<ServerProxy> proxies,
            RefusalStates states,
            DatabaseClients clients) {
        this.lifecycle = lifecycle;
        this.url = urlAt.apply(lifecycle.port());
        this.clients = clients;
        this.states = states;
        this.connectionFaults = FaultProxy.faults(
                () -> proxies.get().faults(), port -> clients.open().apply(urlAt.apply(port)));
    }

    /** Returns true if {@link ServerLifecycle#jumpClock} works. */
    abstract boolean hasMovableClock();

    /** Moves the expiry of a lock, and returns the number of changed records. */
    abstract int shorten(LockName name, Duration by);

    /** Adds a free record whose fencing token cannot grow, unless the backend has no tokens and may grant that lock. */
    final List<Intervention> withUsedUpToken(List<Intervention> foreignLocks, Intervention usedUpToken) {
        try (LockBackend client = clients.open().apply(url)) {
            return client.feature(Fencing.class).isPresent()
                    ? Stream.concat(foreignLocks.stream(), Stream.of(usedUpToken))
                            .toList()
                    : foreignLocks;
        }
    }

    /** The states that {@link #heal()} ends. */
    final RefusalStates states() {
        return states;
    }

    @Override
    public void pause() {
        lifecycle.withProcess(ServerProcess::pause);
    }

    @Override
    public void resume() {
        lifecycle.withProcess(ServerProcess::resume);
    }

    @Override
    public void kill() {
        lifecycle.kill();
    }

    @Override
    public void restart() {
        lifecycle.kill();
        lifecycle.restart();
    }

    @Override
    public void restartEmpty() {
        lifecycle.kill();
        lifecycle.restartEmpty();
        states.forget();
        clients.prepare().accept(url);
    }

    @Override
    public void jumpClock(Duration offset) {
        if (hasMovableClock()) {
            lifecycle.jumpClock(offset);
        } else {
            FaultInjector.super.jumpClock(offset);
        }
    }

    @Override
    public void age(LockName name, Duration by) {
        if (shorten(name, by) == 0) {
            throw new IllegalStateException("there is no lock with a TTL");
        }
    }

    @Override
    public Way openWay() {
        return connectionFaults.openWay();
    }

    @Override
    public Pool exhaustPool() {
        return clients.exhaust().apply(url);
    }

    @Override
    public void heal() {
        connectionFaults.heal();
        lifecycle.heal();
        states.end();
    }
}

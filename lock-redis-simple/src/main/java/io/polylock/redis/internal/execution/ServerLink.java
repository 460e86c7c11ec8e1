// SPDX-License-Identifier: Apache-2.0
package io.polylock.redis.internal.execution;

import io.polylock.engine.internal.support.ExpiringFlag;
import io.polylock.redis.internal.connection.RedisConnection;
import io.polylock.redis.internal.script.Script;
import io.polylock.redissupport.internal.master.Arbiter;
import io.polylock.redissupport.internal.master.LeaseStep;
import io.polylock.redissupport.internal.master.Master;
import io.polylock.redissupport.internal.master.MasterAddress;
import io.polylock.redissupport.internal.master.RoundTrip;
import java.time.Duration;
import java.util.Collections;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.WeakHashMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;
import redis.clients.jedis.CommandArguments;
import redis.clients.jedis.Connection;

/** What the executors of one address know about the server behind it, and behind each connection. Thread-safe. */
public final class ServerLink implements AutoCloseable {

    private static final Duration PAUSE_OF_SHARING = Duration.ofMinutes(1);

    final ServerCheck serverCheck;
    final MasterAddress address;
    final LeaseKeeper keeper;
    final ReplicaAcknowledgement replicas;

    private final Map<Connection, Master> masters = Collections.synchronizedMap(new WeakHashMap<>());

    /** The scripts that were sent as text before, so that the server probably has them in its cache. */
    private final Set<Script> cached = ConcurrentHashMap.newKeySet();

    private final Keys keys;
    private final ExpiringFlag isSharingPaused = new ExpiringFlag();
    private volatile boolean hasGranted;

    /** Which keys one script may have. */
    public enum Keys {
        ANY,
        OF_ONE_SLOT
    }

    /** The name is the address of the server, for messages. */
    public ServerLink(
            LeaseKeeper keeper, ReplicaAcknowledgement replicas, Arbiter arbiter, Keys keys, Supplier<String> name) {
        this.keys = keys;
        this.keeper = keeper;
        this.replicas = replicas;
        this.serverCheck = new ServerCheck(keeper.masters());
        this.address = new MasterAddress(
                keeper.masters(),
                arbiter,
                name,
                replicas.isAutomatic() ? Optional.of(replicas.within()) : Optional.empty());
    }

    RoundTrip begin(RedisConnection connection) {
        if (serverCheck.isHidden()) {
            return address.unchecked();
        }
        Master master = masters.get(connection.connection());
        return master == null ? address.onAnyConnection() : address.onConnectionTo(master);
    }

    /** Records the master that has answered a check. A restart ends the connection, so its further scripts need none. */
    void leadsTo(RedisConnection connection, Master master) {
        masters.put(connection.connection(), master);
    }

    /** The short form of a script that the server has in its cache, otherwise the long form. */
    CommandArguments command(Script.Call call) {
        return cached.add(call.script()) ? call.byText() : call.byDigest();
    }

    /** Records that the server has lost a script from its cache. */
    void forget(Script script) {
        cached.remove(script);
    }

    /**
     * Requests share scripts only after a grant, because a user who may run SET but no script could not give a lock back. A server that does
     * not say who it is may be a sharding proxy, behind which one failed shard would fail the requests for all.
     */
    boolean sharesScripts() {
        return keys == Keys.ANY && hasGranted && !serverCheck.isHidden() && !isSharingPaused.isSet();
    }

    void counted(LeaseStep step) {
        if (!hasGranted && step instanceof LeaseStep.Acquire) {
            hasGranted = true;
        }
    }

    /** Lets each request run its own script for a while, because a shared one has cost more than it has saved. */
    void pauseSharing() {
        isSharingPaused.setFor(PAUSE_OF_SHARING);
    }

    @Override
    public void close() {
        address.close();
    }
}

// SPDX-License-Identifier: Apache-2.0
package io.polylock.redis.internal.execution;

import io.polylock.redis.internal.connection.RedisConnection;
import io.polylock.redis.internal.script.Script;
import io.polylock.redissupport.internal.master.Arbiter;
import io.polylock.redissupport.internal.master.Master;
import io.polylock.redissupport.internal.master.MasterAddress;
import io.polylock.redissupport.internal.master.RoundTrip;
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

    final ServerCheck serverCheck;
    final MasterAddress address;
    final LeaseKeeper keeper;
    final ReplicaAcknowledgement replicas;

    private final Map<Connection, Master> masters = Collections.synchronizedMap(new WeakHashMap<>());

    /** The scripts that were sent as text before, so that the server probably has them in its cache. */
    private final Set<Script> cached = ConcurrentHashMap.newKeySet();

    /** The name is the address of the server, for messages. */
    public ServerLink(LeaseKeeper keeper, ReplicaAcknowledgement replicas, Arbiter arbiter, Supplier<String> name) {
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

    @Override
    public void close() {
        address.close();
    }
}

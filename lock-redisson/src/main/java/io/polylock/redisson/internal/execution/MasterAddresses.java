// SPDX-License-Identifier: Apache-2.0
package io.polylock.redisson.internal.execution;

import io.polylock.LockBackendException;
import io.polylock.engine.internal.support.ExpiringFlag;
import io.polylock.redisson.internal.client.ProbeCommand;
import io.polylock.redisson.internal.client.RedissonInternals;
import io.polylock.redisson.internal.client.TopologyQueries;
import io.polylock.redissupport.internal.ReplyValues;
import io.polylock.redissupport.internal.master.Master;
import io.polylock.redissupport.internal.master.MasterAddress;
import io.polylock.redissupport.internal.master.Masters;
import io.polylock.redissupport.internal.master.RoundTrip;
import io.polylock.redissupport.internal.master.ServerFacts;
import io.polylock.spi.Deadline;
import io.polylock.spi.support.BackendThreads;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;

/** The {@link MasterAddress} of each master of a client. Thread-safe. */
public final class MasterAddresses {

    /** An operator may permit INFO later. */
    private static final Duration WHILE_HIDDEN = Duration.ofMinutes(10);

    private final RedissonInternals internals;
    private final ScriptExecutor executor;
    private final Masters masters;
    private final RedissonArbiters arbiters;
    private final CommandProbe probe;
    private final Map<String, MasterAddress> byAddress = new ConcurrentHashMap<>();
    private final ExpiringFlag isHidden = new ExpiringFlag();
    private volatile boolean showsMaster;

    public MasterAddresses(
            RedissonInternals internals,
            ScriptExecutor executor,
            Masters masters,
            TopologyQueries queries,
            BackendThreads threads) {
        this.internals = internals;
        this.executor = executor;
        this.masters = masters;
        this.arbiters = new RedissonArbiters(internals, queries, threads, executor);
        this.probe = new CommandProbe(internals, queries, executor);
        this.showsMaster = !internals.isOneServer();
    }

    /** Empty unless the client has several masters. */
    String nameOf(String key) {
        return internals.isCluster() ? executor.masterOf(() -> key) : "";
    }

    /** The server to which Redisson leads the only {@link MasterAddress} now. Empty for a single server and for a cluster. */
    String serverOf(String key) {
        return internals.isCluster() ? "" : executor.masterOf(() -> key);
    }

    MasterAddress of(String key) {
        return byAddress.computeIfAbsent(
                nameOf(key),
                address -> new MasterAddress(
                        masters,
                        arbiters.of(address),
                        executor::serverName,
                        internals.checksReplicas() ? Optional.of(internals.replicasWithin()) : Optional.empty()));
    }

    /** Before the first script, a single server must show that it is no proxy, which may spread the scripts over several servers. */
    RoundTrip begin(String key, Deadline deadline) {
        if (!showsMaster && !isHidden.isSet()) {
            try {
                ServerFacts facts = new ServerFacts(ReplyValues.text(
                        probe.ask(ProbeCommand.INFO, key, deadline).orElse("")));
                masters.checkSettings(facts, executor.serverName());
                showsMaster = !facts.id().isEmpty();
                isHidden.setFor(WHILE_HIDDEN);
            } catch (LockBackendException _) {
                return of(key).onAnyConnection(); // the script reports the error
            }
        }
        return showsMaster ? of(key).onAnyConnection() : of(key).unchecked();
    }

    /** Returns false while the server may be a sharding proxy. */
    boolean showsMaster() {
        return showsMaster;
    }

    /** Returns whether a master answers WAIT. */
    boolean permitsWait(Master master, String key, Deadline deadline) {
        if (!master.replicas().permitsWait()) {
            if (probe.ask(ProbeCommand.WAIT, key, deadline).isPresent()) {
                master.replicas().waitPermitted();
            } else {
                of(key).waitRefused(master);
            }
        }
        return master.replicas().permitsWait();
    }

    void reconnectIfReplaced(Master master, String key) {
        var _ = arbiters.leadsTo(master, key, Deadline.in(Duration.ofSeconds(1)));
    }
}

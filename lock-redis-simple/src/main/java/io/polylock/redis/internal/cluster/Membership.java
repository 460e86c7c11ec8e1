// SPDX-License-Identifier: Apache-2.0
package io.polylock.redis.internal.cluster;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.polylock.LockBackendException;
import io.polylock.LockBackendException.Outcome;
import io.polylock.internal.support.SafeLog;
import io.polylock.redis.internal.execution.NodeExecutor;
import io.polylock.spi.Deadline;
import java.lang.System.Logger.Level;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Predicate;
import redis.clients.jedis.CommandArguments;
import redis.clients.jedis.Protocol.Command;

/** Tells removed nodes from failed ones. CLUSTER SLOTS leaves out both, but a failed replica can still be promoted. Thread-safe. */
final class Membership {

    private final AtomicBoolean hasWarned = new AtomicBoolean();

    /** Returns the test whether the cluster knows an id with an address. If the node does not say, every id passes. */
    Predicate<String> accordingTo(NodeExecutor node, Deadline deadline) {
        try {
            if (node.query(new CommandArguments(Command.CLUSTER).addObjects("NODES"), deadline)
                    instanceof byte[] nodes) {
                List<String> lines = new String(nodes, UTF_8).lines().toList();
                return id -> lines.stream().anyMatch(line -> line.startsWith(id) && !line.contains("noaddr"));
            }
        } catch (LockBackendException e) {
            if (e.outcome() == Outcome.REFUSED && !hasWarned.getAndSet(true)) {
                SafeLog.log(
                        Level.WARNING,
                        node.serverName()
                                + " refuses CLUSTER NODES, so the address of a removed replica may go on getting the password;"
                                + " add the ACL rule +cluster|nodes");
            }
        }
        return id -> true;
    }
}

// SPDX-License-Identifier: Apache-2.0
package io.polylock.redis.internal.execution;

import io.polylock.LockBackendException;
import io.polylock.redis.internal.connection.RedisConnection;
import io.polylock.redis.internal.script.RedisErrors;
import io.polylock.redissupport.internal.master.Master;
import io.polylock.redissupport.internal.master.RoundTrip;
import io.polylock.spi.Deadline;
import java.util.Optional;
import java.util.regex.Pattern;
import redis.clients.jedis.CommandArguments;
import redis.clients.jedis.Protocol.Command;
import redis.clients.jedis.exceptions.JedisConnectionException;
import redis.clients.jedis.exceptions.JedisDataException;

/**
 * The WAIT for the scripts of one round trip. It follows them in their packet if the master is known to have replicas, and otherwise takes a
 * round trip of its own. For one thread at a time.
 *
 * <p>Source: <a href="https://redis.io/docs/latest/commands/wait/">WAIT</a>.
 */
final class ReplicaWait {

    /** The errors by which a server that knows WAIT says that it is no master now, or that an operator has ended the wait. */
    private static final Pattern INTERRUPTED =
            Pattern.compile("^(UNBLOCKED|LOADING|BUSY|MASTERDOWN|READONLY)|(replica|slave) inst");

    private final ServerLink link;
    private final RedisConnection connection;
    private final RoundTrip trip;
    private final Deadline deadline;
    private Optional<RoundTrip.Wait> inPacket = Optional.empty();
    private Optional<RoundTrip.Acknowledged> acknowledged = Optional.empty();
    private Optional<LockBackendException> missed = Optional.empty();
    private boolean hasFixedNumber;
    private boolean hasLostConnection;

    ReplicaWait(ServerLink link, RedisConnection connection, RoundTrip trip, Deadline deadline) {
        this.link = link;
        this.connection = connection;
        this.trip = trip;
        this.deadline = deadline;
    }

    void sendInPacket() {
        inPacket = trip.isOnKnownServer() ? trip.waitInPacket(deadline) : Optional.empty();
        if (inPacket.isPresent()) {
            connection.send(
                    command(inPacket.get().replicas(), inPacket.get().within().toMillis()));
        }
    }

    /** To be called after the replies of the scripts. An error leaves the question open. */
    void receive() {
        if (inPacket.isPresent()) {
            try {
                acknowledged = Optional.of(acknowledgement(inPacket.get(), connection.receive()));
                trip.noteMissingReplicas(acknowledged.get(), deadline);
            } catch (JedisDataException _) {
                acknowledged = Optional.empty();
            }
        }
    }

    /** Returns how many replicas of a master have the writes, or empty if the master has none or does not permit the question. */
    Optional<RoundTrip.Acknowledged> of(Master master) {
        if (acknowledged.isEmpty() || !acknowledged.get().covers(master)) {
            Optional<RoundTrip.Wait> wait = trip.waitFor(master, deadline);
            acknowledged = wait.isPresent() ? ask(master, wait.get()) : Optional.empty();
        }
        return acknowledged;
    }

    boolean hasLostConnection() {
        return hasLostConnection;
    }

    /** Waits once for the number of replicas that the application has chosen. */
    void requireFixedNumber(String serverName) {
        if (missed.isPresent()) {
            throw missed.get();
        }
        if (!hasFixedNumber) {
            try {
                link.replicas.await(connection, deadline, serverName);
                hasFixedNumber = true;
            } catch (LockBackendException e) {
                missed = Optional.of(e);
                throw e;
            }
        }
    }

    private Optional<RoundTrip.Acknowledged> ask(Master master, RoundTrip.Wait wait) {
        if (!connection
                .connection()
                .isConnected()) { // Jedis would connect again, and a new connection has no writes to wait for
            throw new JedisConnectionException("its connection was closed before a replica acknowledged it");
        }
        try {
            if (master.replicas().permitsWait() || answersWait()) {
                Object reply = connection.exchange(
                        command(wait.replicas(), wait.within().toMillis()), deadline);
                master.replicas().waitPermitted();
                return Optional.of(acknowledgement(wait, reply));
            }
        } catch (JedisDataException e) {
            if (INTERRUPTED.matcher(String.valueOf(e.getMessage())).find()) {
                throw new JedisConnectionException("the WAIT for replicas failed: " + e.getMessage(), e);
            }
        }
        link.address.waitRefused(master);
        return Optional.empty();
    }

    /** This WAIT returns at once, and the connection has just answered. So if it ends now, a proxy has closed it for the command. */
    private boolean answersWait() {
        try {
            var _ = connection.exchange(command(0, 1), deadline);
            return true;
        } catch (JedisConnectionException e) {
            if (RedisErrors.isTimeout(e)) {
                throw e;
            }
            hasLostConnection = true;
            return false;
        }
    }

    private static RoundTrip.Acknowledged acknowledgement(RoundTrip.Wait wait, Object reply) {
        return new RoundTrip.Acknowledged(wait, reply instanceof Long count ? count.intValue() : 0);
    }

    private static CommandArguments command(int replicas, long millis) {
        return new CommandArguments(Command.WAIT).addObjects(replicas, millis);
    }
}

// SPDX-License-Identifier: Apache-2.0
package io.polylock.jdbc.internal.hosts;

import io.polylock.spi.LockClock;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.Optional;

/**
 * What a server in a list of hosts reports about itself.
 *
 * @param server equal for two hosts that lead to the same server, such as two proxies
 * @param cluster equal for servers that reject each other's conflicting writes
 * @param membership differs between the parts of a cluster that an operator has split; empty without a cluster
 * @param startSeconds the time at which the server was started, give or take a second
 * @param timeline grows with each promotion; 0 if the database has no such number
 * @param clock the reading of the server's clock
 */
public record Node(
        Role role,
        Commits commits,
        String server,
        Optional<String> cluster,
        String membership,
        long startSeconds,
        long timeline,
        Clock clock) {

    public enum Role {
        /** Can commit. */
        PRIMARY,
        /** Rejects writes, or lets them wait: a replica, or a node that its cluster has not synchronised. */
        FOLLOWER,
        /** Would commit without its cluster, or never finish a commit. */
        DETACHED
    }

    public enum Commits {
        ALONE,
        /** Commits wait for a replica, so they stall when that replica is promoted. */
        WITH_REPLICA
    }

    /** Asks the server of a connection. Needs no privileges. */
    public interface Reader {
        Node read(Connection connection, LockClock clock) throws SQLException;
    }

    /** The least and the greatest possible lead of a server's clock over {@link LockClock#nanoTime}. */
    public record Clock(Duration leastLead, Duration greatestLead) {

        static final Clock UNKNOWN = new Clock(Duration.ofNanos(Long.MIN_VALUE), Duration.ofNanos(Long.MAX_VALUE));

        /** The reading of a server between two readings of the client. */
        public static Clock between(long askedNanos, long epochMicros, long answeredNanos) {
            Duration time = Duration.ofNanos(epochMicros * 1_000);
            return new Clock(time.minusNanos(answeredNanos), time.minusNanos(askedNanos));
        }

        /** The time by which this clock is certainly ahead of another. Negative if it may not be. */
        Duration leadOver(Clock other) {
            return leastLead.minus(other.greatestLead);
        }
    }

    /** Describes a server that does not report its identity. */
    public static Node unknown(Role role, long timeline) {
        return new Node(role, Commits.ALONE, "timeline " + timeline, Optional.empty(), "", 0, timeline, Clock.UNKNOWN);
    }

    boolean hasSameStartAs(Node other) {
        return Math.abs(startSeconds - other.startSeconds) <= 1;
    }

    /** Whether both have the same locks at all times. */
    boolean sharesDataWith(Node other) {
        return server.equals(other.server) || (cluster.isPresent() && cluster.equals(other.cluster));
    }
}

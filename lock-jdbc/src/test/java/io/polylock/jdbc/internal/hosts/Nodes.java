// SPDX-License-Identifier: Apache-2.0
package io.polylock.jdbc.internal.hosts;

import io.polylock.jdbc.internal.hosts.Node.Role;
import java.time.Duration;
import java.util.Optional;

/** What servers report about themselves. */
final class Nodes {

    private Nodes() {}

    static Node writable(String server) {
        return onTimeline(server, 0);
    }

    static Node onTimeline(String server, long timeline) {
        return single(Role.PRIMARY, server, 0, timeline);
    }

    static Node restartedWritable(String server) {
        return single(Role.PRIMARY, server, 100, 0);
    }

    static Node readOnly(String server) {
        return single(Role.FOLLOWER, server, 0, 0);
    }

    static Node member(String server) {
        return member(Role.PRIMARY, server, "all", Duration.ZERO);
    }

    static Node member(Role role, String server, String membership, Duration clockLead) {
        return new Node(
                role,
                Node.Commits.ALONE,
                server,
                Optional.of("cluster"),
                membership,
                0,
                0,
                new Node.Clock(clockLead, clockLead));
    }

    static Node single(Role role, String server, long start, long timeline) {
        return new Node(role, Node.Commits.ALONE, server, Optional.empty(), "", start, timeline, Node.Clock.UNKNOWN);
    }
}

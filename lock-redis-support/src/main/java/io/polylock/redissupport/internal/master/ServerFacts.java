// SPDX-License-Identifier: Apache-2.0
package io.polylock.redissupport.internal.master;

import java.time.Duration;
import java.util.regex.Pattern;

/**
 * What a server says about itself.
 *
 * @param text the answer to {@code INFO}; empty if the server does not permit that
 */
public record ServerFacts(String text) {

    /** The lag is in seconds. */
    private static final Pattern ONLINE = Pattern.compile("state=online,offset=([0-9]+),lag=[012]\\b");

    private static final Pattern DATABASE = Pattern.compile("keys=([0-9]{1,15}),expires=([0-9]{1,15})");

    /** Those of a node of a quorum. */
    private static final int OWN_LASTING_KEYS = 2;

    /** The replication id, which changes with each restart and each promotion. Empty if the server does not show it. */
    public String id() {
        return field("master_replid");
    }

    /** The id of the master whose data this one has continued. Empty if there is none. */
    String formerId() {
        String id = field("master_replid2");
        return id.matches("0*") ? "" : id;
    }

    String process() {
        return field("run_id");
    }

    /** Up to a second more or less than the true time. */
    Duration uptime() {
        return Duration.ofSeconds(number("uptime_in_seconds"));
    }

    boolean isYoung() {
        return uptime().compareTo(Master.RECENT) < 0;
    }

    boolean isClusterNode() {
        return number("cluster_enabled") == 1;
    }

    /** A master keeps its backlog for an hour after its last replica has left, and a promoted replica begins with one. */
    boolean hasBacklog() {
        return number("repl_backlog_active") == 1;
    }

    int replicasOnline() {
        return (int) ONLINE.matcher(text).results().count();
    }

    /** The online replicas that have acknowledged nothing. Such a replica has just connected, or is still loading the data. */
    int newReplicas() {
        return (int) ONLINE.matcher(text)
                .results()
                .filter(replica -> replica.group(1).equals("0"))
                .count();
    }

    /**
     * Returns whether fewer than 5 % of the keys have a TTL, or fewer than 1,000 beside some that last. The keys of locks have one too, and
     * are too small to make room.
     */
    boolean hasFewExpiringKeys() {
        long expiring = keys(2);
        long lasting = keys(1) - expiring;
        return 19 * expiring < lasting || (expiring < 1_000 && lasting > OWN_LASTING_KEYS);
    }

    private long keys(int group) {
        return DATABASE.matcher(text)
                .results()
                .mapToLong(database -> Long.parseLong(database.group(group)))
                .sum();
    }

    long number(String name) {
        String digits = field(name);
        return digits.matches("[0-9]{1,18}") ? Long.parseLong(digits) : 0;
    }

    String field(String name) {
        int start = text.indexOf("\n" + name + ":");
        if (start < 0) {
            return "";
        }
        int end = text.indexOf('\n', start + 1);
        return text.substring(start + name.length() + 2, end < 0 ? text.length() : end)
                .strip();
    }
}

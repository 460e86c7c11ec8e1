// SPDX-License-Identifier: Apache-2.0
package io.polylock.simulation;

import java.util.ArrayList;
import java.util.List;

/** The times in which a fault has affected a manager. The promises about progress hold outside them. */
final class Disturbances {

    /** Stands for a fault of the manager's own threads. */
    static final String ALL_SERVERS = "";

    private final List<Disturbance> all = new ArrayList<>();

    private record Disturbance(String manager, String server, long end) {}

    void add(String manager, String server, long end) {
        all.add(new Disturbance(manager, server, end));
    }

    boolean isEmpty() {
        return all.isEmpty();
    }

    boolean haveAffected(String manager) {
        return all.stream().anyMatch(one -> one.manager.equals(manager));
    }

    /** The end of the last fault between a manager and one of some servers, which may be in the future. */
    long lastEnd(String manager, List<String> servers) {
        return all.stream()
                .filter(one -> one.manager.equals(manager))
                .filter(one -> one.server.equals(ALL_SERVERS) || servers.contains(one.server))
                .mapToLong(Disturbance::end)
                .max()
                .orElse(Long.MIN_VALUE);
    }
}

// SPDX-License-Identifier: Apache-2.0
package io.polylock.redissupport.internal.master;

import io.polylock.spi.Deadline;
import java.util.function.Function;

/** Confirms a master from outside, because a master cannot tell a replica that has died from one that has replaced it. Thread-safe. */
public interface Arbiter extends AutoCloseable {

    /** For a client that cannot ask. */
    Arbiter NONE = (_, _) -> true;

    /**
     * Returns whether a server is still the master. Runs on a thread of the backend.
     *
     * @throws RuntimeException if there is no answer, which is no confirmation
     */
    boolean confirms(Master master, Deadline deadline);

    /** Returns true for sentinels. They can replace any master, which never learns of that while it is cut off from them. */
    default boolean replacesMasters() {
        return false;
    }

    @Override
    default void close() {}

    /**
     * The arbiter for a single address. A failover moves that address, so a new connection shows the master.
     *
     * @param info returns the answer to {@code INFO replication} on a new connection
     */
    static Arbiter ofAddress(Function<Deadline, String> info) {
        return (master, deadline) -> master.isAnonymous()
                || new ServerFacts(info.apply(deadline)).id().equals(master.id());
    }
}

// SPDX-License-Identifier: Apache-2.0
package io.polylock.redisson.internal.client;

import io.polylock.redisson.internal.client.RedissonInternals.Sent;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * The number of replicas in the {@code WAIT} at the end of a batch. It passes each answer on to the scripts for which it is valid.
 * After a redirection Redisson sends {@code WAIT} again with the open scripts, and reports only the first answer. An answer is valid
 * only for scripts that ran on the same connection. Thread-safe.
 */
public final class WaitArgument {

    /** The answer for a script of which it is not known whether it ran on the connection of {@code WAIT}. */
    public static final int NOT_ASKED = -1;

    private final List<Sent> scripts;
    private final int replicas;
    private final AtomicInteger writes = new AtomicInteger();

    WaitArgument(List<Sent> scripts, int replicas) {
        this.replicas = replicas;
        this.scripts = scripts;
    }

    Integer answered(Object answer) {
        int count = ((Number) answer).intValue();
        // a single script is not sent on after its reply
        int valid = scripts.size() == 1 || writes.get() == 1 ? count : NOT_ASKED;
        scripts.stream()
                .filter(script -> script.reply().isDone())
                .forEach(script -> script.replicas().orElseThrow().complete(valid));
        return count;
    }

    /** Redisson calls this each time that it writes the command. */
    @Override
    public String toString() {
        writes.incrementAndGet();
        return Integer.toString(replicas);
    }
}

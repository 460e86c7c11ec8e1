// SPDX-License-Identifier: Apache-2.0
package io.polylock.servers;

import java.time.Duration;
import java.util.function.IntFunction;
import java.util.function.IntSupplier;
import java.util.stream.Stream;

/**
 * A server that has started and is ready. The start is repeated if the port or the binary was in use for a moment.
 *
 * @param port the port of the server
 * @param process the process of the server
 */
record StartedServer<P extends ServerProcess>(int port, P process) {

    /**
     * Starts a server, with other ports until one is free. Fails if the server ends for another reason, or is not ready
     * in time.
     */
    static <P extends ServerProcess> StartedServer<P> start(IntSupplier ports, IntFunction<P> start) {
        long startNanos = System.nanoTime();
        while (true) {
            int port = ports.getAsInt();
            P process = start.apply(port);
            boolean ready = false;
            try {
                ready = becomesReady(process, port, startNanos);
            } finally {
                if (!ready) {
                    process.supervisor().end();
                }
            }
            if (ready) {
                return new StartedServer<>(port, process);
            }
        }
    }

    /** Starts a killed process again, on the same port. */
    static void restart(ServerProcess process, int port) {
        long startNanos = System.nanoTime();
        do {
            process.supervisor().startAgain();
        } while (!becomesReady(process, port, startNanos));
    }

    /** Waits until a process is ready. Returns false, after killing it, if another attempt may succeed. */
    private static boolean becomesReady(ServerProcess process, int port, long startNanos) {
        Duration limit = process.startLimit();
        Duration left = limit.minusNanos(System.nanoTime() - startNanos);
        boolean inTime =
                Await.within(left, () -> process.supervisor().state() == ProcessState.ENDED || process.isReady());
        boolean ended = process.supervisor().state() == ProcessState.ENDED;
        if (inTime && !ended) {
            return true;
        }
        String log = process.supervisor().log();
        process.kill();
        if (!inTime || !isTemporary(log)) {
            throw new IllegalStateException(process + " on port " + port
                    + (ended ? " ended before it was ready" : " was not ready within " + limit) + "; its log:\n"
                    + log);
        }
        return false;
    }

    /*
     * The port may have been taken since it was found free; musl reports that in other words than glibc. The binary may
     * be "busy" because a child process of this JVM, forked while the binary was written, still has it open.
     */
    private static boolean isTemporary(String log) {
        return Stream.of("Address in use", "Address already in use", "Text file busy")
                .anyMatch(log::contains);
    }
}

// SPDX-License-Identifier: Apache-2.0
package io.polylock.engine.internal.context;

import io.polylock.engine.internal.request.RequestSender;
import io.polylock.engine.internal.request.ServerLimiters;
import io.polylock.engine.internal.request.Store;
import java.util.concurrent.Executor;
import java.util.function.ToIntFunction;

/**
 * The threads and limits for calls that occupy no thread while they wait. Asynchronous calls have one lane, and the calls of virtual
 * threads another, so that a flood of either does not delay the others.
 *
 * @param steps runs their steps, which do not block
 * @param sender sends their requests
 * @param acquireLimiter starts the steps that send a request
 * @param releaseLimiter starts releases, which thus never wait behind acquire requests
 */
public record CallLane(
        Executor steps, RequestSender sender, ServerLimiters acquireLimiter, ServerLimiters releaseLimiter) {

    /**
     * Creates the limiters.
     *
     * @param lastSteps runs tasks as {@code steps} does, and drops none when the manager closes
     * @param room the further undos that a server may get. They must suffice for all requests in flight if the connection breaks
     * @param least the places for requests that each need a thread, and the fewest for others
     */
    static CallLane of(
            Executor steps, Executor lastSteps, RequestSender sender, ToIntFunction<String> room, int least) {
        Store store = sender.store();
        ServerLimiters.Limit releases =
                (server, unassigned) -> Math.max(least, (room.applyAsInt(server) - unassigned) / 4);
        ServerLimiters releaseLimiter = new ServerLimiters(store, releases, least, () -> lastSteps);
        // Waiting releases take places from new requests, or a busy store would grant more locks than it releases.
        // A quarter of the places stays, so that a burst of releases does not fail the calls for other locks.
        ServerLimiters.Limit acquires = (server, unassigned) -> {
            int places = (room.applyAsInt(server) - unassigned) / 2;
            return Math.max(least, Math.max(places / 4, places - releaseLimiter.waitingLocks(server)));
        };
        return new CallLane(steps, sender, new ServerLimiters(store, acquires, least, () -> steps), releaseLimiter);
    }
}

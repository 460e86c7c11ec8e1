// SPDX-License-Identifier: Apache-2.0
package io.polylock.simulation;

import io.polylock.spi.ResendingClient;
import java.util.EnumSet;
import java.util.List;

/** What can go wrong in a run. */
enum Fault {
    /** The client cannot connect, and knows that the request was not applied. */
    NO_CONNECTION,
    /** The store refuses the request for good. */
    REFUSAL,
    LOST_REQUEST,
    LOST_ANSWER,
    /** The request arrives up to one timeout after the client has given it up. */
    LATE_REQUEST,
    /** The answer takes up to the whole timeout. */
    SLOW_ANSWER,
    /** The client sends the request twice, and reports the second answer or failure. Only with {@link ResendingClient}. */
    REPEATED_REQUEST,
    /** The store applies the request, and the backend throws an unexpected exception or an error. */
    BACKEND_FAILS,
    /** The server applies the request, and then answers nothing for some time. */
    SILENT_SERVER,
    /** An interrupt ends a request with an unknown outcome. */
    INTERRUPTED_REQUEST,
    LOST_SIGNAL,
    /** A thread stands still before a task, or after an answer. */
    PAUSED_THREAD,
    /** A thread stands still after the answer to a renewal, until the lease is lost. Only for short leases. */
    PAUSED_RENEWAL,
    /** The JVM cannot start a thread of a pool. */
    NO_THREAD,
    /** The JVM cannot start the timer of a new lease. */
    NO_TIMER,
    /** The heap is full for a moment, during a task of the timer or a renewal. */
    FULL_HEAP,
    /** A loss action does not return until the calls have ended. */
    BLOCKED_ACTION;

    static final List<Fault> OF_REQUESTS = List.copyOf(EnumSet.range(NO_CONNECTION, SILENT_SERVER));

    /** The error of {@link #BACKEND_FAILS}, {@link #NO_THREAD} and {@link #NO_TIMER}, which a call may pass on. */
    static final class InjectedError extends Error {
        InjectedError() {
            super("an injected error");
        }
    }
}

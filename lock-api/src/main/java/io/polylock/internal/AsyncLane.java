// SPDX-License-Identifier: Apache-2.0
package io.polylock.internal;

import io.polylock.internal.lease.RequestSender;
import io.polylock.internal.lease.ServerLimiters;
import java.util.concurrent.Executor;

/**
 * The threads and the sender of asynchronous acquire calls.
 *
 * @param sender never blocks
 * @param threads run the steps of the calls
 * @param limiter starts the steps on these threads
 */
record AsyncLane(RequestSender sender, Executor threads, ServerLimiters limiter) {}

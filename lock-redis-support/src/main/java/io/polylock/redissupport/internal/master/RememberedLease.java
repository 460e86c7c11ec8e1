// SPDX-License-Identifier: Apache-2.0
package io.polylock.redissupport.internal.master;

import io.polylock.redissupport.internal.ReplyValues;
import io.polylock.spi.Deadline;
import io.polylock.spi.LockRequest;

/**
 * A lease that the backend can write back.
 *
 * @param request the request that was granted
 * @param tokenReply the fencing token, as the server has sent it
 * @param answeredNanos the time of the last answer about it
 * @param master the server of that answer
 */
public record RememberedLease(
        LockRequest request, Object tokenReply, long answeredNanos, long endNanos, Master master) {

    public String token() {
        return ReplyValues.text(tokenReply);
    }

    /** The remaining time in milliseconds, at least 1. */
    public long ttlMillis() {
        return Math.max(1, new Deadline(endNanos).remainingMillis());
    }

    RememberedLease confirmedBy(Master server, long nowNanos, long ttlNanos) {
        return new RememberedLease(
                request, tokenReply, nowNanos, nowNanos + Math.max(ttlNanos, endNanos - nowNanos), server);
    }
}

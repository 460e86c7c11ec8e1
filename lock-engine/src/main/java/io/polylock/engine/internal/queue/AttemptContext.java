// SPDX-License-Identifier: Apache-2.0
package io.polylock.engine.internal.queue;

import io.polylock.LockEvent.WokenBy;
import io.polylock.engine.internal.lease.HandoverSeries;

/**
 * The circumstances of one acquire request.
 *
 * @param recipient the call that gets the grant
 * @param wokenBy the reason why the request is sent now
 * @param handoverSeries the series of hand-overs that the new lease would continue
 */
public record AttemptContext(Recipient recipient, WokenBy wokenBy, HandoverSeries handoverSeries) {

    /** A request that no earlier answer or lease has caused. */
    public static AttemptContext firstAsk(Recipient recipient) {
        return new AttemptContext(recipient, WokenBy.FIRST_ASK, HandoverSeries.NONE);
    }
}

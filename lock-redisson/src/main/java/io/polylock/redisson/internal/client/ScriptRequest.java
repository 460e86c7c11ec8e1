// SPDX-License-Identifier: Apache-2.0
package io.polylock.redisson.internal.client;

import io.polylock.spi.Deadline;
import java.util.function.BooleanSupplier;

/**
 * A script call with its deadline.
 *
 * @param claim asked at the moment when the call is written to a connection; false if it must not be sent any more
 */
public record ScriptRequest(ScriptCall call, Deadline deadline, BooleanSupplier claim) {

    /** A request that only the thread which sends it can withdraw. */
    public ScriptRequest(ScriptCall call, Deadline deadline) {
        this(call, deadline, () -> true);
    }
}

// SPDX-License-Identifier: Apache-2.0
package io.polylock.soak;

import java.util.List;

/**
 * A fault that is over.
 *
 * @param fault the fault
 * @param fromNanos its start
 * @param untilNanos its end
 */
record PastFault(Fault fault, long fromNanos, long untilNanos) {

    /** The part of a period without any of these faults. */
    static long nanosWithoutFault(List<PastFault> inOrder, long fromNanos, long untilNanos) {
        long withoutFault = 0;
        long free = fromNanos;
        for (PastFault each : inOrder) {
            if (each.fromNanos > free) {
                withoutFault += Math.max(0, Math.min(each.fromNanos, untilNanos) - free);
            }
            free = Math.max(free, each.untilNanos);
        }
        return withoutFault + Math.max(0, untilNanos - free);
    }
}

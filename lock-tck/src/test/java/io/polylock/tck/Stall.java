// SPDX-License-Identifier: Apache-2.0
package io.polylock.tck;

import java.time.Duration;

/**
 * A busy machine on a virtual clock. The test kit takes the machine as stalled during the whole rule, and one request is delayed.
 *
 * @param step the moment of the delay: 1 is before the first request, 2 is before its answer, 3 is before the second request
 * @param length the delay
 */
record Stall(int step, Duration length) {

    static final Stall NONE = new Stall(0, Duration.ZERO);
}

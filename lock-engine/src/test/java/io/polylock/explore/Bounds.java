// SPDX-License-Identifier: Apache-2.0
package io.polylock.explore;

import java.time.Duration;

/**
 * Limits for what can happen in one schedule. An exploration covers all schedules within them.
 *
 * @param preemptions how often another thread may continue although the running thread is computing. Switches where the running
 *     thread waits for an answer or for another thread are not counted
 * @param delays how often time may pass although a thread could continue
 * @param faults how many requests and release signals may be lost, late or refused
 * @param stepTimeout how long one step may take in real time
 */
record Bounds(int preemptions, int delays, int faults, Duration stepTimeout) {

    /** Any number of preemptions, no delays and no faults. */
    static final Bounds ALL_ORDERS = new Bounds(Integer.MAX_VALUE, 0, 0, Duration.ofSeconds(10));

    Bounds withPreemptions(int most) {
        return new Bounds(most, delays, faults, stepTimeout);
    }

    Bounds withDelays(int most) {
        return new Bounds(preemptions, most, faults, stepTimeout);
    }

    Bounds withFaults(int most) {
        return new Bounds(preemptions, delays, most, stepTimeout);
    }

    Bounds withStepTimeout(Duration longest) {
        return new Bounds(preemptions, delays, faults, longest);
    }

    /**
     * Whether the number of preemptions is unlimited. Only then can equivalent schedules be skipped, because the one that remains
     * may need more preemptions than the skipped ones.
     */
    boolean allOrders() {
        return preemptions == Integer.MAX_VALUE;
    }

    @Override
    public String toString() {
        return (allOrders() ? "all orders" : preemptions + " preemptions") + ", delays " + delays + ", faults "
                + faults;
    }
}

// SPDX-License-Identifier: Apache-2.0
package io.polylock.engine.internal.support;

/** Tells from the times of its answers whether a store that was overloaded can take more requests at once. Its owner guards it. */
public final class AnswerTimes {

    private static final int PARTS = 4;

    private long fastestNanos = Long.MAX_VALUE;

    /** Knows no answer yet. */
    public AnswerTimes() {}

    /**
     * Returns true if an answer has taken less than a quarter of its time, or at most a quarter more than the fastest one. The latter
     * shows a store that is distant, but not busy.
     */
    public boolean showRoom(long tookNanos, long allowedNanos) {
        fastestNanos = Math.min(fastestNanos, tookNanos);
        return tookNanos < allowedNanos / PARTS || tookNanos - fastestNanos < fastestNanos / PARTS;
    }

    public void forget() {
        fastestNanos = Long.MAX_VALUE;
    }
}

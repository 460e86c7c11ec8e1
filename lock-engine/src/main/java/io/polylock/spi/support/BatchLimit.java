// SPDX-License-Identifier: Apache-2.0
package io.polylock.spi.support;

import io.polylock.engine.internal.support.AnswerTimes;

/**
 * The number of requests that a store answers in time if they are one batch. A slow store needs longer for a full batch than its
 * requests wait, and would apply all of them in vain. {@link RequestQueue} guards it.
 */
final class BatchLimit {

    private static final int NONE = Integer.MAX_VALUE;

    private static final int GROWTH_PART = 4;

    private final int least;
    private final AnswerTimes times = new AnswerTimes();
    private int requests = NONE;

    BatchLimit(int least) {
        this.least = least;
    }

    int requests() {
        return requests;
    }

    /** A batch that came too late lowers the limit to the least one, and each full and fast one raises it by a quarter. */
    void batchEnded(int size, long tookNanos, long allowedNanos) {
        if (tookNanos >= allowedNanos && size > least) {
            requests = least;
            times.forget();
        } else if (size >= requests && tookNanos < allowedNanos && times.showRoom(tookNanos, allowedNanos)) {
            requests += requests / GROWTH_PART;
        }
    }

    /** The queue has become empty. */
    void reset() {
        requests = NONE;
    }
}

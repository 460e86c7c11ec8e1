// SPDX-License-Identifier: Apache-2.0
package io.polylock.engine.internal.common;

import java.time.Duration;

/** Compares durations. */
public final class Durations {

    private Durations() {}

    public static Duration min(Duration one, Duration other) {
        return one.compareTo(other) < 0 ? one : other;
    }

    public static Duration max(Duration one, Duration other) {
        return one.compareTo(other) > 0 ? one : other;
    }
}

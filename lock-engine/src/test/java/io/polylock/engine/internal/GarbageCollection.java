// SPDX-License-Identifier: Apache-2.0
package io.polylock.engine.internal;

import static org.assertj.core.api.Assertions.assertThat;

import java.lang.ref.WeakReference;
import java.time.Duration;
import java.util.concurrent.locks.LockSupport;

/** Checks that an object can be collected. */
public final class GarbageCollection {

    private static final int ATTEMPTS = 100;
    private static final Duration PAUSE = Duration.ofMillis(100);

    private GarbageCollection() {}

    /** Runs the garbage collector until the object is collected, and fails if something still refers to it. */
    public static void assertCollected(WeakReference<?> object) {
        System.gc();
        for (int i = 1; i < ATTEMPTS && !object.refersTo(null); i++) {
            LockSupport.parkNanos(PAUSE.toNanos());
            System.gc();
        }
        assertThat(object.refersTo(null)).as("the object is collected").isTrue();
    }
}

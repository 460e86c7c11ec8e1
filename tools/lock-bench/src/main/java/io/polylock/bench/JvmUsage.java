// SPDX-License-Identifier: Apache-2.0
package io.polylock.bench;

import java.lang.management.ManagementFactory;

/** Reads what this JVM uses. */
final class JvmUsage {

    private JvmUsage() {}

    /** Collects the garbage, and returns the bytes that remain. */
    static long usedHeap() {
        ManagementFactory.getMemoryMXBean().gc();
        return ManagementFactory.getMemoryMXBean().getHeapMemoryUsage().getUsed();
    }

    /** The processor time of all threads since the start of the JVM. */
    static long processorMicros() {
        return ProcessHandle.current().info().totalCpuDuration().orElseThrow().toNanos() / 1_000;
    }
}

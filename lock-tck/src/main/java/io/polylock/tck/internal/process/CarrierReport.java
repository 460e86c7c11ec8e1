// SPDX-License-Identifier: Apache-2.0
package io.polylock.tck.internal.process;

import java.time.Duration;

/**
 * What happened in a worker process while its carrier was busy. The worker sends it to the test as one line of text.
 *
 * @param stalled the time for which the platform threads of the worker stood still
 * @param problems what went wrong; empty if nothing did
 */
public record CarrierReport(Duration stalled, String problems) {

    String line() {
        return stalled.toNanos() + " " + problems.replaceAll("\\R", " ");
    }

    public static CarrierReport parse(String line) {
        String[] parts = line.split(" ", 2);
        return new CarrierReport(Duration.ofNanos(Long.parseLong(parts[0])), parts[1]);
    }
}

// SPDX-License-Identifier: Apache-2.0
package io.polylock.bench;

import java.time.Duration;
import java.util.List;

/**
 * The size of a run.
 *
 * @param rounds the number of rounds that count
 * @param mostWarmUpRounds how often the first round of a busy service runs at most
 * @param second the length of each second that a warm-up or a workload asks for
 * @param jvmOptions the options of each candidate's JVM
 */
record Plan(int rounds, int mostWarmUpRounds, Duration second, List<String> jvmOptions) {

    static final Plan FULL = new Plan(3, 10, Duration.ofSeconds(1), List.of("-Xms512m", "-Xmx512m"));

    /** For trying whether everything works. */
    static final Plan QUICK = new Plan(1, 1, Duration.ofMillis(30), List.of("-Xmx512m", "-XX:TieredStopAtLevel=1"));

    Plan withRounds(int wanted) {
        return new Plan(wanted, mostWarmUpRounds, second, jvmOptions);
    }

    Plan halved() {
        return new Plan(rounds, mostWarmUpRounds, second.dividedBy(2), jvmOptions);
    }

    Duration seconds(double seconds) {
        return Duration.ofNanos((long) (seconds * second.toNanos()));
    }
}

// SPDX-License-Identifier: Apache-2.0
package io.polylock.bench;

import java.util.Locale;

/** The values that are measured. */
enum Metric {
    LOCKS("locks/s", 0),
    READS("reads/s", 0),
    WRITES("grants of the writer", 0),
    GRANTS("grants/s", 0),
    SERVED_OF_40("of 40 calls/s", 0),
    SERVED_OF_120("of 120 calls/s", 0),
    SERVED_OF_400("of 400 calls/s", 0),
    SERVED_OF_1600("of 1,600 calls/s", 0),
    TRANSFERS("transfers/s", 1),
    CALLS("all calls/s", 1),
    WITH_ROW_LOCKS("`SELECT … FOR UPDATE`", 0),
    WITH_REDIS("locks in Redis", 0),
    WITH_FENCE("locks in Redis and the fence", 0),
    SHARE("fairness", 2),
    P50("p50, µs", 0),
    HUNDRED_NAMES("100 names, ms", 1),
    TWO_NAMES("2 names, ms", 1),
    ONE_NAME("1 name, ms", 1),
    P99("p99, ms", 1),
    FAILURES("failures", 0),
    LONGEST_WAIT("longest wait, ms", 0),
    MEDIAN_WAIT("median wait, ms", 1),
    REQUESTS("scripts or statements", 0),
    SERVER_TIME("their time in the server, ms", 1),
    FIRST_GRANT("first grant, ms", 0),
    FIRST_COMMAND("first command of the bare client, ms", 0),
    FIRST_DIFFERENCE("difference, ms", 0),
    FIRST_RATIO("ratio", 2),
    GRANTED("granted", 0),
    TIMED_OUT("timed out", 0),
    UNFINISHED("unfinished", 0),
    WALL_TIME("wall time, s", 2),
    PROCESSOR_TIME("processor time of a call, µs", 0),
    UNRELATED_LOCK("unrelated lock, longest ms", 0),
    HEAP("heap of a waiting thread, bytes", 0),
    COMPILATION("time of the JIT compiler, ms", 0);

    private final String title;
    private final int digits;

    Metric(String title, int digits) {
        this.title = title;
        this.digits = digits;
    }

    String title() {
        return title;
    }

    String format(double value) {
        return String.format(Locale.ROOT, "%,." + digits + "f", value);
    }
}

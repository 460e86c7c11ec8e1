// SPDX-License-Identifier: Apache-2.0
package io.polylock.bench;

import java.util.List;

/**
 * A table of the report. Related workloads stand side by side in it.
 *
 * @param description the load, as Markdown
 */
record ResultTable(String title, String description, List<Part> parts) {

    /**
     * The columns of one workload.
     *
     * @param label precedes the title of the first column; empty if the table has no other workload
     */
    record Part(Workload workload, String label) {}

    static final List<ResultTable> ALL = List.of(
            of(Workload.BUSY, "200 threads lock a new name each time. The store is 2 ms away."),
            new ResultTable(
                    "A busy service with virtual threads",
                    "The same load comes from virtual threads.",
                    List.of(new Part(Workload.BUSY_VIRTUAL, "200"), new Part(Workload.BUSY_CROWD, "2,000"))),
            new ResultTable(
                    "A busy service with asynchronous calls",
                    "The same load comes from 200 calls in flight.",
                    List.of(
                            new Part(Workload.BUSY_ASYNC, "`acquireAsync`"),
                            new Part(Workload.BUSY_CALL_ASYNC, "`callAsync`"))),
            of(
                    Workload.ACQUIRE_ALL,
                    "One thread acquires free locks in one call and closes them. The store is 2 ms away."),
            new ResultTable(
                    "An uncontended lock",
                    "One thread acquires and releases a lock. On loopback, the client and the server share one core.",
                    List.of(
                            new Part(Workload.UNCONTENDED, "loopback"),
                            new Part(Workload.UNCONTENDED_DELAYED, "2 ms away"))),
            of(Workload.CONTENDED, "16 threads of one JVM compete for a lock and hold it for 1 ms, on loopback."),
            of(
                    Workload.RUSH,
                    "Calls arrive at a fixed rate, wait for at most 500 ms, and hold the lock for 10 ms. The store is 2 ms away."
                            + " The figures are the calls served per second."),
            new ResultTable(
                    Workload.ACCOUNTS_1.title(),
                    "120 calls a second arrive for five accounts, three times what the most popular one can serve. Half lock one account,"
                            + " and half lock two. They wait for at most 2 s, and work for 40 ms. The store is 2 ms away.",
                    List.of(
                            new Part(Workload.ACCOUNTS_1, "one manager"),
                            new Part(Workload.ACCOUNTS_3, "three managers"))),
            of(
                    Workload.TRANSFER,
                    "8 threads read and update two of 1,000 accounts in a transaction, on loopback. The figures are transfers per second."),
            new ResultTable(
                    Workload.MANAGERS_16.title(),
                    "As in *One contended lock*, but each thread has its own client, and calls again at once or after a pause of 5 ms. Fairness"
                            + " divides the grants of the unluckiest manager by those of the luckiest.",
                    List.of(
                            new Part(Workload.MANAGERS_16, "at once"),
                            new Part(Workload.MANAGERS_16_PAUSING, "with pauses"))),
            new ResultTable(
                    Workload.MANAGERS_8.title(),
                    "The same, with two threads for each client.",
                    List.of(
                            new Part(Workload.MANAGERS_8, "at once"),
                            new Part(Workload.MANAGERS_8_PAUSING, "with pauses"))),
            of(
                    Workload.READ_WRITE,
                    "4 managers of two threads read one lock for 1 ms each time, on loopback. Then reads of about 20 ms overlap"
                            + " for 1.25 s, while a fifth manager writes with pauses of 50 ms. The waits are those of the writer."
                            + " A grant after the readers have stopped does not count."),
            of(Workload.WAITING, "100 threads wait 8 s for a lock that another process holds."),
            of(Workload.RENEWAL, "1,000 locks are held for 12 s, and renewed about every 10 s."),
            of(
                    Workload.FIRST_CALL,
                    "The processor time of a fresh JVM until its first grant, and until the first command of the bare client,"
                            + " without a pool if possible."));

    private static ResultTable of(Workload workload, String description) {
        return new ResultTable(workload.title(), description, List.of(new Part(workload, "")));
    }
}

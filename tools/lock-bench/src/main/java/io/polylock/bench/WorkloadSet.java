// SPDX-License-Identifier: Apache-2.0
package io.polylock.bench;

import java.util.List;
import java.util.Locale;

/** The workloads that a run can be limited to. */
enum WorkloadSet {
    ALL,
    BUSY,
    BLOCKING,
    VIRTUAL,
    ASYNC,
    ACQUIRE_ALL,
    CONTENDED,
    RUSH,
    ACCOUNTS,
    TRANSFER,
    UNCONTENDED,
    WAITING,
    RENEWAL,
    FIRST_CALL,
    MANAGERS,
    READ_WRITE,
    COST;

    List<Workload> workloads() {
        return switch (this) {
            case ALL -> List.of(Workload.values());
            case BUSY ->
                List.of(
                        Workload.BUSY,
                        Workload.BUSY_VIRTUAL,
                        Workload.BUSY_CROWD,
                        Workload.BUSY_ASYNC,
                        Workload.BUSY_CALL_ASYNC);
            case BLOCKING -> List.of(Workload.BUSY);
            case VIRTUAL -> List.of(Workload.BUSY_VIRTUAL, Workload.BUSY_CROWD);
            case ASYNC -> List.of(Workload.BUSY_ASYNC, Workload.BUSY_CALL_ASYNC);
            case ACQUIRE_ALL -> List.of(Workload.ACQUIRE_ALL);
            case CONTENDED -> List.of(Workload.CONTENDED);
            case RUSH -> List.of(Workload.RUSH);
            case UNCONTENDED -> List.of(Workload.UNCONTENDED, Workload.UNCONTENDED_DELAYED);
            case ACCOUNTS -> List.of(Workload.ACCOUNTS_1, Workload.ACCOUNTS_3);
            case TRANSFER -> List.of(Workload.TRANSFER);
            case WAITING -> List.of(Workload.WAITING);
            case RENEWAL -> List.of(Workload.RENEWAL);
            case FIRST_CALL -> List.of(Workload.FIRST_CALL);
            case MANAGERS ->
                List.of(
                        Workload.MANAGERS_16,
                        Workload.MANAGERS_16_PAUSING,
                        Workload.MANAGERS_8,
                        Workload.MANAGERS_8_PAUSING);
            case READ_WRITE -> List.of(Workload.READ_WRITE);
            case COST -> List.of(Workload.UNCONTENDED, Workload.WAITING, Workload.RENEWAL);
        };
    }

    @Override
    public String toString() {
        return name().toLowerCase(Locale.ROOT);
    }
}

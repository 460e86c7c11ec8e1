// SPDX-License-Identifier: Apache-2.0
package io.polylock.operations;

import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * The measures of one trial. Only the overlaps, the tokens and the forbidden grants include a client that was cut off.
 *
 * @param startNanos the start of the procedure
 * @param grants the number of leases
 * @param reads the number of read leases among them
 * @param overlaps the leases of one lock that were held at the same time
 * @param lostUpdates the updates that the {@link Counter} has lost
 * @param harmToApplication the error of a write of the application that would succeed without the locks
 * @param outdatedReaders the readers that got a smaller fencing token than an earlier lease
 * @param wrongTokens the other fencing tokens that were not larger than an earlier one
 * @param forbiddenGrants the calls that got a lease from a primary that was cut off, where the procedure forbids that
 * @param starved the readers and writers that did not get their common lock after the procedure
 * @param lost the calls whose leases ended before their release
 * @param refused the calls that had failed or released their lock, and whose lock was still taken after the procedure
 * @param failures the calls that have tried a free lock since the start of the procedure, and did not get it
 * @param longestWait the call that has waited longest for a free lock
 * @param droppedUndos the number of undos that a manager gave up, or that exceeded the limit of its {@link Client}
 * @param connectionsLeft the number of connections after all managers were closed
 */
record Result(
        long startNanos,
        int grants,
        long reads,
        List<Conflict> overlaps,
        int lostUpdates,
        Optional<String> harmToApplication,
        List<Conflict> outdatedReaders,
        List<String> wrongTokens,
        List<Call> forbiddenGrants,
        List<String> starved,
        List<Call> lost,
        List<Call> refused,
        List<Failure> failures,
        Call longestWait,
        int droppedUndos,
        int connectionsLeft) {

    /** The calls of two leases that contradict each other, in the order of their grants. */
    record Conflict(Call first, Call second) {}

    /** A call that did not get its lock, and the message of its exception. */
    record Failure(Call call, String message) {}

    String describe(Call call) {
        return "%s of %s, called from %s to %s ms"
                .formatted(call.lock(), call.client(), millis(call.sentNanos()), millis(call.answeredNanos()));
    }

    String describe(Conflict conflict) {
        return describe(conflict.first()) + " and " + describe(conflict.second());
    }

    private long millis(long nanos) {
        return (nanos - startNanos) / 1_000_000;
    }

    @Override
    public String toString() {
        String lastLoss = Stream.concat(lost.stream(), refused.stream())
                .map(Call::sentNanos)
                .max(Long::compare)
                .map(nanos -> " (the last one called at " + millis(nanos) + " ms)")
                .orElse("");
        return ("grants %s, reads %s, overlaps %s, updates lost %s, outdated readers %s, tokens out of order %s, starved %s, leases lost %s,"
                        + " free locks refused %s%s, tries failed %s, longest wait %s ms, undos dropped %s, connections left %s")
                .formatted(
                        grants,
                        reads,
                        overlaps.size(),
                        lostUpdates,
                        outdatedReaders.size(),
                        wrongTokens.size(),
                        starved.size(),
                        lost.size(),
                        refused.size(),
                        lastLoss,
                        failures.size(),
                        longestWait.length().toMillis(),
                        droppedUndos,
                        connectionsLeft);
    }
}

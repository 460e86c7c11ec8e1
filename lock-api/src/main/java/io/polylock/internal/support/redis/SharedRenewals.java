// SPDX-License-Identifier: Apache-2.0
package io.polylock.internal.support.redis;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.polylock.LockBackendException;
import io.polylock.LockBackendException.Outcome;
import io.polylock.spi.BatchRenewal;
import io.polylock.spi.Deadline;
import io.polylock.spi.LockRequest;
import io.polylock.spi.Ownership;
import io.polylock.spi.RenewResult;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.BiFunction;
import java.util.function.BooleanSupplier;

/**
 * Lets exclusive leases with the same TTL share a script, which renews all of them or none. If it does not confirm them, each lease gets
 * a script of its own. So neither a lost lease, nor a forbidden key, nor a proxy that keeps the keys on several servers fails the other
 * leases. Thread-safe.
 *
 * @param isCluster a cluster gets a script for each lease, because few leases have the same slot
 * @param scripts runs one script for each list of leases, and returns one result for each script
 * @param probe runs {@link #PROBE} on the locks of the requests, and returns its reply
 */
public record SharedRenewals(
        BooleanSupplier isCluster,
        BiFunction<List<List<LockRequest>>, Deadline, List<RenewResult>> scripts,
        BiFunction<List<LockRequest>, Deadline, String> probe)
        implements BatchRenewal {

    /** KEYS: locks. Returns a character for each: 1 if it is taken, and 0 if not. */
    public static final String PROBE =
            """
            local taken = {}
            for i = 1, #KEYS do
              taken[i] = redis.call('pttl', KEYS[i]) == -2 and '0' or '1'
            end
            return table.concat(taken)
            """;

    /** A script blocks the server. */
    private static final int MOST_LEASES = 64;

    /** A script must be small beside the send buffer of a socket. */
    private static final int MOST_BYTES_OF_NAMES = 4096;

    private static final RenewResult RENEWED = new RenewResult.Answered(Ownership.HELD);

    @Override
    public List<RenewResult> renewAll(List<LockRequest> requests) {
        Deadline deadline = deadlineOf(requests);
        RenewResult[] results = new RenewResult[requests.size()];
        List<List<Integer>> unsent = divide(requests);
        do {
            List<RenewResult> replies = scripts.apply(
                    unsent.stream()
                            .map(script -> script.stream().map(requests::get).toList())
                            .toList(),
                    deadline);
            List<List<Integer>> alone = new ArrayList<>();
            for (int i = 0; i < unsent.size(); i++) {
                RenewResult reply = replies.get(i);
                for (int position : unsent.get(i)) {
                    boolean staysUnknown = reply instanceof RenewResult.Failed
                            && results[position] instanceof RenewResult.Failed shared
                            && shared.failure().outcome() == Outcome.UNKNOWN;
                    results[position] = staysUnknown ? results[position] : reply;
                    if (unsent.get(i).size() > 1 && !reply.equals(RENEWED)) {
                        alone.add(List.of(position));
                    }
                }
            }
            unsent = alone;
        } while (!unsent.isEmpty());
        return List.of(results);
    }

    @Override
    public List<RenewResult> probeAll(List<LockRequest> requests) {
        Deadline deadline = deadlineOf(requests);
        String taken = probeTogether(requests, deadline);
        return taken.length() == requests.size()
                ? taken.chars()
                        .<RenewResult>mapToObj(mark ->
                                new RenewResult.Answered(mark == '1' ? Ownership.OTHER_OWNER : Ownership.ABSENT))
                        .toList()
                : scripts.apply(requests.stream().map(List::of).toList(), deadline);
    }

    /** Returns an empty text if each lock needs a script of its own. A probe has half as many keys as a renewal, and no owners. */
    private String probeTogether(List<LockRequest> requests, Deadline deadline) {
        if (requests.isEmpty()
                || isCluster.getAsBoolean()
                || requests.size() * longestName(requests) > 3 * MOST_BYTES_OF_NAMES) {
            return "";
        }
        try {
            return probe.apply(requests, deadline);
        } catch (LockBackendException e) {
            if (deadline.hasPassed() || Thread.currentThread().isInterrupted()) {
                throw e;
            }
            return "";
        }
    }

    private static int longestName(List<LockRequest> requests) {
        return requests.stream()
                .mapToInt(request -> request.name().value().getBytes(UTF_8).length)
                .max()
                .orElse(1);
    }

    private static Deadline deadlineOf(List<LockRequest> requests) {
        return Deadline.in(requests.stream()
                .map(LockRequest::answerWithin)
                .min(Comparator.naturalOrder())
                .orElse(Duration.ZERO));
    }

    /** The positions of the leases of each script. */
    private List<List<Integer>> divide(List<LockRequest> requests) {
        int most = isCluster.getAsBoolean() ? 1 : Math.min(MOST_LEASES, MOST_BYTES_OF_NAMES / longestName(requests));
        List<List<Integer>> all = new ArrayList<>();
        Map<Long, List<Integer>> lastByTtl = new HashMap<>();
        for (int i = 0; i < requests.size(); i++) {
            LockRequest request = requests.get(i);
            List<Integer> script = request.isRead()
                    ? new ArrayList<>()
                    : lastByTtl.compute(
                            request.ttlMillis(),
                            (ttl, last) -> last == null || last.size() >= most ? new ArrayList<>() : last);
            if (script.isEmpty()) {
                all.add(script);
            }
            script.add(i);
        }
        return all;
    }
}

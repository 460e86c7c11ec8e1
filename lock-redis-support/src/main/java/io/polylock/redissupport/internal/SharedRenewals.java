// SPDX-License-Identifier: Apache-2.0
package io.polylock.redissupport.internal;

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
import java.util.IdentityHashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.function.BiFunction;
import java.util.function.BooleanSupplier;
import java.util.function.Function;

/**
 * Lets exclusive leases with the same TTL share a script, which renews all of them or none. If it does not confirm them, each lease gets
 * a script of its own. So neither a lost lease, nor a forbidden key, nor a proxy that keeps the keys on several servers fails the other
 * leases. Thread-safe.
 */
public final class SharedRenewals implements BatchRenewal {

    public static final String PROBE = """
            -- Returns a character for each lock: 1 if it is taken, and 0 if not.
            local lock_keys = KEYS
            local NO_KEY = -2

            local taken = {}
            for i = 1, #lock_keys do
              taken[i] = redis.call('pttl', lock_keys[i]) == NO_KEY and '0' or '1'
            end
            return table.concat(taken)
            """;

    /** A script blocks the server. */
    private static final int MOST_LEASES = 64;

    /** A script must be small beside the send buffer of a socket. */
    private static final int MOST_BYTES_OF_NAMES = 4096;

    private static final RenewResult RENEWED = new RenewResult.Answered(Ownership.HELD);

    private final BooleanSupplier isCluster;
    private final BiFunction<List<List<LockRequest>>, Deadline, List<ScriptResult>> scripts;
    private final Function<Object, Ownership> ownership;
    private final BiFunction<List<LockRequest>, Deadline, Object> probe;

    /**
     * @param isCluster a cluster gets a script for each lease, because few leases have the same slot
     * @param scripts runs one script for each list of leases, and returns one result for each script
     * @param ownership translates the reply of such a script
     * @param probe runs {@link #PROBE} on the locks of the requests, and returns its reply
     */
    public SharedRenewals(
            BooleanSupplier isCluster,
            BiFunction<List<List<LockRequest>>, Deadline, List<ScriptResult>> scripts,
            Function<Object, Ownership> ownership,
            BiFunction<List<LockRequest>, Deadline, Object> probe) {
        this.isCluster = isCluster;
        this.scripts = scripts;
        this.ownership = ownership;
        this.probe = probe;
    }

    @Override
    public List<RenewResult> renewAll(List<LockRequest> requests) {
        Deadline deadline = deadlineOf(requests);
        IdentityHashMap<LockRequest, RenewResult> results = new IdentityHashMap<>();
        List<LockRequest> alone = new ArrayList<>();
        List<List<LockRequest>> shares = divide(requests);
        Iterator<RenewResult> ofShares = run(shares, deadline).iterator();
        for (List<LockRequest> share : shares) {
            RenewResult result = ofShares.next();
            share.forEach(lease -> results.put(lease, result));
            if (share.size() > 1 && !result.equals(RENEWED)) {
                alone.addAll(share);
            }
        }
        if (!alone.isEmpty()) {
            Iterator<RenewResult> ofLeases = runAlone(alone, deadline).iterator();
            alone.forEach(lease -> results.merge(lease, ofLeases.next(), SharedRenewals::afterRepetition));
        }
        return requests.stream().map(results::get).toList();
    }

    /** A failure of the repetition does not show that the shared script was not applied. */
    private static RenewResult afterRepetition(RenewResult shared, RenewResult own) {
        boolean wasUnknown =
                shared instanceof RenewResult.Failed failed && failed.failure().outcome() == Outcome.UNKNOWN;
        return wasUnknown && own instanceof RenewResult.Failed ? shared : own;
    }

    private List<RenewResult> runAlone(List<LockRequest> leases, Deadline deadline) {
        return run(leases.stream().map(List::of).toList(), deadline);
    }

    private List<RenewResult> run(List<List<LockRequest>> leases, Deadline deadline) {
        return scripts.apply(leases, deadline).stream().map(this::translate).toList();
    }

    private RenewResult translate(ScriptResult result) {
        try {
            return new RenewResult.Answered(ownership.apply(result.value()));
        } catch (LockBackendException e) {
            return new RenewResult.Failed(e);
        }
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
                : runAlone(requests, deadline);
    }

    /** Returns an empty text if each lock needs a script of its own. A probe has half as many keys as a renewal, and no owners. */
    private String probeTogether(List<LockRequest> requests, Deadline deadline) {
        if (requests.isEmpty()
                || isCluster.getAsBoolean()
                || requests.size() * longestName(requests) > 3 * MOST_BYTES_OF_NAMES) {
            return "";
        }
        try {
            return ReplyValues.text(probe.apply(requests, deadline));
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

    /** The leases of each script. */
    private List<List<LockRequest>> divide(List<LockRequest> requests) {
        int most = isCluster.getAsBoolean() ? 1 : Math.min(MOST_LEASES, MOST_BYTES_OF_NAMES / longestName(requests));
        List<List<LockRequest>> all = new ArrayList<>();
        Map<Long, List<LockRequest>> lastByTtl = new HashMap<>();
        for (LockRequest request : requests) {
            List<LockRequest> script = request.isRead()
                    ? new ArrayList<>()
                    : lastByTtl.compute(
                            request.ttlMillis(),
                            (_, last) -> last == null || last.size() >= most ? new ArrayList<>() : last);
            if (script.isEmpty()) {
                all.add(script);
            }
            script.add(request);
        }
        return all;
    }
}

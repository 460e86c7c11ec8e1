// SPDX-License-Identifier: Apache-2.0
package io.polylock.operations;

import io.polylock.Lease;
import io.polylock.LockMode;
import io.polylock.tck.history.Finding;
import io.polylock.tck.history.HistoryChecker;
import io.polylock.tck.history.Hold;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BiPredicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** What the clients of one trial have done. Thread-safe. */
final class History {

    private final Queue<Holding> all = new ConcurrentLinkedQueue<>();
    private final Queue<Holding> kept = new ConcurrentLinkedQueue<>();
    private final Queue<Call> finished = new ConcurrentLinkedQueue<>();
    private final Queue<Result.Failure> failures = new ConcurrentLinkedQueue<>();
    private final AtomicInteger sharedLocks = new AtomicInteger();
    private final Map<Client, Long> forbiddenSinceNanos = new ConcurrentHashMap<>();

    /** The name of the lock for which readers and writers compete now. */
    String sharedLock() {
        return "shared/" + sharedLocks.get();
    }

    /** Moves readers and writers to a lock of which the store has forgotten nothing. */
    void changeSharedLock() {
        sharedLocks.incrementAndGet();
    }

    /**
     * Names the modes in which a client has not got the shared lock. Only calls after the first grant in the other mode count, because
     * the first caller finds the lock free.
     */
    Stream<String> starved(Client client) {
        String lock = sharedLock();
        List<Holding> grants =
                all.stream().filter(each -> each.call().lock().equals(lock)).toList();
        return Stream.of(LockMode.values())
                .filter(mode -> {
                    long since = grants.stream()
                            .filter(each -> each.mode() != mode)
                            .mapToLong(each -> each.call().answeredNanos())
                            .min()
                            .orElse(Long.MIN_VALUE);
                    return grants.stream()
                            .filter(each ->
                                    each.mode() == mode && each.call().client().equals(client))
                            .noneMatch(each -> each.call().sentNanos() > since);
                })
                .map(mode -> mode + " of " + client);
    }

    /** Records a lease. */
    Holding add(Call call, Lease lease) {
        Holding holding = new Holding(call, lease);
        all.add(holding);
        return holding;
    }

    /** Records a lease that stays held until the end of the trial. */
    void keep(Call call, Lease lease) {
        kept.add(add(call, lease));
    }

    /** Records the last call for a lock that no other caller uses. It has failed, or has released the lock. */
    void finish(Call call) {
        finished.add(call);
    }

    /** Records a call that has tried a free lock and did not get it. */
    void fail(Result.Failure failure) {
        failures.add(failure);
    }

    List<Result.Failure> failuresSince(long nanos) {
        return failures.stream()
                .filter(each -> each.call().sentNanos() >= nanos)
                .toList();
    }

    /** Releases the kept leases of a client. */
    void releaseKept(Client client) {
        for (Holding holding : kept()) {
            if (holding.call().client().equals(client)) {
                kept.remove(holding);
                holding.release();
            }
        }
    }

    List<Holding> kept() {
        return List.copyOf(kept);
    }

    /** The finished calls of the clients that are not cut off. */
    List<Call> finished() {
        return finished.stream().filter(call -> !call.isCutOff()).toList();
    }

    int grants() {
        return all.size();
    }

    long reads() {
        return all.stream().filter(each -> each.mode() == LockMode.READ).count();
    }

    /** The calls with a lost lease, of the clients that are not cut off. */
    List<Call> lost() {
        return all.stream()
                .filter(Holding::wasLost)
                .map(Holding::call)
                .filter(call -> !call.isCutOff())
                .toList();
    }

    void forbidGrantsTo(Client client) {
        forbiddenSinceNanos.put(client, System.nanoTime());
    }

    /** The calls that began after {@link #forbidGrantsTo}, and got a lease. */
    List<Call> forbiddenGrants() {
        return all.stream()
                .map(Holding::call)
                .filter(call -> call.sentNanos() > forbiddenSinceNanos.getOrDefault(call.client(), Long.MAX_VALUE))
                .toList();
    }

    List<Result.Conflict> overlaps() {
        return Stream.concat(
                        conflicts((finding, holdings) -> finding.kind() == Finding.Kind.OVERLAP).stream(),
                        conflicts(History::isOverlapOfTwoPrimaries).stream()
                                .map(conflict -> new Result.Conflict(
                                        /* first= */ conflict.second(), /* second= */ conflict.first())))
                .toList();
    }

    /**
     * Two primaries have granted the lock to concurrent calls, and the answer with the smaller token came after the other lease had
     * ended. The tokens are in the order of the grants, and the leases have overlapped in the store.
     */
    private static boolean isOverlapOfTwoPrimaries(Finding finding, List<Holding> holdings) {
        if (finding.kind() != Finding.Kind.SMALLER_TOKEN || isOutdatedReader(finding, holdings)) {
            return false;
        }
        Call first = holdings.get(finding.holds().get(0).worker()).call();
        Call second = holdings.get(finding.holds().get(1).worker()).call();
        return first.isCutOff() != second.isCutOff() && second.sentNanos() < first.answeredNanos();
    }

    /** The readers with a smaller token than an earlier grant. They may have joined a group whose end the store has forgotten. */
    List<Result.Conflict> outdatedReaders() {
        return conflicts(History::isOutdatedReader);
    }

    private static boolean isOutdatedReader(Finding finding, List<Holding> holdings) {
        return finding.kind() == Finding.Kind.SMALLER_TOKEN
                && holdings.get(finding.holds().get(1).worker()).mode() == LockMode.READ;
    }

    private List<Result.Conflict> conflicts(BiPredicate<Finding, List<Holding>> selected) {
        List<Holding> holdings = List.copyOf(all);
        return findings(holdings)
                .filter(finding -> selected.test(finding, holdings))
                .map(finding -> new Result.Conflict(
                        holdings.get(finding.holds().get(0).worker()).call(),
                        holdings.get(finding.holds().get(1).worker()).call()))
                .toList();
    }

    List<String> wrongTokens() {
        List<Holding> holdings = List.copyOf(all);
        return findings(holdings)
                .filter(finding -> finding.kind() != Finding.Kind.OVERLAP && !isOutdatedReader(finding, holdings))
                .filter(finding -> !isOverlapOfTwoPrimaries(finding, holdings))
                .map(Finding::toString)
                .toList();
    }

    private static Stream<Finding> findings(List<Holding> holdings) {
        Map<String, List<Hold>> byLock = new HashMap<>();
        for (int i = 0; i < holdings.size(); i++) {
            Holding holding = holdings.get(i);
            byLock.computeIfAbsent(holding.call().lock(), lock -> new ArrayList<>())
                    .add(holding.hold(i));
        }
        return byLock.values().stream().flatMap(holds -> {
            Map<LockMode, List<Hold>> byMode = holds.stream()
                    .collect(Collectors.groupingBy(
                            hold -> holdings.get(hold.worker()).mode()));
            return HistoryChecker.check(
                    byMode.getOrDefault(LockMode.WRITE, List.of()), byMode.getOrDefault(LockMode.READ, List.of()))
                    .all()
                    .stream();
        });
    }
}

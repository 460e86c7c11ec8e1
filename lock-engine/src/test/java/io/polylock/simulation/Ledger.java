// SPDX-License-Identifier: Apache-2.0
package io.polylock.simulation;

import io.polylock.spi.Acquisition;
import io.polylock.spi.LockRequest;
import io.polylock.spi.OwnerToken;
import io.polylock.spi.Ownership;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;
import java.util.stream.Stream;

/** Records from the answers of the store when each lock was taken, and by which owner token. */
final class Ledger {

    private final World world;
    private final Map<OwnerToken, String> ids = new HashMap<>();
    private final Map<OwnerToken, Grant> grants = new LinkedHashMap<>();
    private final Set<OwnerToken> withFault = new HashSet<>();
    private final Map<String, CompletableFuture<Boolean>> nextGrants = new HashMap<>();
    private final List<Closed> closed = new ArrayList<>();

    /** A time in which a lock was closed: by a grant that was made again later, or to readers that were held back. */
    private record Closed(String slot, long start, long end) {}

    /**
     * A time in which a lock was open.
     *
     * @param expired the grant whose TTL ended at its start or last before it, if there was no release
     */
    record Gap(long start, long end, Optional<Grant> expired) {}

    Ledger(World world) {
        this.world = world;
    }

    /** A name for an owner token that is the same in each run of a seed. */
    String idOf(OwnerToken owner) {
        return ids.computeIfAbsent(owner, _ -> "#" + (ids.size() + 1));
    }

    List<Grant> grants() {
        return List.copyOf(grants.values());
    }

    Optional<Grant> grantOf(OwnerToken owner) {
        return Optional.ofNullable(grants.get(owner));
    }

    /** Completes between two steps, when the store grants the next lock to a manager. */
    CompletableFuture<Boolean> nextGrantTo(String manager) {
        return nextGrants.computeIfAbsent(manager, _ -> new CompletableFuture<>());
    }

    Acquisition answered(String manager, LockRequest request, Acquisition answer) {
        String slot = request.name().value();
        if (answer instanceof Acquisition.Granted) {
            Grant grant = grants.computeIfAbsent(
                    request.owner(), owner -> new Grant(idOf(owner), manager, slot, request.mode()));
            if (grant.end <= world.now()) {
                closed.add(new Closed(slot, grant.start, grant.end));
                grant.start = world.now();
            }
            grant.settled = false;
            grant.endedByRelease = false;
            grant.hadFault |= withFault.contains(request.owner());
            renewed(request, Ownership.HELD);
            Optional.ofNullable(nextGrants.remove(manager)).ifPresent(next -> next.complete(true));
        }
        grants.values().stream()
                .filter(holder -> holder.slot.equals(slot) && holder.end > world.now())
                .forEach(holder -> holder.seenBy.add(manager));
        return answer;
    }

    Ownership renewed(LockRequest request, Ownership answer) {
        grantOf(request.owner()).ifPresent(grant -> {
            if (answer == Ownership.HELD) {
                grant.end = Math.max(grant.end, world.now() + request.ttlMicros() * 1_000);
            } else {
                grant.settled = true;
            }
        });
        return answer;
    }

    void released(OwnerToken owner) {
        grantOf(owner).ifPresent(grant -> {
            grant.settled = true;
            if (grant.end > world.now()) {
                grant.end = world.now();
                grant.endedByRelease = true;
            }
        });
    }

    void heldBack(LockRequest request) {
        closed.add(new Closed(
                request.name().value(), world.now(), world.now() + request.ttl().toNanos()));
    }

    void hadFault(OwnerToken owner) {
        withFault.add(owner);
        grantOf(owner).ifPresent(grant -> grant.hadFault = true);
    }

    /** The times since a start in which none of some slots was closed by a grant that counts. */
    List<Gap> gaps(List<String> slots, Predicate<Grant> counts, long start) {
        record Taken(long start, long end, Optional<Grant> expired) {}
        Stream<Taken> byGrants = grants.values().stream()
                .filter(grant -> slots.contains(grant.slot) && counts.test(grant))
                .map(grant ->
                        new Taken(grant.start, grant.end, Optional.of(grant).filter(_ -> !grant.endedByRelease)));
        Stream<Taken> others = closed.stream()
                .filter(one -> slots.contains(one.slot))
                .map(one -> new Taken(one.start, one.end, Optional.empty()));
        List<Gap> gaps = new ArrayList<>();
        Taken last = new Taken(Long.MIN_VALUE, Long.MIN_VALUE, Optional.empty());
        Taken now = new Taken(world.now(), world.now(), Optional.empty());
        for (Taken next : Stream.concat(Stream.concat(byGrants, others), Stream.of(now))
                .sorted(Comparator.comparingLong(Taken::start))
                .toList()) {
            long open = Math.max(start, last.end);
            if (next.start > open) {
                gaps.add(new Gap(/* start= */ open, /* end= */ next.start, last.expired));
            }
            last = next.end > last.end ? next : last;
        }
        return gaps;
    }
}

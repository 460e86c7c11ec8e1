// SPDX-License-Identifier: Apache-2.0
package io.polylock.engine.internal.integration;

import io.polylock.LockManager;
import io.polylock.ManagerState;
import io.polylock.engine.internal.common.Slot;
import io.polylock.internal.Checks;
import io.polylock.spi.Holder;
import io.polylock.spi.Inspection;
import io.polylock.spi.LockName;
import java.time.Duration;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Gatherers;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * Shows the locks of a store to an operator, for the command and the actuator endpoint. The oldest lock comes first, because a holder that
 * hangs is still renewed, so that only its age shows it.
 *
 * @param answerWithin the timeout of each request
 */
public record StoredLocks(Inspection inspection, Duration answerWithin) {

    private static final int PAGE = 500;
    private static final int PARALLEL_REQUESTS = 4;

    private static final Comparator<Holder> OLDEST_FIRST = Comparator.comparing(
                    (Holder holder) -> holder.heldFor().orElse(Duration.ofSeconds(-1)))
            .reversed()
            .thenComparing(Holder::name);

    /** The locks that were read, and the position of the first page that was not. */
    public record Listing(List<Holder> holders, Optional<String> unread) {}

    /** Throws {@code IllegalArgumentException} if the store cannot show its locks. */
    public static StoredLocks of(LockManager manager, Duration answerWithin) {
        return new StoredLocks(
                manager.feature(Inspection.class)
                        .orElseThrow(() -> new IllegalArgumentException("this store cannot show its locks")),
                answerWithin);
    }

    /** Returns the name under which the store lists a lease, which includes its permit. */
    public static String nameOf(ManagerState.Held lease) {
        return Slot.of(new LockName(lease.lockName()), lease.permit())
                .storedName()
                .value();
    }

    /** Reads the pages of the store, which may contain a lock twice. */
    public Listing list(int mostPages) {
        Map<String, Holder> holders = new HashMap<>();
        Optional<String> position = Optional.empty();
        int pages = 0;
        do {
            Inspection.Page page = inspection.list(position, PAGE, answerWithin);
            page.holders().forEach(holder -> holders.put(holder.name(), holder));
            position = page.next();
        } while (position.isPresent() && ++pages < mostPages);
        return new Listing(sorted(holders.values()), position);
    }

    /** Returns the holders of all permits that the lock can have, because the store does not know their number. */
    public List<Holder> holdersOf(LockName name) {
        String text = name.value();
        boolean canHavePermits = text.codePointCount(0, text.length()) <= Checks.LONGEST_NAME_WITH_PERMITS;
        Optional<Holder> first = inspection.inspect(name, answerWithin); // Alone, so that a failure costs one request.
        Stream<Holder> others = IntStream.rangeClosed(2, canHavePermits ? Checks.MOST_PERMITS : 1)
                .mapToObj(permit -> Slot.of(name, permit).storedName())
                .gather(Gatherers.mapConcurrent(PARALLEL_REQUESTS, slot -> inspection.inspect(slot, answerWithin)))
                .flatMap(Optional::stream);
        return sorted(Stream.concat(first.stream(), others).toList());
    }

    /** Takes a lock away from a holder that was shown. Returns empty if the lock is free or has another holder now. */
    public Optional<Holder> revoke(Holder shown) {
        return inspection.revokeIfHeldBy(new LockName(shown.name()), shown.ownerHint(), answerWithin);
    }

    private static List<Holder> sorted(Collection<Holder> holders) {
        return holders.stream().sorted(OLDEST_FIRST).toList();
    }
}

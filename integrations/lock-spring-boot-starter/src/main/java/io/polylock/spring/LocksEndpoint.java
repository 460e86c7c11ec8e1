// SPDX-License-Identifier: Apache-2.0
package io.polylock.spring;

import io.polylock.LockException;
import io.polylock.LockManager;
import io.polylock.ManagerState;
import io.polylock.engine.internal.integration.StoredLocks;
import io.polylock.internal.Checks;
import io.polylock.spi.Holder;
import io.polylock.spi.LockName;
import java.time.Duration;
import java.time.temporal.ChronoUnit;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.function.Function;
import java.util.function.Predicate;
import org.apache.commons.logging.LogFactory;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.actuate.endpoint.Access;
import org.springframework.boot.actuate.endpoint.InvalidEndpointRequestException;
import org.springframework.boot.actuate.endpoint.annotation.DeleteOperation;
import org.springframework.boot.actuate.endpoint.annotation.Endpoint;
import org.springframework.boot.actuate.endpoint.annotation.ReadOperation;

/**
 * The actuator endpoint {@code locks}. It shows what this instance holds and waits for, and the locks of the store. Releasing a lock
 * needs {@code management.endpoint.locks.access=unrestricted}. No answer has an owner token, which would permit a release.
 */
@Endpoint(id = "locks", defaultAccess = Access.READ_ONLY)
public final class LocksEndpoint {

    private static final int MOST_ENTRIES = 100;
    private static final int MOST_PAGES = 40;

    private final LockManager manager;
    private final Duration answerWithin;

    LocksEndpoint(LockManager manager, Duration answerWithin) {
        this.manager = manager;
        this.answerWithin = answerWithin;
    }

    /**
     * Returns the leases and the waiting calls of this instance, and the locks of the store: the 100 oldest of each.
     *
     * @param name shows only this lock, with all its permits; the parameter may be repeated
     */
    @ReadOperation
    public Map<String, Object> locks(@Nullable Object name) {
        List<LockName> names = name == null ? List.of() : namesIn(name);
        Predicate<String> isShown = each -> names.isEmpty() || names.contains(new LockName(each));
        ManagerState state = manager.describe();
        Map<String, Object> answer = new LinkedHashMap<>();
        List<ManagerState.Held> leases = state.leases().stream()
                .filter(each -> isShown.test(each.lockName()) || isShown.test(StoredLocks.nameOf(each)))
                .toList();
        List<ManagerState.Waiting> waits = state.waits().stream()
                .filter(each -> isShown.test(each.lockName()))
                .toList();
        answer.put("leases", oldest(leases, LocksEndpoint::entry));
        answer.put("waits", oldest(waits, LocksEndpoint::entry));
        answer.put("store", store(names));
        return answer;
    }

    /** A failure of the store is a part of the answer, because the rest is needed most then. */
    private Map<String, Object> store(List<LockName> names) {
        try {
            StoredLocks stored = StoredLocks.of(manager, answerWithin);
            StoredLocks.Listing listing = names.isEmpty()
                    ? stored.list(MOST_PAGES)
                    : new StoredLocks.Listing(holdersOf(stored, names), Optional.empty());
            Map<String, Object> part = oldest(listing.holders(), LocksEndpoint::entry);
            listing.unread()
                    .ifPresent(_ -> part.put("incomplete", "the store has more keys than were read; ask for a name"));
            return part;
        } catch (LockException | IllegalArgumentException e) {
            return Map.of("error", String.valueOf(e.getMessage()));
        }
    }

    /**
     * Takes locks away from their holders, and returns these.
     *
     * @param name the lock, with all its permits; the parameter may be repeated
     * @param token releases only the holder with this fencing token, so that a later one keeps the lock
     */
    @DeleteOperation
    public Map<String, Object> release(Object name, @Nullable String token) {
        if (token != null && !token.matches("[0-9]{1,18}")) {
            String problem = "the token must be a number, or be left out";
            throw new InvalidEndpointRequestException(problem, problem);
        }
        StoredLocks stored = StoredLocks.of(manager, answerWithin);
        List<Map<String, Object>> released = holdersOf(stored, namesIn(name)).stream()
                .filter(holder -> token == null || holder.fencingToken().equals(OptionalLong.of(Long.parseLong(token))))
                .flatMap(holder -> stored.revoke(holder).stream())
                .map(LocksEndpoint::logged)
                .toList();
        return Map.of("released", released);
    }

    private static Map<String, Object> logged(Holder released) {
        Map<String, Object> entry = entry(released);
        LogFactory.getLog(LocksEndpoint.class)
                .warn(Checks.printable("An operator has released a lock by force: " + entry));
        return entry;
    }

    /** Spring passes a text or a list. With the type of a list, it would split a name at its commas. */
    private static List<LockName> namesIn(Object parameter) {
        Collection<?> names = parameter instanceof Collection<?> several ? several : List.of(parameter);
        try {
            if (names.size() > MOST_ENTRIES) {
                throw new IllegalArgumentException("a request may have up to " + MOST_ENTRIES + " names");
            }
            return names.stream()
                    .map(each -> new LockName(each.toString()))
                    .distinct()
                    .toList();
        } catch (IllegalArgumentException e) {
            throw new InvalidEndpointRequestException(String.valueOf(e.getMessage()), String.valueOf(e.getMessage()));
        }
    }

    private static List<Holder> holdersOf(StoredLocks stored, List<LockName> names) {
        return names.stream().flatMap(name -> stored.holdersOf(name).stream()).toList();
    }

    private static <T> Map<String, Object> oldest(List<T> all, Function<T, Map<String, Object>> entry) {
        Map<String, Object> part = new LinkedHashMap<>();
        part.put("count", all.size());
        part.put("oldest", all.stream().limit(MOST_ENTRIES).map(entry).toList());
        return part;
    }

    private static Map<String, Object> entry(ManagerState.Held lease) {
        Map<String, Object> entry = entry(lease.lockName());
        entry.put("permit", lease.permit());
        entry.put("heldFor", text(lease.heldFor()));
        lease.fencingToken().ifPresent(token -> entry.put("token", token));
        entry.put("thread", Checks.printable(lease.thread()));
        return entry;
    }

    private static Map<String, Object> entry(ManagerState.Waiting wait) {
        Map<String, Object> entry = entry(wait.lockName());
        entry.put("calls", wait.calls());
        entry.put("longest", text(wait.longest()));
        return entry;
    }

    private static Map<String, Object> entry(Holder holder) {
        Map<String, Object> entry = entry(holder.name());
        holder.label().ifPresent(label -> entry.put("holder", Checks.printable(label)));
        holder.heldFor().ifPresent(age -> entry.put("heldFor", text(age)));
        holder.fencingToken().ifPresent(token -> entry.put("token", token));
        holder.remaining().ifPresent(left -> entry.put("timeLeft", text(left)));
        return entry;
    }

    private static Map<String, Object> entry(String name) {
        return new LinkedHashMap<>(Map.of("name", Checks.printable(name)));
    }

    private static String text(Duration time) {
        return time.truncatedTo(ChronoUnit.MILLIS).toString();
    }
}

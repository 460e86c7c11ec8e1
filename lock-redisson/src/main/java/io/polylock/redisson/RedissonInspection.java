// SPDX-License-Identifier: Apache-2.0
package io.polylock.redisson;

import io.polylock.LockBackendException;
import io.polylock.LockBackendException.Outcome;
import io.polylock.spi.Deadline;
import io.polylock.spi.Holder;
import io.polylock.spi.Inspection;
import io.polylock.spi.LockName;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Shows and revokes locks. {@link #list} reads one master after the other, and finds a lock by the key of its fencing token,
 * because the record of a lock that only an {@code RLock} took cannot be told from other hashes. Thread-safe.
 */
final class RedissonInspection implements Inspection {

    private static final String START = "0";

    /** The position of a page: the cursor of SCAN, and the address of the master. */
    private static final Pattern POSITION = Pattern.compile("([0-9]{1,20}) (\\S{1,300})");

    private final RedissonInternals internals;
    private final ScriptCalls calls;
    private final ReplyParser parser;
    private final ScriptExecutor executor;
    private final RedissonReleaseSignals signals;

    RedissonInspection(
            RedissonInternals internals,
            ScriptCalls calls,
            ReplyParser parser,
            ScriptExecutor executor,
            RedissonReleaseSignals signals) {
        this.internals = internals;
        this.calls = calls;
        this.parser = parser;
        this.executor = executor;
        this.signals = signals;
    }

    @Override
    public Optional<Holder> inspect(LockName name, Duration answerWithin) {
        return parser.holder(executor.run(calls.inspect(name), Deadline.in(answerWithin)), name.value());
    }

    /** Returns the keys of the locks as their names, because the client's name mapper cannot be reversed. */
    @Override
    public Page list(Optional<String> after, int limit, Duration answerWithin) {
        Deadline deadline = Deadline.in(answerWithin);
        executor.connect(deadline);
        List<RedissonInternals.Master> masters = internals.masters();
        if (masters.isEmpty()) {
            throw RedissonErrors.noMaster(executor.place());
        }
        Matcher position =
                POSITION.matcher(after.orElse(START + " " + masters.get(0).address()));
        if (!position.matches()) {
            throw new IllegalArgumentException("the position must be next() of the previous page");
        }
        int at = indexOf(position.group(2), masters);
        RedissonInternals.Master master = masters.get(at);
        Object reply = executor.run(calls.scan(master, cursor(position, master), limit), deadline);
        if (!(reply instanceof List<?> page
                && page.size() == 2
                && page.get(0) instanceof String cursor
                && page.get(1) instanceof List<?> companions)) {
            throw RedissonErrors.unexpectedReply(executor.place(), ReplyParser.kind(reply));
        }
        return new Page(holders(companions, deadline), next(cursor, at, masters));
    }

    @Override
    public Optional<Holder> revoke(LockName name, Duration answerWithin) {
        return revokeIfHeldBy(name, "", answerWithin);
    }

    @Override
    public Optional<Holder> revokeIfHeldBy(LockName name, String ownerHint, Duration answerWithin) {
        Deadline deadline = Deadline.in(answerWithin);
        executor.connect(deadline);
        Object reply = executor.run(calls.revoke(name, ownerHint), deadline);
        Optional<Holder> holder = parser.holder(reply, name.value());
        if (reply instanceof List<?> found && holder.isPresent() && !isLock(found)) {
            throw new LockBackendException(
                    Outcome.REFUSED,
                    "key \"" + internals.key(name) + "\" of " + executor.place() + " holds a " + found.get(0)
                            + " that is no RLock; nothing was deleted");
        }
        if (holder.isPresent() && calls.needsSeparateSignal(name)) {
            signals.publish(name);
        }
        return holder;
    }

    private static boolean isLock(List<?> found) {
        return found.get(1) instanceof String owner && owner.matches("[0-9a-fA-F]+(-[0-9a-fA-F]+){4}:[0-9]+");
    }

    /** The index of a master, or of the next one if it has left the topology. */
    private static int indexOf(String address, List<RedissonInternals.Master> masters) {
        for (int i = 0; i < masters.size(); i++) {
            if (masters.get(i).address().compareTo(address) >= 0) {
                return i;
            }
        }
        return masters.size() - 1;
    }

    /** Starts from the beginning on another master than that of the position, because a cursor is valid on one server only. */
    private static String cursor(Matcher position, RedissonInternals.Master master) {
        return position.group(2).equals(master.address()) ? position.group(1) : START;
    }

    private static Optional<String> next(String cursor, int at, List<RedissonInternals.Master> masters) {
        if (!cursor.equals(START)) {
            return Optional.of(cursor + " " + masters.get(at).address());
        }
        return at + 1 < masters.size()
                ? Optional.of(START + " " + masters.get(at + 1).address())
                : Optional.empty();
    }

    private List<Holder> holders(List<?> companions, Deadline deadline) {
        List<String> locks = new ArrayList<>();
        for (Object companion : companions) {
            RedissonKeys.lockOf(String.valueOf(companion)).ifPresent(locks::add);
        }
        List<ScriptCall> inspections =
                locks.stream().map(lock -> ScriptCalls.inspect(lock)).toList();
        List<Holder> holders = new ArrayList<>();
        List<Object> found = executor.runBatched(inspections, deadline);
        for (int i = 0; i < found.size(); i++) {
            parser.holder(found.get(i), locks.get(i)).ifPresent(holders::add);
        }
        return holders;
    }
}

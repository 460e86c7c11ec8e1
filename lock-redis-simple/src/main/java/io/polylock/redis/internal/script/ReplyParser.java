// SPDX-License-Identifier: Apache-2.0
package io.polylock.redis.internal.script;

import io.polylock.LockBackendException;
import io.polylock.LockBackendException.Outcome;
import io.polylock.redissupport.internal.LockReplies;
import io.polylock.redissupport.internal.ReaderGroups;
import io.polylock.redissupport.internal.ReplyValues;
import io.polylock.redissupport.internal.RequestFailures;
import io.polylock.spi.Acquisition;
import io.polylock.spi.Holder;
import io.polylock.spi.LockName;
import io.polylock.spi.Memory;
import io.polylock.spi.Vote;
import io.polylock.spi.Vote.Joined.Before;
import io.polylock.spi.Vote.Refused.Reason;
import java.time.Duration;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Pattern;

/** Translates the replies that only the scripts of this backend have, and leaves the others to {@link LockReplies}. */
public final class ReplyParser {

    /** The reply of RELEASE if it signalled no waiting backend because of a missing permission. */
    public static final long HELD_WITHOUT_SIGNAL = 2;

    /** The replies of CONFIRM. */
    private static final Map<Object, Vote.Confirmation> CONFIRMATIONS = Map.of(
            1L, new Vote.Confirmed(),
            0L, new Vote.Refused(Reason.NOT_OWNER),
            -1L, new Vote.Refused(Reason.OUTDATED),
            -2L, new Vote.Refused(Reason.AHEAD_OF_CLOCK),
            -3L, new Vote.Refused(Reason.FORGOTTEN));

    /** The replies of ADD_WAITER, and whether the lock is free. */
    private static final Map<Object, Boolean> WATCHED = Map.of(0L, false, 1L, true);

    /** The words of JOIN for the owner of the lock before the request. */
    private static final Map<String, Before> OWNERS_BEFORE =
            Map.of("free", Before.FREE, "own", Before.OWN, "givers", Before.GIVERS);

    private static final long FOREIGN_INCARNATION = -12;
    private static final long FOREIGN_WAITING_LIST = -13;

    private static final Pattern GROUP = Pattern.compile("[0-9a-f]+ shared [0-9a-f]+=[0-9]");

    private final RedisKeys keys;

    public ReplyParser(RedisKeys keys) {
        this.keys = keys;
    }

    public Acquisition acquisition(Object reply, LockName name, String serverName) {
        requireNoForeignValue(reply, name, serverName);
        return LockReplies.acquisition(reply, name, serverName);
    }

    /** The channel that a release has signalled. Any other text is an unexpected reply. */
    public static Optional<String> signalledChannel(Object reply) {
        String text = ReplyValues.text(reply);
        return text.startsWith("polylock:") ? Optional.of(text) : Optional.empty();
    }

    public Vote.Join join(Object reply, LockName name, String serverName) {
        if (reply instanceof List<?> vote && vote.size() == 5) {
            return new Vote.Joined(
                    LockReplies.token(vote.get(0), serverName),
                    ReplyValues.text(vote.get(1)),
                    Duration.of(LockReplies.number(vote.get(2), serverName), ChronoUnit.MICROS),
                    LockReplies.number(vote.get(3), serverName),
                    LockReplies.translate(OWNERS_BEFORE, ReplyValues.text(vote.get(4)), serverName));
        }
        requireNoForeignValue(reply, name, serverName);
        return LockReplies.contended(reply, name, serverName);
    }

    public static Memory memory(Object reply, String serverName) {
        if (reply.equals(FOREIGN_INCARNATION)) {
            throw foreign(RedisKeys.INCARNATION, serverName);
        }
        if (reply instanceof List<?> parts && parts.size() == 3) {
            return new Memory(
                    ReplyValues.text(parts.get(0)),
                    Duration.of(LockReplies.number(parts.get(1), serverName), ChronoUnit.MICROS),
                    LockReplies.number(parts.get(2), serverName));
        }
        throw RequestFailures.unexpected(serverName, reply);
    }

    public Vote.Confirmation confirmation(Object reply, LockName name, String serverName) {
        requireNoForeignValue(reply, name, serverName);
        return LockReplies.translate(CONFIRMATIONS, reply, serverName);
    }

    /** Returns whether the lock was free when the backend was added to its waiting list. */
    public boolean isFree(Object reply, LockName name, String serverName) {
        requireNoForeignValue(reply, name, serverName);
        return LockReplies.translate(WATCHED, reply, serverName);
    }

    /**
     * The holder of a lock. The label of a group counts its members.
     *
     * @param record begins with the type of the key, its value if it is a string, and its remaining TTL
     */
    public static Holder holder(LockName name, List<?> record, String companion, String serverName) {
        if (!(record.get(2) instanceof Long millis)) {
            throw RequestFailures.unexpected(serverName, record);
        }
        String owner = ReplyValues.text(record.get(1) == null ? record.get(0) : record.get(1));
        Optional<String> readers =
                GROUP.matcher(owner).lookingAt() ? ReaderGroups.label(owner, millis) : Optional.empty();
        return LockReplies.holder(name.value(), owner, millis, companion, readers);
    }

    private void requireNoForeignValue(Object reply, LockName name, String serverName) {
        if (reply.equals(LockReplies.FOREIGN_COMPANION)) {
            throw foreign(RedisKeys.companion(keys.lock(name)), serverName);
        }
        if (reply.equals(FOREIGN_INCARNATION)) {
            throw foreign(RedisKeys.INCARNATION, serverName);
        }
        if (reply.equals(FOREIGN_WAITING_LIST)) {
            throw foreign(RedisKeys.waitingList(keys.lock(name)), serverName);
        }
    }

    private static LockBackendException foreign(String key, String serverName) {
        return new LockBackendException(
                Outcome.REFUSED,
                "key \"" + key.replace("\u0001", "\\x01").replace("\u0002", "\\x02") + "\" of " + serverName
                        + " is reserved for Polylock but has a foreign value; nothing was changed");
    }
}

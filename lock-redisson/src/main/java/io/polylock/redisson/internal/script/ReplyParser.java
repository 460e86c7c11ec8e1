// SPDX-License-Identifier: Apache-2.0
package io.polylock.redisson.internal.script;

import io.polylock.LockBackendException;
import io.polylock.LockBackendException.Outcome;
import io.polylock.redissupport.internal.LockReplies;
import io.polylock.redissupport.internal.OneTimeLog;
import io.polylock.redissupport.internal.ReaderGroups;
import io.polylock.redissupport.internal.ReplyValues;
import io.polylock.redissupport.internal.RequestFailures;
import io.polylock.spi.Acquisition;
import io.polylock.spi.Holder;
import io.polylock.spi.LockName;
import io.polylock.spi.Ownership;
import java.util.List;
import java.util.Optional;

/** Translates the replies that only the scripts of this backend have, and leaves the others to {@link LockReplies}. Thread-safe. */
public final class ReplyParser {

    private final String serverName;
    private final OneTimeLog log = new OneTimeLog();

    /** @param serverName the address of the server, for messages */
    public ReplyParser(String serverName) {
        this.serverName = serverName;
    }

    /** The reply of ACQUIRE or HAND_OVER. */
    public Acquisition acquisition(Object reply, LockName name) {
        if (reply.equals(LockReplies.FOREIGN_COMPANION)) {
            throw new LockBackendException(
                    Outcome.REFUSED,
                    "the key for the fencing token of lock '" + name + "' on " + serverName
                            + " holds a foreign value; nothing was changed");
        }
        if (reply instanceof List<?> foreign && foreign.size() == 1 && foreign.get(0) instanceof String type) {
            throw new LockBackendException(
                    Outcome.REFUSED,
                    "the key of lock '" + name + "' on " + serverName + " holds a " + type
                            + " that does not expire, so it is no lock; nothing was changed: give the lock another name");
        }
        return LockReplies.acquisition(reply, name, serverName);
    }

    /** The reply of RENEW. */
    public Ownership ownership(Object reply) {
        if (reply.equals(LockScripts.TAKEN_BY_READ_WRITE_LOCK)) {
            log.warn("a lease on " + serverName
                    + " is lost, because an RReadWriteLock of the same name has taken the lock: it does not respect"
                    + " RLocks, so give it a name of its own");
            return Ownership.OTHER_OWNER;
        }
        return LockReplies.ownership(reply, serverName);
    }

    /** The reply of RELEASE. */
    public Ownership releasedOwnership(Object reply) {
        if (reply.equals(LockScripts.HELD_UNSIGNALLED)) {
            log.warn("releases of locks on " + serverName
                    + " do not wake waiting clients, because this user may not publish"
                    + " to channels of redisson_lock__channel:*");
            return Ownership.HELD;
        }
        return receivers(reply) > 0 ? Ownership.HELD : ownership(reply);
    }

    /** Returns whether a RELEASE has found its owner. */
    public static boolean isFreed(Object reply) {
        return reply instanceof Long number && (number > 0 || number == LockScripts.HELD_UNSIGNALLED);
    }

    /** The number of clients that received the signal of a RELEASE. Not positive if there was none, or nothing was released. */
    public static long receivers(Object reply) {
        return reply instanceof Long number ? number - 1 : 0;
    }

    /**
     * The reply of INSPECT or REVOKE. An object that is no lock is shown as a holder without an owner, with the type of the
     * object as its label.
     */
    public Optional<Holder> holder(Object reply, String name) {
        if (reply.equals(ReplyValues.NOTHING)) {
            return Optional.empty();
        }
        if (!(reply instanceof List<?> found
                && found.size() == 6
                && found.get(0) instanceof String type
                && found.get(1) instanceof String owner
                && found.get(2) instanceof Long millis
                && found.get(3) instanceof String companion
                && found.get(4) instanceof String entries)) {
            throw RequestFailures.unexpected(serverName, reply);
        }
        Optional<String> label =
                owner.isEmpty() ? Optional.of(foreignLabel(type)) : ReaderGroups.label(entries, millis);
        return Optional.of(LockReplies.withAge(
                LockReplies.holder(name, owner, millis, companion, label), found.get(5), serverName));
    }

    private static String foreignLabel(String type) {
        return type.equals("hash") ? "(no RLock, but another hash)" : "(no lock, but a " + type + ")";
    }
}

// SPDX-License-Identifier: Apache-2.0
package io.polylock.redissupport.internal;

import io.polylock.LockBackendException;
import io.polylock.LockBackendException.Outcome;
import io.polylock.spi.Acquisition;
import io.polylock.spi.Holder;
import io.polylock.spi.LockName;
import io.polylock.spi.Ownership;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** Translates the replies that the scripts of both backends have. An unexpected reply is an unknown outcome, never a grant. */
public final class LockReplies {

    /** The companion key holds a value of another program. Each backend reports this reply itself, with its own key. */
    public static final long FOREIGN_COMPANION = -10;

    /** Another program holds the lock: the reply is this number minus the remaining TTL. */
    static final long FOREIGN_HOLDER = -1000;

    static final long TOKENS_USED_UP = -11;

    /** In place of the remaining TTL: the lock never expires, or readers hold it, or it is free at a hand-over. */
    static final long NO_TIME = -1;

    private static final Map<Object, Ownership> OWNERSHIPS =
            Map.of(1L, Ownership.HELD, 0L, Ownership.ABSENT, -1L, Ownership.OTHER_OWNER);

    private static final int MOST_DIGITS = 16;

    /** The fencing token, the beginning of the owner token and the label of the last grant. */
    private static final Pattern COMPANION = Pattern.compile("([0-9]{1,16}) ([0-9a-f]{8}) (.*)", Pattern.DOTALL);

    private LockReplies() {}

    /** A fencing token as text is a grant, and a number is the remaining TTL of the holder. */
    public static Acquisition acquisition(Object reply, LockName name, String serverName) {
        return ReplyValues.isText(reply)
                ? new Acquisition.Granted(OptionalLong.of(token(reply, serverName)))
                : contended(reply, name, serverName);
    }

    public static Acquisition.Contended contended(Object reply, LockName name, String serverName) {
        if (reply.equals(TOKENS_USED_UP)) {
            throw new LockBackendException(
                    Outcome.REFUSED, "the fencing counter of lock '" + name + "' has reached 2^53 and cannot grow");
        }
        if (isForeignHolder(reply)) {
            return new Acquisition.Contended(remaining(FOREIGN_HOLDER - (Long) reply));
        }
        if (reply instanceof Long millis && millis >= NO_TIME) {
            return new Acquisition.Contended(remaining(millis));
        }
        throw RequestFailures.unexpected(serverName, reply);
    }

    public static boolean isForeignHolder(Object reply) {
        return reply instanceof Long code && code <= FOREIGN_HOLDER - NO_TIME;
    }

    /** The reply of a renewal, or of a release that has signalled nobody. */
    public static Ownership ownership(Object reply, String serverName) {
        return translate(OWNERSHIPS, reply, serverName);
    }

    /** Looks a reply up among all that its script has. */
    public static <T> T translate(Map<?, T> replies, Object reply, String serverName) {
        return Optional.ofNullable(replies.get(reply)).orElseThrow(() -> RequestFailures.unexpected(serverName, reply));
    }

    /**
     * The holder of a lock. Token and label come from the companion key, unless another program has taken the lock since that grant.
     *
     * @param millis the remaining TTL; negative if the lock does not expire
     * @param label replaces the label of the grant
     */
    public static Holder holder(String name, String owner, long millis, String companion, Optional<String> label) {
        Matcher grant = COMPANION.matcher(companion);
        if (grant.matches() && owner.startsWith(grant.group(2))) {
            OptionalLong token = OptionalLong.of(Long.parseLong(grant.group(1)));
            return new Holder(name, owner, Optional.of(label.orElse(grant.group(3))), remaining(millis), token);
        }
        return new Holder(name, owner, label, remaining(millis), OptionalLong.empty());
    }

    /** Adds the age at the time of a reply to TIME. The reply is empty if the user may not send that command. */
    public static Holder withAge(Holder holder, @Nullable Object time, String serverName) {
        return time instanceof List<?> parts && parts.size() == 2
                ? holder.withAgeAt(number(parts.get(0), serverName) * 1_000_000 + number(parts.get(1), serverName))
                : holder;
    }

    public static long token(@Nullable Object reply, String serverName) {
        long token = number(reply, serverName);
        if (token == 0) {
            throw RequestFailures.answeredWith(serverName, "a fencing token of 0");
        }
        return token;
    }

    /** Scripts return a large number as text, because Redis truncates the doubles of Lua. */
    public static long number(@Nullable Object reply, String serverName) {
        String digits = ReplyValues.text(reply);
        boolean isNumber = !digits.isEmpty() && digits.length() <= MOST_DIGITS;
        for (int i = 0; isNumber && i < digits.length(); i++) {
            isNumber = digits.charAt(i) >= '0' && digits.charAt(i) <= '9';
        }
        if (!isNumber) {
            throw RequestFailures.answeredWith(serverName, "a text that is not a number");
        }
        return Long.parseLong(digits);
    }

    private static Optional<Duration> remaining(long millis) {
        return millis < 0 ? Optional.empty() : Optional.of(Duration.ofMillis(millis));
    }
}

// SPDX-License-Identifier: Apache-2.0
package io.polylock.tck;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.polylock.tck.RequestReader.Kind;
import java.io.ByteArrayOutputStream;
import java.util.HashSet;
import java.util.Optional;
import java.util.Set;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;

/**
 * Counts the messages of one operation, and selects the one that a {@link FaultProxy} holds. The login of a new connection does not
 * count, so the number of a message does not depend on the state of a pool, and no report shows a password. Thread-safe.
 */
final class MessageHold implements FaultInjector.HeldMessage {

    /** A word between blanks or binary data. */
    private static final Pattern WORD = Pattern.compile("(?<![!-~])[A-Za-z]{3,20}(?![!-~])");

    /** The command of a message begins within these bytes. Later words are its arguments. */
    private static final int LONGEST_HEADER = 32;

    private final int number;

    @GuardedBy("this")
    private final Set<ProxyConnection> used = new HashSet<>();

    @GuardedBy("this")
    private int count;

    private volatile Optional<String> command = Optional.empty();
    private volatile Optional<ProxyConnection> holding = Optional.empty();

    MessageHold(int number) {
        this.number = number;
    }

    /** Counts a message, and returns true if it is the one to hold. */
    synchronized boolean selects(ProxyConnection connection, Kind kind, ByteArrayOutputStream message) {
        if (kind == Kind.WORK) {
            used.add(connection);
        }
        if (!used.contains(connection) || ++count != number) {
            return false;
        }
        command = WORD.matcher(message.toString(ISO_8859_1))
                .results()
                .findFirst()
                .filter(word -> word.start() < LONGEST_HEADER)
                .map(MatchResult::group);
        holding = Optional.of(connection);
        return true;
    }

    /** Empty until the message is held. */
    Optional<ProxyConnection> connection() {
        return holding;
    }

    @Override
    public boolean isSent() {
        return holding.isPresent();
    }

    @Override
    public Optional<String> command() {
        return command;
    }

    @Override
    public void disconnectClient() {
        holding.ifPresent(connection -> FaultProxy.quietly(connection::resetClient));
    }
}

// SPDX-License-Identifier: Apache-2.0
package io.polylock.tck;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.polylock.tck.RequestReader.Kind;
import java.io.ByteArrayOutputStream;
import java.util.HashSet;
import java.util.Set;
import java.util.regex.Pattern;

/**
 * Recognises the requests of a backend that hashes or encodes its names. The client of a {@link FaultProxy} belongs to one rule, so every
 * message concerns a lock of that rule, except those that the client sends unchanged for different locks, such as a login. Thread-safe.
 */
final class HiddenNames {

    /** The beginning of a record of TLS: of its handshake, or with data. */
    private static final Pattern ENCRYPTED = Pattern.compile("[\\x16\\x17]\\x03[\\x01-\\x04]");

    private enum Phase {
        /** The messages of the operations on a first lock are recorded. */
        FIRST_LOCK,
        /** Those of a second lock are compared with them. */
        SECOND_LOCK,
        KNOWN,
        /** The reader finds the names itself. */
        NOT_NEEDED
    }

    @GuardedBy("this")
    private final Set<String> ofFirstLock = new HashSet<>();

    @GuardedBy("this")
    private final Set<String> constant = new HashSet<>();

    private volatile Phase phase = Phase.NOT_NEEDED;

    /** Returns false if the messages are encrypted, so that a login cannot be told from a request. */
    boolean learn(Runnable operationsOnNewLock) {
        phase = Phase.FIRST_LOCK;
        operationsOnNewLock.run();
        phase = Phase.SECOND_LOCK;
        operationsOnNewLock.run();
        phase = Phase.KNOWN;
        synchronized (this) {
            return ofFirstLock.stream()
                    .noneMatch(message -> ENCRYPTED.matcher(message).lookingAt());
        }
    }

    /** Corrects the kind that the reader has found. */
    Kind kindOf(Kind read, ByteArrayOutputStream message) {
        return phase == Phase.NOT_NEEDED ? read : kindOf(message.toString(ISO_8859_1));
    }

    private synchronized Kind kindOf(String message) {
        if (phase == Phase.FIRST_LOCK) {
            ofFirstLock.add(message);
        } else if (phase == Phase.SECOND_LOCK && ofFirstLock.contains(message)) {
            constant.add(message);
        }
        return constant.contains(message) ? Kind.UPKEEP : Kind.WORK;
    }
}

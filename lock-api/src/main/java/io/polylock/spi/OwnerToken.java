// SPDX-License-Identifier: Apache-2.0
package io.polylock.spi;

import io.polylock.LockMode;
import java.security.SecureRandom;
import java.util.HexFormat;
import java.util.Objects;

/**
 * 128 random bits that identify one attempt to acquire a lock. The token is secret, because any client that has it can
 * release the lock. Therefore {@link #toString()} returns only its first eight digits. Immutable.
 */
public final class OwnerToken {

    private static final SecureRandom RANDOM = new SecureRandom();
    private static final int BYTES = 16;

    private final String value;

    /** Travels with the token, so that a wrapper which builds a new {@link LockRequest} keeps it. Not compared, and not stored. */
    private final LockMode mode;

    private OwnerToken(String value, LockMode mode) {
        this.value = value;
        this.mode = mode;
    }

    /** Creates a token from the secure random source of the system. */
    public static OwnerToken random() {
        byte[] bits = new byte[BYTES];
        RANDOM.nextBytes(bits);
        return new OwnerToken(HexFormat.of().formatHex(bits), LockMode.WRITE);
    }

    /**
     * Creates a token from its text, which a backend has read from its store.
     *
     * @param value 32 lower-case hexadecimal digits
     * @throws IllegalArgumentException if the text has another format
     */
    public static OwnerToken of(String value) {
        if (!Objects.requireNonNull(value, "value").matches("[0-9a-f]{32}")) {
            throw new IllegalArgumentException("an owner token must be 32 lower-case hexadecimal digits");
        }
        return new OwnerToken(value, LockMode.WRITE);
    }

    /** Returns the whole token as 32 lower-case hexadecimal digits. Must be sent to the store only. */
    public String value() {
        return value;
    }

    LockMode mode() {
        return mode;
    }

    OwnerToken withMode(LockMode other) {
        return new OwnerToken(value, other);
    }

    @Override
    public boolean equals(Object other) {
        return other instanceof OwnerToken token && token.value.equals(value);
    }

    @Override
    public int hashCode() {
        return value.hashCode();
    }

    @Override
    public String toString() {
        return value.substring(0, 8);
    }
}

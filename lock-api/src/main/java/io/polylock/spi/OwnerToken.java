// SPDX-License-Identifier: Apache-2.0
package io.polylock.spi;

import io.polylock.LockMode;
import java.nio.ByteBuffer;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.security.SecureRandom;
import java.util.HexFormat;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicLong;

/**
 * 128 random bits that identify one attempt to acquire a lock. The token is secret, because any client that has it can
 * release the lock. Therefore {@link #toString()} returns only its first eight digits. Immutable.
 */
public final class OwnerToken {

    private static final int BYTES = 16;
    /** With three numbers it fits into one block of SHA-256. */
    private static final byte[] SECRET = new byte[24];

    private static final AtomicLong LAST_NUMBER = new AtomicLong();

    // The values have classes of the JDK, so that a thread keeps no undeployed application in memory.
    private static final ThreadLocal<MessageDigest> DIGEST = ThreadLocal.withInitial(OwnerToken::sha256);
    private static final ThreadLocal<ByteBuffer> INPUT =
            ThreadLocal.withInitial(() -> ByteBuffer.allocate(SECRET.length + 3 * Long.BYTES));

    static {
        new SecureRandom().nextBytes(SECRET);
    }

    private final String value;

    /** Travels with the token, so that a wrapper which builds a new {@link LockRequest} keeps it. Not compared, and not stored. */
    private final LockMode mode;

    private OwnerToken(String value, LockMode mode) {
        this.value = value;
        this.mode = mode;
    }

    /**
     * Creates a token that no other client can guess. It is a hash of a secret from the system's secure random source, because each use
     * of that source takes a lock, for which virtual threads may stand in line.
     */
    public static OwnerToken random() {
        ByteBuffer input = INPUT.get();
        // The clocks tell the copies of a JVM apart that were restored from one snapshot.
        input.clear()
                .put(SECRET)
                .putLong(LAST_NUMBER.incrementAndGet())
                .putLong(LockClock.system().nanoTime())
                .putLong(LockClock.system().epochMicros());
        MessageDigest digest = DIGEST.get();
        digest.update(input.flip());
        return new OwnerToken(HexFormat.of().formatHex(digest.digest(), 0, BYTES), LockMode.WRITE);
    }

    private static MessageDigest sha256() {
        try {
            return MessageDigest.getInstance("SHA-256");
        } catch (NoSuchAlgorithmException e) {
            throw new IllegalStateException("this JVM lacks SHA-256, which every Java platform must have", e);
        }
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

// SPDX-License-Identifier: Apache-2.0
package io.polylock.tck.internal.rules.lease;

import static java.nio.charset.StandardCharsets.US_ASCII;

import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.function.IntBinaryOperator;
import java.util.zip.Adler32;
import java.util.zip.CRC32;
import java.util.zip.CRC32C;
import java.util.zip.Checksum;

/**
 * The functions of 32 bits that programs use to shorten a key. Among some 80,000 names, two have the same value. For the checksums and the
 * polynomials these two also collide behind any prefix that a backend adds.
 */
enum ShortHash {
    HASH_CODE("hashCode"),
    DJB2("djb2 hash"),
    CRC_32("CRC-32"),
    CRC_32C("CRC-32C"),
    ADLER_32("Adler-32"),
    FNV_1("FNV-1 hash"),
    FNV_1A("FNV-1a hash"),
    MURMUR_3("MurmurHash3"),
    MD5("first four bytes of MD5"),
    SHA_1("first four bytes of SHA-1"),
    SHA_256("first four bytes of SHA-256");

    private static final int FNV_BASIS = 0x811c9dc5;
    private static final int FNV_PRIME = 0x01000193;

    private final String title;

    ShortHash(String title) {
        this.title = title;
    }

    /**
     * Returns two names of equal length with the same value.
     *
     * @param prefix of ASCII characters, and a multiple of four of them
     */
    List<String> collision(String prefix) {
        Map<Integer, Long> suffixes = new HashMap<>();
        SplittableRandom random = new SplittableRandom(title.hashCode());
        while (true) {
            long suffix = random.nextLong();
            String name = prefix + HexFormat.of().toHexDigits(suffix);
            Long earlier = suffixes.put(of(name.getBytes(US_ASCII)), suffix);
            if (earlier != null && earlier != suffix) {
                return List.of(prefix + HexFormat.of().toHexDigits(earlier), name);
            }
        }
    }

    private int of(byte[] name) {
        return switch (this) {
            case HASH_CODE -> fold(name, 0, (hash, next) -> 31 * hash + next);
            case DJB2 -> fold(name, 5381, (hash, next) -> 33 * hash + next);
            case CRC_32 -> checksum(new CRC32(), name);
            case CRC_32C -> checksum(new CRC32C(), name);
            case ADLER_32 -> checksum(new Adler32(), name);
            case FNV_1 -> fold(name, FNV_BASIS, (hash, next) -> (hash * FNV_PRIME) ^ next);
            case FNV_1A -> fold(name, FNV_BASIS, (hash, next) -> (hash ^ next) * FNV_PRIME);
            case MURMUR_3 -> murmur(name);
            case MD5, SHA_1, SHA_256 -> digest(name().replace('_', '-'), name);
        };
    }

    private static int fold(byte[] name, int start, IntBinaryOperator step) {
        int hash = start;
        for (byte next : name) {
            hash = step.applyAsInt(hash, next);
        }
        return hash;
    }

    private static int checksum(Checksum function, byte[] name) {
        function.update(name);
        return (int) function.getValue();
    }

    /** With the seed 0. The final mixing is left out, because it maps different values to different ones. */
    private static int murmur(byte[] name) {
        int hash = 0;
        for (ByteBuffer words = ByteBuffer.wrap(name).order(ByteOrder.LITTLE_ENDIAN); words.hasRemaining(); ) {
            hash = Integer.rotateLeft(hash ^ (Integer.rotateLeft(words.getInt() * 0xcc9e2d51, 15) * 0x1b873593), 13) * 5
                    + 0xe6546b64;
        }
        return hash;
    }

    private static int digest(String algorithm, byte[] name) {
        try {
            return ByteBuffer.wrap(MessageDigest.getInstance(algorithm).digest(name))
                    .getInt();
        } catch (NoSuchAlgorithmException e) {
            throw new IllegalStateException("every JVM has " + algorithm, e);
        }
    }

    @Override
    public String toString() {
        return title;
    }
}

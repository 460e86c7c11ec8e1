// SPDX-License-Identifier: Apache-2.0
package io.polylock.redissupport.internal;

import java.nio.charset.StandardCharsets;
import java.util.Arrays;

/** The slots of a cluster. It hashes the part of a key between the first opening and the next closing brace, or else the whole key. */
public final class Slots {

    public static final int COUNT = 16_384;

    private Slots() {}

    public static int of(String key) {
        return ofHashed(hashed(key));
    }

    /**
     * Another key in the slot of a key. After a mark it repeats the hashed part in braces. If that part has a closing brace itself, a
     * short text of the same slot replaces it.
     */
    public static String companion(String mark, String key) {
        String hashed = hashed(key);
        if (hashed.indexOf('}') >= 0) {
            return mark + '{' + tag(ofHashed(hashed)) + '}' + key;
        }
        // Each request builds several such keys. The operator + is compiled to a builder that grows.
        StringBuilder other = new StringBuilder(mark.length() + hashed.length() + 2);
        other.append(mark).append('{').append(hashed).append('}');
        return (hashed.equals(key) ? other : other.append(key)).toString();
    }

    /** A short text without braces whose hash is a slot. */
    public static String tag(int slot) {
        return Integer.toString(Tags.NUMBERS[slot], Character.MAX_RADIX);
    }

    private static String hashed(String key) {
        int open = key.indexOf('{');
        int close = open < 0 ? -1 : key.indexOf('}', open);
        return close > open + 1 ? key.substring(open + 1, close) : key;
    }

    /** CRC-16/XMODEM. */
    private static int ofHashed(String hashed) {
        int crc = 0;
        for (byte each : hashed.getBytes(StandardCharsets.UTF_8)) {
            int index = ((crc >> 8) ^ each) & 0xff;
            index ^= index >> 4;
            crc = ((crc << 8) ^ (index << 12) ^ (index << 5) ^ index) & 0xffff;
        }
        return crc % COUNT;
    }

    /** For each slot the first number whose text is in it, computed at first use. */
    private static final class Tags {

        private static final int[] NUMBERS = fill();

        private static int[] fill() {
            int[] numbers = new int[COUNT];
            Arrays.fill(numbers, -1);
            for (int filled = 0, number = 0; filled < COUNT; number++) {
                int slot = ofHashed(Integer.toString(number, Character.MAX_RADIX));
                if (numbers[slot] < 0) {
                    numbers[slot] = number;
                    filled++;
                }
            }
            return numbers;
        }
    }
}

// SPDX-License-Identifier: Apache-2.0
package io.polylock.explore;

/**
 * The state that a step reads or writes, as a set of bits. Steps of two threads that have no bit in common are independent: they
 * have the same effect in both orders, so only one order is explored.
 */
final class AccessSet {

    static final long NONE = 0;
    static final long ALL = -1L;

    /** The locks in the store. */
    static final long STORE = 1L << 62;

    /** Which leases are held; the invariants read it between any two steps. */
    static final long HELD_LEASES = 1L << 61;

    /** The variables that the threads of a scenario share. */
    static final long SCENARIO = 1L << 60;

    private static final int MANAGERS = 8;
    private static final int THREAD_BITS = 48;

    private AccessSet() {}

    static long ofManager(int number) {
        return 1L << (number % MANAGERS);
    }

    /** The bit of a thread. Two threads can have the same bit: some orders are then explored twice, but none is left out. */
    static long ofThread(String name) {
        return 1L << (MANAGERS + Math.floorMod(name.hashCode(), THREAD_BITS));
    }

    static boolean independent(long one, long other) {
        return (one & other) == 0;
    }
}

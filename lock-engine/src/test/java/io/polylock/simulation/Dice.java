// SPDX-License-Identifier: Apache-2.0
package io.polylock.simulation;

import java.time.Duration;
import java.util.List;
import java.util.Random;
import java.util.SplittableRandom;

/** The random numbers of one seed. */
final class Dice {

    /** Times are multiples of this, so that events often coincide and the schedule decides their order. */
    static final Duration TICK = Duration.ofNanos(250_000);

    private final Random random;

    Dice(long seed) {
        // The first numbers of Random are similar for adjacent seeds.
        this.random = new Random(new SplittableRandom(seed).nextLong());
    }

    Random random() {
        return random;
    }

    boolean oneIn(int count) {
        return random.nextInt(count) == 0;
    }

    int between(int least, int most) {
        return random.nextInt(least, most + 1);
    }

    <T> T oneOf(List<T> values) {
        return values.get(random.nextInt(values.size()));
    }

    /** Returns each value with a chance of two in three, in their order, and at least one. */
    <T> List<T> someOf(List<T> values) {
        List<T> some = values.stream().filter(_ -> !oneIn(3)).toList();
        return some.isEmpty() ? List.of(oneOf(values)) : some;
    }

    Duration millis(int... values) {
        return Duration.ofMillis(values[random.nextInt(values.length)]);
    }

    Duration upTo(Duration longest) {
        return TICK.multipliedBy(random.nextLong(longest.toNanos() / TICK.toNanos() + 1));
    }
}

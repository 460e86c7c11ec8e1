// SPDX-License-Identifier: Apache-2.0
package io.polylock.engine.internal.support;

import io.polylock.spi.LockName;
import java.util.List;
import java.util.function.Supplier;
import java.util.stream.Stream;

/** Several objects of a kind, of which each serves some locks, so that calls for different locks rarely meet at a monitor. Immutable. */
public final class Stripes<T> {

    private static final int BITS = 5;
    private static final int GOLDEN_RATIO = 0x9E3779B9;

    private final List<T> all;

    public Stripes(Supplier<T> newStripe) {
        this.all = Stream.generate(newStripe).limit(1 << BITS).toList();
    }

    /** Returns the same stripe for each call with this name. */
    public T of(LockName name) {
        // The highest bits of a product, because the tables within a stripe tell the names apart by the lowest ones.
        return all.get((name.hashCode() * GOLDEN_RATIO) >>> (Integer.SIZE - BITS));
    }

    public List<T> all() {
        return all;
    }
}

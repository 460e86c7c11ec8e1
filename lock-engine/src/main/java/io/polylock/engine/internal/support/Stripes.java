// SPDX-License-Identifier: Apache-2.0
package io.polylock.engine.internal.support;

import io.polylock.spi.LockName;
import java.util.List;
import java.util.function.Supplier;
import java.util.stream.Stream;

/** Several objects of a kind, of which each serves some locks, so that calls for different locks rarely meet at a monitor. Immutable. */
public final class Stripes<T> {

    private static final int COUNT = 32;

    private final List<T> all;

    public Stripes(Supplier<T> newStripe) {
        this.all = Stream.generate(newStripe).limit(COUNT).toList();
    }

    /** Returns the same stripe for each call with this name. */
    public T of(LockName name) {
        int hash = name.hashCode();
        return all.get((hash ^ (hash >>> 5) ^ (hash >>> 16)) & (COUNT - 1));
    }

    public List<T> all() {
        return all;
    }
}

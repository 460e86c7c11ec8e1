// SPDX-License-Identifier: Apache-2.0
package io.polylock.internal.support;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;

/** A failure and its causes. The chain ends at a cycle. */
public record Causes(List<Throwable> chain) {

    public static Causes of(Throwable failure) {
        return of(failure, each -> Optional.ofNullable(each.getCause()));
    }

    /** For a library that keeps some causes elsewhere. */
    public static Causes of(Throwable failure, Function<Throwable, Optional<Throwable>> causeOf) {
        List<Throwable> chain = new ArrayList<>();
        for (Optional<Throwable> each = Optional.of(failure);
                each.isPresent() && !chain.contains(each.get());
                each = causeOf.apply(each.get())) {
            chain.add(each.get());
        }
        return new Causes(chain);
    }

    public Throwable root() {
        return chain.get(chain.size() - 1);
    }

    public boolean has(Class<? extends Throwable> type) {
        return find(type).isPresent();
    }

    /** The first one of a type. */
    public <T extends Throwable> Optional<T> find(Class<T> type) {
        return chain.stream().filter(type::isInstance).map(type::cast).findFirst();
    }
}

// SPDX-License-Identifier: Apache-2.0
package io.polylock.engine.internal.support;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import java.util.stream.Stream;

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
        return chain.getLast();
    }

    /** The root, or else the failures that it collects, on two levels: a quorum has one for each node, and a client one for each address. */
    public Stream<Throwable> reasons() {
        return parts().flatMap(part -> of(part).parts());
    }

    private Stream<Throwable> parts() {
        Throwable[] parts = root().getSuppressed();
        return parts.length == 0 ? Stream.of(root()) : Stream.of(parts);
    }

    /** Gives a {@linkplain #reasons reason} to an exception of a client whose type does not tell it. Does nothing if it has one. */
    public void addReason(Throwable reason) {
        if (root().getSuppressed().length == 0) {
            root().addSuppressed(reason);
        }
    }

    public boolean has(Class<? extends Throwable> type) {
        return find(type).isPresent();
    }

    /** The first one of a type. */
    public <T extends Throwable> Optional<T> find(Class<T> type) {
        return chain.stream().filter(type::isInstance).map(type::cast).findFirst();
    }
}

// SPDX-License-Identifier: Apache-2.0
package io.polylock.spring.internal.reactive;

import java.util.Map;
import java.util.function.Consumer;
import java.util.stream.Stream;
import reactor.util.context.Context;
import reactor.util.context.ContextView;

/** A context that shows each value that an operator further upstream adds to it. */
record WatchedContext(Context values, Consumer<Object> watcher) implements Context {

    @Override
    public Context put(Object key, Object value) {
        watcher.accept(value);
        return new WatchedContext(values.put(key, value), watcher);
    }

    @Override
    public Context putAll(ContextView other) {
        return new WatchedContext(values.putAll(other), watcher);
    }

    @Override
    public Context delete(Object key) {
        return new WatchedContext(values.delete(key), watcher);
    }

    @Override
    @SuppressWarnings("TypeParameterUnusedInFormals") // The interface has this signature.
    public <T> T get(Object key) {
        return values.get(key);
    }

    @Override
    public boolean hasKey(Object key) {
        return values.hasKey(key);
    }

    @Override
    public int size() {
        return values.size();
    }

    @Override
    public Stream<Map.Entry<Object, Object>> stream() {
        return values.stream();
    }
}

// SPDX-License-Identifier: Apache-2.0
package io.polylock.memory;

import io.polylock.spi.BackendUrl;
import io.polylock.spi.LockBackend;
import io.polylock.spi.LockBackendFactory;
import io.polylock.spi.LockClock;
import io.polylock.spi.support.Retention;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;

/** Opens {@code memory:name} URLs. The option {@code retention}, in ms, calls {@link MemoryStore#setRetention}. Thread-safe. */
public final class MemoryLockBackendFactory implements LockBackendFactory {

    private static final Map<String, SharedStore> STORES = new HashMap<>();

    private static final class SharedStore {
        private final MemoryStore store = MemoryStore.on(LockClock.system());
        private int clients;
    }

    /** For {@link java.util.ServiceLoader}. */
    public MemoryLockBackendFactory() {}

    @Override
    public Set<String> schemes() {
        return Set.of("memory");
    }

    @Override
    public LockBackend open(BackendUrl url) {
        url.requireOptions(Set.of(Retention.OPTION));
        Retention retention = Retention.of(url.options());
        String name = url.path();
        if (name.isBlank() || !url.hosts().isEmpty()) {
            throw new IllegalArgumentException("a memory URL must be memory:name");
        }
        synchronized (STORES) {
            SharedStore shared = STORES.computeIfAbsent(name, _ -> new SharedStore());
            if (url.options().containsKey(Retention.OPTION)) {
                shared.store.setRetention(retention.duration());
            }
            shared.clients++;
            return new MemoryLockBackend(shared.store, () -> release(name, shared));
        }
    }

    /** Removes the store together with its last client, so that unused stores do not fill the memory. */
    private static void release(String name, SharedStore shared) {
        synchronized (STORES) {
            if (--shared.clients == 0) {
                STORES.remove(name);
            }
        }
    }
}

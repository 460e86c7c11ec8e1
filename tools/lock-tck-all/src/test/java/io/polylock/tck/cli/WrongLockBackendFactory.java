// SPDX-License-Identifier: Apache-2.0
package io.polylock.tck.cli;

import io.polylock.LockBackendException;
import io.polylock.LockBackendException.Outcome;
import io.polylock.memory.MemoryLockBackend;
import io.polylock.memory.MemoryStore;
import io.polylock.spi.BackendUrl;
import io.polylock.spi.LockBackend;
import io.polylock.spi.LockBackendFactory;
import io.polylock.spi.LockClock;
import java.util.Optional;
import java.util.Set;

/** Opens wrong backends by {@code careless:}, {@code jdbc:wrong:} and {@code nasty:}, and by {@code login:} one that misreports a wrong password. */
public final class WrongLockBackendFactory implements LockBackendFactory {

    /** The message of the exceptions of a {@code nasty:} backend. */
    static final String NASTY = "<script>alert('x')</script> | `a` ``` [l](x) **b** &lt; \033[31m";

    private static final MemoryStore STORE = MemoryStore.on(LockClock.system());

    /** For {@link java.util.ServiceLoader}. */
    public WrongLockBackendFactory() {}

    @Override
    public Set<String> schemes() {
        return Set.of("careless", "nasty", "broken", "login", "jdbc:wrong");
    }

    @Override
    public LockBackend open(BackendUrl url) {
        if (url.scheme().equals("broken")) {
            throw new IllegalStateException("no client for " + url.rest());
        }
        if (url.scheme().equals("login") && !url.password().equals(Optional.of("hush"))) {
            throw new LockBackendException(Outcome.NOT_APPLIED, "no connection");
        }
        MemoryLockBackend backend = MemoryLockBackend.of(STORE);
        return new WrongLockBackend(
                backend,
                !url.scheme().equals("nasty")
                        ? release -> release
                        : release -> {
                            throw new IllegalStateException(NASTY + "\n" + url.rest() + " " + url.password());
                        });
    }
}

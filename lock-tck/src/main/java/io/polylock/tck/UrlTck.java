// SPDX-License-Identifier: Apache-2.0
package io.polylock.tck;

import io.polylock.spi.BackendUrl;
import io.polylock.spi.LockBackend;
import io.polylock.tck.internal.harness.HarnessCapability;
import io.polylock.tck.internal.harness.StoreAddress;
import java.util.Optional;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;

/**
 * The tests of a lock backend that need only the URL of its store. They check the same rules as the command {@code polylock tck}:
 *
 * <pre>{@code
 * class FooTckTest extends UrlTck {
 *     @Override
 *     protected String storeUrl() {
 *         return "foo://localhost:4000";
 *     }
 * }
 * }</pre>
 *
 * <p>The URL opens the clients of this JVM and of further processes. If it has the host and the port of one server, a {@link FaultProxy}
 * delays and breaks the connections to it. The store itself is never paused or emptied, unless the subclass overrides {@link #faults}.
 * The proxy stays in use then, if these hooks have no {@link FaultInjector#openWay}.
 */
public abstract class UrlTck extends LockBackendTck {

    /** A port of this machine on which no server listens. */
    private static final int CLOSED_PORT = 1;

    @SuppressWarnings("this-escape") // the lambdas run only in a rule
    private final FaultInjector proxy = FaultProxy.faults(
            () -> FaultProxy.to(address().host(), address().port()),
            port -> open(address().urlAt(port)));

    private Optional<LockBackend> memoryClient = Optional.empty();

    /** For subclasses. */
    protected UrlTck() {}

    /** Returns the URL of the store under test, as {@link io.polylock.LockManager#open(String)} takes it. */
    protected abstract String storeUrl();

    /**
     * Creates a client. By default the {@link java.util.ServiceLoader} finds the backend.
     *
     * @param url the URL of the store, or the same URL with the address of a proxy or of a closed port
     */
    protected LockBackend open(String url) {
        return LockBackend.open(BackendUrl.parse(url));
    }

    @Override
    protected final LockBackend createBackend() {
        return open(storeUrl());
    }

    /** Opens the URL with a closed port of this machine in place of the server. Empty if the backend fails to open then. */
    @Override
    protected Optional<LockBackend> createUnreachableBackend() {
        String unreachable = address().urlAt(CLOSED_PORT);
        try {
            return Optional.of(open(unreachable));
        } catch (RuntimeException connectsWhenOpened) {
            return Optional.empty();
        }
    }

    /** Returns {@link #storeUrl}. Empty for a memory store, because other processes cannot reach it. */
    @Override
    protected final Optional<String> url() {
        return isInMemory() ? Optional.empty() : Optional.of(storeUrl());
    }

    @Override
    FaultInjector connectionFaults() {
        return proxy;
    }

    /** A memory store is deleted when its last client is closed, and some rules close all of theirs. */
    @BeforeEach
    void keepMemoryStore() {
        memoryClient = isInMemory() ? Optional.of(createBackend()) : Optional.empty();
    }

    @AfterEach
    void releaseMemoryStore() {
        memoryClient.ifPresent(LockBackend::close);
    }

    private boolean isInMemory() {
        return scheme().equals("memory");
    }

    private String scheme() {
        return BackendUrl.parse(storeUrl()).scheme();
    }

    private StoreAddress address() {
        return StoreAddress.in(storeUrl())
                .orElseThrow(() -> (scheme().startsWith("mongodb")
                                ? HarnessCapability.DIRECT_MONGODB
                                : HarnessCapability.SINGLE_SERVER)
                        .notOffered());
    }
}

// SPDX-License-Identifier: Apache-2.0
package io.polylock.tck;

import io.polylock.spi.LockBackend;
import io.polylock.spi.LockName;
import io.polylock.spi.LockRequest;
import io.polylock.spi.OwnerToken;
import io.polylock.tck.internal.harness.HarnessCapability;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import java.util.function.IntFunction;
import java.util.function.Supplier;

/** The hooks of {@link FaultProxy#faults}: gives each client its own proxy. Thread-safe. */
final class ProxyFaults implements FaultInjector {

    private static final Duration TTL = Duration.ofSeconds(10);
    private static final Duration ANSWER_WITHIN = Duration.ofSeconds(2);

    private final Supplier<FaultProxy> proxies;
    private final IntFunction<LockBackend> client;
    private final Set<FaultProxy> open = ConcurrentHashMap.newKeySet();

    ProxyFaults(Supplier<FaultProxy> proxies, IntFunction<LockBackend> client) {
        this.proxies = proxies;
        this.client = client;
    }

    @Override
    public Way openWay() {
        open.removeIf(FaultProxy::isClosed);
        FaultProxy proxy = proxies.get();
        try {
            LockBackend backend = client.apply(proxy.port());
            try {
                requireReadable(proxy, backend);
            } catch (NotVerifiedException unreadable) {
                backend.close();
                throw unreadable;
            }
            open.add(proxy);
            return new ProxiedConnection(proxy, backend);
        } catch (RuntimeException failure) {
            proxy.close();
            throw failure;
        }
    }

    @Override
    public void heal() {
        open.forEach(FaultProxy::heal);
    }

    /**
     * Ends the rule as not verified if the proxy does not recognise the requests of every operation, because a fault would then apply
     * to another request or to none.
     */
    private static void requireReadable(FaultProxy proxy, LockBackend backend) {
        if (!isReadable(proxy, backend)
                && !(proxy.hiddenNames().learn(() -> isReadable(proxy, backend)) && isReadable(proxy, backend))) {
            throw HarnessCapability.READABLE_CONNECTION.notOffered();
        }
    }

    /** Sends each operation for a new lock. Ignores the results, because the rules check them. */
    private static boolean isReadable(FaultProxy proxy, LockBackend backend) {
        LockRequest request = new LockRequest(
                new LockName("tck/" + UUID.randomUUID()), OwnerToken.random(), "kit", TTL, ANSWER_WITHIN);
        List<Consumer<LockRequest>> operations = List.of(backend::tryAcquire, backend::renew, backend::release);
        boolean areSeen = true;
        for (Consumer<LockRequest> operation : operations) {
            int before = proxy.lockRequests();
            try {
                operation.accept(request);
            } catch (RuntimeException ignored) {
                // the proxy has seen the request anyway
            }
            areSeen &= proxy.lockRequests() > before;
        }
        return areSeen;
    }
}

// SPDX-License-Identifier: Apache-2.0
package io.polylock.spring;

import io.polylock.Lease;
import io.polylock.spring.internal.call.CallLeases;
import io.polylock.spring.internal.call.ThreadLeases;
import reactor.core.publisher.Mono;

/**
 * Gives a {@link Locked} method that returns a {@code Mono} or {@code Flux} its lease, from the context of the subscriber.
 * A Kotlin {@code suspend} function calls {@code ReactiveLease.get().awaitSingle()}.
 */
public final class ReactiveLease {

    private ReactiveLease() {}

    /** Emits the lease of the innermost {@link Locked} method, or fails as {@link CurrentLease#get()} does. */
    public static Mono<Lease> get() {
        return leases().map(CallLeases::only);
    }

    /**
     * Emits one lease of the innermost {@link Locked} method, or fails as {@link CurrentLease#get(String)} does.
     *
     * @param lockName the full name of the lock, such as {@code accounts/1}
     */
    public static Mono<Lease> get(String lockName) {
        return leases().map(leases -> leases.named(lockName));
    }

    private static Mono<CallLeases> leases() {
        return Mono.deferContextual(context ->
                Mono.just(context.<CallLeases>getOrEmpty(CallLeases.class).orElseGet(ThreadLeases::ofInnermostCall)));
    }
}

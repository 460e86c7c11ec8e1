// SPDX-License-Identifier: Apache-2.0
package io.polylock.engine.internal.lease;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.polylock.Lease;
import io.polylock.LockBackendException;
import io.polylock.engine.internal.EngineFixture;
import io.polylock.engine.internal.ScriptedBackend;
import io.polylock.spi.BatchRenewal;
import io.polylock.spi.LockRequest;
import io.polylock.spi.Sharding;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.function.Supplier;
import org.junit.jupiter.api.Test;

/** One server of a store with {@link Sharding} is silent. The name of each lock begins with that of its server. */
class SilentServerTest {

    private static final Sharding BY_PREFIX = name -> name.value().replaceFirst("/.*", "");

    @Test
    void singleRenewalsOnAnotherServerAreNotDelayed() {
        try (EngineFixture fixture = new EngineFixture(Set.of(BatchRenewal.class), BY_PREFIX)) {
            assertRenewedOnTime(fixture);
        }
    }

    @Test
    void sharedRenewalsOnAnotherServerAreNotDelayed() {
        try (EngineFixture fixture = new EngineFixture(Set.of(), BY_PREFIX)) {
            assertRenewedOnTime(fixture);
        }
    }

    private static void assertRenewedOnTime(EngineFixture fixture) {
        List<Lease> healthy = new ArrayList<>();
        for (int i = 0; i < 100; i++) {
            fixture.acquire(fixture.manager.lock("silent/" + i));
            healthy.add(fixture.acquire(fixture.manager.lock("healthy/" + i)));
            fixture.clock.advance(Duration.ofMillis(50));
        }
        ThreadLocal<List<LockRequest>> sent = fixture.backend.requestsOfThread;
        fixture.backend.onRenew(step -> answer(fixture, sent.get(), step));
        fixture.backend.onRenewAll(step -> answer(fixture, sent.get(), step));

        for (int second = 0; second < 40; second++) {
            fixture.clock.advance(Duration.ofSeconds(1));
            assertThat(healthy)
                    .extracting(Lease::remaining)
                    .allSatisfy(remaining -> assertThat(remaining)
                            .isGreaterThanOrEqualTo(EngineFixture.VALIDITY.minus(EngineFixture.TTL.dividedBy(3))));
        }
    }

    @Test
    void undosOnAnotherServerAreNeitherDelayedNorDropped() {
        try (EngineFixture fixture = new EngineFixture(Set.of(), BY_PREFIX)) {
            fixture.backend.onAcquire(step -> {
                assertThat(step.get()).isNotNull();
                throw ScriptedBackend.noAnswer();
            });
            fixture.backend.onRelease(step -> answer(fixture, fixture.backend.requestsOfThread.get(), step));
            for (int i = 0; i < 1_100; i++) {
                assertThatThrownBy(fixture.manager.lock("silent/" + i)::tryAcquire)
                        .isInstanceOf(LockBackendException.class);
            }

            assertThatThrownBy(fixture.lock::tryAcquire).isInstanceOf(LockBackendException.class);
            fixture.clock.advance(Duration.ZERO);

            assertThat(fixture.holder()).isEmpty();
        }
    }

    @Test
    void leasesAreRenewedIfTheBackendFailsToNameTheirServer() {
        Sharding broken = _ -> {
            throw new IllegalStateException("no topology");
        };
        try (EngineFixture fixture = new EngineFixture(Set.of(), broken)) {
            Lease lease = fixture.acquire();

            fixture.clock.advance(EngineFixture.TTL.multipliedBy(2));

            assertThat(lease.isHeld()).isTrue();
        }
    }

    private static <T> T answer(EngineFixture fixture, List<LockRequest> requests, Supplier<T> step) {
        if (requests.stream().map(LockRequest::name).map(BY_PREFIX::serverOf).anyMatch("silent"::equals)) {
            fixture.blockFor(requests.getFirst().answerWithin());
            throw ScriptedBackend.noAnswer();
        }
        return step.get();
    }
}

// SPDX-License-Identifier: Apache-2.0
package io.polylock.engine.internal;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.polylock.Lease;
import io.polylock.LeaseLostException;
import io.polylock.LockBackendException;
import io.polylock.LockHolder;
import io.polylock.LockTimeoutException;
import io.polylock.LossCause;
import io.polylock.memory.MemoryStore.Network;
import io.polylock.spi.Inspection;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeoutException;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;

/** The calls of a manager for operators: {@code ping}, {@code holder} and {@code revoke}. */
class OperatorCallsTest {

    private static final Duration LIMIT = Duration.ofMillis(100);

    /** The lock that {@code ping} asks for. */
    private static final String PINGED = "polylock/ping";

    @AutoClose
    private final EngineFixture engineFixture = new EngineFixture();

    @AutoClose
    private final EngineFixture withoutInspection = EngineFixture.withoutFeature(Inspection.class);

    @Test
    void aPingSendsOneRequestThatChangesNothing() {
        Lease lease = engineFixture.acquire(engineFixture.manager.lock(PINGED));
        engineFixture.manager.ping(LIMIT);
        assertThat(engineFixture.backend.inspections).hasValue(1);
        assertThat(engineFixture.backend.acquires).hasSize(1);
        assertThat(engineFixture.backend.renewals).isEmpty();
        assertThat(engineFixture.backend.releases).isEmpty();
        assertThat(lease.isHeld()).isTrue();
    }

    @Test
    void aPingWithoutInspectionRenewsAnOwnerThatNoLockHas() {
        var held = withoutInspection.manager.lock(PINGED);
        withoutInspection.acquire(held.withoutRenewal());
        withoutInspection.manager.ping(LIMIT);
        withoutInspection.manager.ping(LIMIT);
        assertThat(withoutInspection.backend.renewals)
                .hasSize(2)
                .allSatisfy(call -> assertThat(call.request().answerWithin()).isEqualTo(LIMIT))
                .extracting(call -> call.request().owner())
                .doesNotHaveDuplicates();
        withoutInspection.clock.advance(EngineFixture.TTL);
        assertThat(withoutInspection.acquire(held).isHeld()).isTrue();
    }

    @Test
    void aPingFailsIfTheStoreDoesNotAnswer() {
        for (EngineFixture each : List.of(engineFixture, withoutInspection)) {
            each.store.setNetwork(Network.REFUSES);
            assertThatThrownBy(() -> each.manager.ping(LIMIT)).isInstanceOf(LockBackendException.class);
            each.store.setNetwork(Network.UP);
            each.manager.ping(LIMIT);
        }
    }

    @Test
    void aPingRefusesTimeLimitsThatNoRequestCanHave() {
        for (Duration limit : List.of(Duration.ZERO, Duration.ofNanos(-1), Duration.ofDays(366))) {
            assertThatThrownBy(() -> engineFixture.manager.ping(limit)).isInstanceOf(IllegalArgumentException.class);
            assertThatThrownBy(() -> withoutInspection.manager.ping(limit))
                    .isInstanceOf(IllegalArgumentException.class);
        }
    }

    @Test
    void showsTheHolder() {
        assertThat(engineFixture.manager.holder(EngineFixture.NAME)).isEmpty();
        Lease lease = engineFixture.acquire();
        engineFixture.clock.advance(Duration.ofSeconds(1));
        assertThat(engineFixture.manager.holder(EngineFixture.NAME))
                .contains(new LockHolder(
                        EngineFixture.NAME,
                        Optional.of("me"),
                        Optional.of(EngineFixture.TTL.minusSeconds(1)),
                        lease.fencingToken(),
                        Optional.of(Duration.ofSeconds(1))));
    }

    @Test
    void aTimeoutHasTheAgeOfTheHolder() throws TimeoutException {
        var _ = engineFixture.acquireByOtherClient(Duration.ofHours(1));
        engineFixture.clock.advance(Duration.ofMinutes(2));
        assertThat(timeoutAfter(Duration.ofSeconds(3)).heldFor()).contains(Duration.ofSeconds(123));

        var _ = engineFixture.manager.revoke(EngineFixture.NAME);
        Lease own = engineFixture.acquire();
        engineFixture.clock.advance(Duration.ofMinutes(1));
        assertThat(timeoutAfter(Duration.ofSeconds(3)))
                .hasMessageEndingWith("it was acquired 63.0 s ago")
                .returns(Optional.of(Duration.ofSeconds(63)), LockTimeoutException::heldFor);
        assertThat(own.isHeld()).isTrue();
    }

    private LockTimeoutException timeoutAfter(Duration wait) throws TimeoutException {
        return (LockTimeoutException) engineFixture.failureOf(
                () -> engineFixture.manager.lock(EngineFixture.NAME).acquire(wait));
    }

    @Test
    void aRevokedLockIsFreeAndItsHolderLosesTheLease() {
        assertThat(engineFixture.manager.revoke(EngineFixture.NAME)).isEmpty();
        Lease lease = engineFixture.acquire();
        assertThat(engineFixture.manager.revoke(EngineFixture.NAME))
                .map(LockHolder::fencingToken)
                .contains(lease.fencingToken());
        assertThat(engineFixture.holder()).isEmpty();
        engineFixture.clock.advance(EngineFixture.TTL);
        assertThatThrownBy(lease::close)
                .isInstanceOfSatisfying(
                        LeaseLostException.class, e -> assertThat(e.lossCause()).isEqualTo(LossCause.REVOKED));
    }

    @Test
    void aStoreWithoutInspectionCannotShowOrRevokeLocks() {
        assertThatThrownBy(() -> withoutInspection.manager.holder(EngineFixture.NAME))
                .isInstanceOf(UnsupportedOperationException.class);
        assertThatThrownBy(() -> withoutInspection.manager.revoke(EngineFixture.NAME))
                .isInstanceOf(UnsupportedOperationException.class);
    }

    @Test
    void aClosedManagerRefusesAllCalls() {
        engineFixture.close();
        assertThatThrownBy(() -> engineFixture.manager.ping(LIMIT)).isInstanceOf(IllegalStateException.class);
        assertThatThrownBy(() -> engineFixture.manager.holder(EngineFixture.NAME))
                .isInstanceOf(IllegalStateException.class);
        assertThatThrownBy(() -> engineFixture.manager.revoke(EngineFixture.NAME))
                .isInstanceOf(IllegalStateException.class);
    }
}

// SPDX-License-Identifier: Apache-2.0
package io.polylock.engine.internal.lease;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.polylock.DistributedLock;
import io.polylock.Lease;
import io.polylock.LeaseLostException;
import io.polylock.LockBackendException;
import io.polylock.LossCause;
import io.polylock.engine.internal.EngineFixture;
import io.polylock.engine.internal.ScriptedBackend;
import io.polylock.spi.Ownership;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Executors;
import java.util.function.Supplier;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;

class ExtendTest {

    private static final Duration SECOND = Duration.ofSeconds(1);
    private static final Duration HOUR = Duration.ofHours(1);

    @AutoClose
    private final EngineFixture engineFixture = new EngineFixture();

    private final DistributedLock lock = engineFixture.lock;

    @Test
    void theMaximumHoldCountsFromTheExtension() {
        Lease lease = engineFixture.acquire(lock.withTtl(HOUR).withoutRenewal());
        engineFixture.clock.advance(HOUR.dividedBy(2));

        lock.withMaxHold(HOUR).extend(lease);

        engineFixture.clock.advance(HOUR.minus(SECOND));
        assertThat(lease.isHeld()).isTrue();
        assertThat(engineFixture.holder().orElseThrow().fencingToken()).isEqualTo(lease.fencingToken());
        engineFixture.clock.advance(SECOND);
        assertThatThrownBy(lease::close).hasMessageContaining("MAX_HOLD");
    }

    @Test
    void aLeaseWithoutRenewalIsLostAtTheEndOfItsNewTtl() {
        Lease lease = engineFixture.acquire();
        List<LossCause> losses = new CopyOnWriteArrayList<>();
        lease.onLost(losses::add);

        lock.withTtl(Duration.ofSeconds(15)).withoutRenewal().extend(lease);

        engineFixture.clock.advance(Duration.ofSeconds(15));
        assertThat(losses).containsExactly(LossCause.EXPIRED);
        assertThat(engineFixture.backend.renewals).hasSize(1);
    }

    @Test
    void aShorterMinimumHoldFreesTheLockEarlier() {
        Lease lease = engineFixture.acquire(lock.withMinHold(HOUR));

        lock.withMinHold(Duration.ofMinutes(1)).extend(lease);
        lease.close();

        engineFixture.clock.advance(Duration.ofSeconds(59));
        assertThat(engineFixture.holder()).isPresent();
        engineFixture.clock.advance(SECOND);
        assertThat(engineFixture.holder()).isEmpty();
    }

    @Test
    void aLeaseIsStillRenewedAfterAnExtensionWithoutAnAnswer() throws Exception {
        Lease lease = engineFixture.acquire();
        engineFixture.clock.advance(Duration.ofMillis(8_500)); // the renewal becomes due during the request
        engineFixture.backend.onRenew(_ -> {
            engineFixture.backend.onRenew(Supplier::get);
            engineFixture.blockFor(EngineFixture.TIMEOUT);
            throw ScriptedBackend.noAnswer();
        });

        assertThat(engineFixture.failureOf(
                        Executors.callable(() -> lock.withTtl(HOUR).extend(lease))))
                .isInstanceOf(LockBackendException.class);

        engineFixture.clock.advance(Duration.ofMinutes(2));
        assertThat(lease.remaining()).isBetween(SECOND, EngineFixture.TTL);
    }

    @Test
    void anAnswerAfterTheValidityDoesNotRestoreTheLease() throws Exception {
        Lease lease = engineFixture.acquire(lock.withTtl(SECOND).withoutRenewal());
        engineFixture.backend.onRenew(step -> {
            Ownership answer = step.get();
            engineFixture.blockFor(SECOND);
            return answer;
        });

        assertThat(engineFixture.failureOf(Executors.callable(() -> lock.extend(lease))))
                .isInstanceOf(LeaseLostException.class);

        engineFixture.clock.advance(SECOND);
        assertThat(engineFixture.holder()).isEmpty();
    }

    @Test
    void aRevokedLeaseIsLost() {
        Lease lease = engineFixture.acquire();
        engineFixture.store.evict(EngineFixture.NAME);

        assertThatThrownBy(() -> lock.extend(lease)).isInstanceOf(LeaseLostException.class);
        assertThat(engineFixture.holder()).isEmpty();
    }

    @Test
    void aLeaseOfAnotherLockIsRefused() {
        Lease lease = engineFixture.acquire();
        try (EngineFixture other = new EngineFixture()) {
            for (DistributedLock wrong : List.of(other.lock, engineFixture.manager.lock("other"))) {
                assertThatThrownBy(() -> wrong.extend(lease)).hasMessageContaining("the same manager and name");
            }
        }
    }

    @Test
    void aLostAnswerDoesNotUseUpAShortLease() throws Exception {
        Lease lease = engineFixture.acquire(lock.withTtl(SECOND));
        engineFixture.backend.onRenew(_ -> {
            engineFixture.backend.onRenew(Supplier::get);
            engineFixture.blockFor(ScriptedBackend.last(engineFixture.backend.renewals)
                    .request()
                    .answerWithin());
            throw ScriptedBackend.noAnswer();
        });

        assertThat(engineFixture.failureOf(Executors.callable(() -> lock.extend(lease))))
                .isInstanceOf(LockBackendException.class);

        engineFixture.clock.advance(EngineFixture.TTL);
        assertThat(lease.isHeld()).isTrue();
    }
}

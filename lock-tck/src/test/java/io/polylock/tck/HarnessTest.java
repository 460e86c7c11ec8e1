// SPDX-License-Identifier: Apache-2.0
package io.polylock.tck;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.polylock.spi.Acquisition;
import io.polylock.spi.LockBackend;
import io.polylock.spi.LockRequest;
import io.polylock.spi.Ownership;
import io.polylock.tck.internal.fixture.TckEnvironment;
import io.polylock.tck.internal.rules.failure.StoreFaultRules;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;
import org.junit.platform.commons.support.ReflectionSupport;

/** A test harness whose hooks fail or are empty must not make a rule pass, or leave a client open. */
class HarnessTest {

    private final SimulatedStore store = new SimulatedStore(backend -> backend);

    private TckEnvironment environment(FaultInjector faults, AtomicInteger closed) {
        return new LockBackendTck() {
            @Override
            protected LockBackend createBackend() {
                return new CloseCountingBackend(store.client(), closed);
            }

            @Override
            protected FaultInjector faults() {
                return faults;
            }
        }.newEnvironment();
    }

    private record CloseCountingBackend(LockBackend backend, AtomicInteger closed) implements LockBackend {

        @Override
        public Acquisition tryAcquire(LockRequest request) {
            return backend.tryAcquire(request);
        }

        @Override
        public Ownership renew(LockRequest request) {
            return backend.renew(request);
        }

        @Override
        public Ownership release(LockRequest request) {
            return backend.release(request);
        }

        @Override
        public void close() {
            closed.incrementAndGet();
            backend.close();
        }
    }

    @Test
    void whatIsOpenIsClosedAlsoIfHealingFails() {
        AtomicInteger closed = new AtomicInteger();
        TckEnvironment tckEnvironment = environment(
                new FaultInjector() {
                    @Override
                    public void heal() {
                        throw new IllegalStateException("the server does not start");
                    }
                },
                closed);
        tckEnvironment.backend();
        tckEnvironment.backend();
        tckEnvironment.faults();

        assertThatThrownBy(tckEnvironment::close).hasRootCauseMessage("the server does not start");

        assertThat(closed).hasValue(2);
    }

    @Test
    void aRuleWithNothingToTryIsNotVerified() {
        TckEnvironment tckEnvironment = environment(
                new FaultInjector() {
                    @Override
                    public List<Intervention> foreignValues() {
                        return List.of();
                    }

                    @Override
                    public List<Intervention> refusals() {
                        return List.of();
                    }

                    @Override
                    public void forget() {}
                },
                new AtomicInteger());
        StoreFaultRules rules = new StoreFaultRules() {
            @Override
            public TckEnvironment environment() {
                return tckEnvironment;
            }
        };

        for (String rule : List.of("STO-8", "STO-9", "STO-10")) {
            assertThatThrownBy(() -> ReflectionSupport.invokeMethod(KitTests.test(rule), rules))
                    .isInstanceOf(NotVerifiedException.class);
        }
        tckEnvironment.close();
    }
}

// SPDX-License-Identifier: Apache-2.0
package io.polylock.spring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.polylock.LockManager;
import io.polylock.LockMode;
import io.polylock.spi.Acquisition;
import io.polylock.spi.BackendUrl;
import io.polylock.spi.LockBackend;
import io.polylock.spi.LockRequest;
import io.polylock.spi.Ownership;
import io.polylock.spring.internal.support.InvalidSetupException;
import org.junit.jupiter.api.Test;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;

/** A {@link Locked} method that cannot get a read lease prevents the start. */
class LockedModeStartTest {

    private final ApplicationContextRunner runner =
            new ApplicationContextRunner().withConfiguration(AutoConfigurations.of(PolylockAutoConfiguration.class));
    private final ApplicationContextRunner withoutReadLeases = runner.withBean(
            LockManager.class,
            () -> LockManager.of(
                    new WithoutFeatures(LockBackend.open(BackendUrl.parse("memory:LockedModeStartTest")))));

    private record WithoutFeatures(LockBackend store) implements LockBackend {
        @Override
        public Acquisition tryAcquire(LockRequest request) {
            return store.tryAcquire(request);
        }

        @Override
        public Ownership renew(LockRequest request) {
            return store.renew(request);
        }

        @Override
        public Ownership release(LockRequest request) {
            return store.release(request);
        }

        @Override
        public void close() {
            store.close();
        }
    }

    static class Reading {
        @Locked(value = "a", mode = LockMode.READ)
        public void read() {}
    }

    static class Writing {
        @Locked("a")
        public void write() {}
    }

    static class ReadingWithPermits {
        @Locked(value = "a", mode = LockMode.READ, permits = "2")
        public void read() {}
    }

    @Test
    void readersHaveOnePermit() {
        runner.withPropertyValues("polylock.url=memory:LockedModeStartTest")
                .withBean(ReadingWithPermits.class)
                .run(context -> assertThat(context.getStartupFailure())
                        .rootCause()
                        .isInstanceOf(InvalidSetupException.class)
                        .hasMessageContainingAll("ReadingWithPermits.read", "permits = 2", "remove permits"));
    }

    @Test
    void aStoreWithoutReadLeasesPreventsTheStart() {
        withoutReadLeases
                .withBean(Reading.class)
                .run(context -> assertThat(context.getStartupFailure())
                        .isInstanceOf(InvalidSetupException.class)
                        .hasMessageContainingAll("Reading.read", "has no read leases", "remove mode = READ"));
    }

    @Test
    void aStoreWithoutReadLeasesPreventsTheCreationOfALazyBeanButNotOfAWriter() {
        withoutReadLeases
                .withBean(Writing.class)
                .withBean(Reading.class, Reading::new, bean -> bean.setLazyInit(true))
                .run(context -> {
                    context.getBean(Writing.class).write();
                    assertThatThrownBy(() -> context.getBean(Reading.class))
                            .rootCause()
                            .hasMessageContaining("has no read leases");
                });
    }
}

// SPDX-License-Identifier: Apache-2.0
package io.polylock.spring;

import static org.assertj.core.api.Assertions.assertThat;

import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.polylock.LockEvent;
import io.polylock.LockListener;
import io.polylock.LockManager;
import io.polylock.micrometer.PolylockMetrics;
import io.polylock.servers.testing.Eventually;
import io.polylock.shedlock.PolylockLockProvider;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CopyOnWriteArrayList;
import net.javacrumbs.shedlock.core.LockConfiguration;
import net.javacrumbs.shedlock.core.LockProvider;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.springframework.beans.factory.BeanFactory;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.health.contributor.HealthIndicator;
import org.springframework.boot.health.contributor.Status;
import org.springframework.boot.test.context.FilteredClassLoader;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.transaction.TransactionExecutionListener;

/** The beans for libraries that an application may have, or lack. */
class OptionalBeansTest {

    private static final Duration PATIENCE = Duration.ofSeconds(30);

    private final ApplicationContextRunner runner = new ApplicationContextRunner()
            .withConfiguration(AutoConfigurations.of(PolylockAutoConfiguration.class))
            .withPropertyValues("polylock.url=memory:OptionalBeansTest");

    public static class Job {
        @Locked("job")
        public String run() {
            return CurrentLease.get().lockName();
        }
    }

    @Test
    void reportsToTheMeterRegistryOfTheApplication() {
        runner.withBean(MeterRegistry.class, SimpleMeterRegistry::new)
                .withBean(Job.class)
                .run(context -> {
                    assertThat(context).hasSingleBean(PolylockMetrics.class);
                    assertThat(context.getBean(Job.class).run()).isEqualTo("job");
                    MeterRegistry registry = context.getBean(MeterRegistry.class);
                    Eventually.until(
                            PATIENCE, () -> registry.find("polylock.acquire").timer() != null);
                });
        runner.run(context -> assertThat(context).doesNotHaveBean(PolylockMetrics.class));
    }

    @Test
    void passesEachListenerToTheManager() {
        List<String> acquired = new CopyOnWriteArrayList<>();
        LockListener listener = new LockListener() {
            @Override
            public void acquired(LockEvent.Acquired event) {
                acquired.add(event.lockName());
            }
        };
        runner.withBean(LockListener.class, () -> listener).withBean(Job.class).run(context -> {
            assertThat(context.getBean(Job.class).run()).isEqualTo("job");
            Eventually.until(PATIENCE, () -> acquired.equals(List.of("job")));
        });
    }

    @Test
    @ExtendWith(OutputCaptureExtension.class)
    void givesShedLockAProviderUnlessItHasOne(CapturedOutput log) {
        runner.run(context -> {
            LockConfiguration job = new LockConfiguration(Instant.now(), "shed", Duration.ofMinutes(1), Duration.ZERO);
            var lock = context.getBean(PolylockLockProvider.class).lock(job).orElseThrow();
            assertThat(Application.isFree(context.getBean(LockManager.class), "shed"))
                    .isFalse();
            lock.unlock();
        });
        runner.withBean(LockProvider.class, () -> job -> Optional.empty())
                .run(context -> assertThat(context).doesNotHaveBean(PolylockLockProvider.class));
        assertThat(log).containsOnlyOnce("replace that of Polylock");
    }

    @Test
    void worksWithoutTheOptionalLibraries() {
        runner.withClassLoader(new FilteredClassLoader(
                        "org.springframework.transaction",
                        "io.micrometer.core",
                        "net.javacrumbs.shedlock",
                        "org.redisson",
                        "io.polylock.jdbc",
                        "io.polylock.redis",
                        "org.springframework.boot.data"))
                .withBean(Job.class)
                .run(context -> {
                    assertThat(context).hasNotFailed().doesNotHaveBean(TransactionExecutionListener.class);
                    assertThat(context.getBean(Job.class).run()).isEqualTo("job");
                });
    }

    @Test
    void reportsTheHealthOfTheStore() {
        runner.run(context -> assertThat(status(context)).isEqualTo(Status.UP));
        // nothing listens on this port
        runner.withPropertyValues("polylock.url=redis://127.0.0.1:1", "polylock.answer-within=200ms")
                .run(context -> assertThat(status(context)).isEqualTo(Status.DOWN));
        runner.withPropertyValues("management.health.polylock.enabled=false")
                .run(context -> assertThat(context).doesNotHaveBean("polylockHealthIndicator"));
    }

    private static Status status(BeanFactory beans) {
        HealthIndicator indicator = beans.getBean("polylockHealthIndicator", HealthIndicator.class);
        return Objects.requireNonNull(indicator.health()).getStatus();
    }
}

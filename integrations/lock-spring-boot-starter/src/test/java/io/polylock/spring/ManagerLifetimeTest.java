// SPDX-License-Identifier: Apache-2.0
package io.polylock.spring;

import static org.assertj.core.api.Assertions.assertThat;

import io.polylock.LockListener;
import io.polylock.LockManager;
import io.polylock.ManagerOptions;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.springframework.beans.factory.DisposableBean;
import org.springframework.boot.LazyInitializationBeanFactoryPostProcessor;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.context.annotation.Bean;

/** The manager at the start and at the shutdown. */
@ExtendWith(OutputCaptureExtension.class)
class ManagerLifetimeTest {

    private final ApplicationContextRunner runner = new ApplicationContextRunner()
            .withConfiguration(AutoConfigurations.of(PolylockAutoConfiguration.class))
            .withPropertyValues("polylock.url=memory:ManagerLifetimeTest");

    static class Job {
        @Locked("job")
        public String run() {
            return CurrentLease.get().lockName();
        }
    }

    @Test
    void beansLockWhileTheyAreDestroyedInTheirUsualOrder() {
        assertLocksAtShutdown(runner);
    }

    @Test
    void lazyBeansLockWhileTheyAreDestroyed() {
        assertLocksAtShutdown(runner.withInitializer(
                context -> context.addBeanFactoryPostProcessor(new LazyInitializationBeanFactoryPostProcessor())));
    }

    private static void assertLocksAtShutdown(ApplicationContextRunner application) {
        List<Job> jobs = new ArrayList<>();
        List<String> calls = new ArrayList<>();
        application
                .withBean(Job.class)
                .withBean(
                        "first",
                        DisposableBean.class,
                        () -> () -> calls.add("first " + jobs.get(0).run()))
                .withBean(
                        "second",
                        DisposableBean.class,
                        () -> () -> calls.add("second " + jobs.get(0).run()))
                .run(context -> {
                    jobs.add(context.getBean(Job.class));
                    assertThat(context.getBeansOfType(DisposableBean.class)).containsKeys("first", "second");
                });

        assertThat(calls).containsExactly("second job", "first job");
    }

    static class OwnManager {
        @Bean
        LockManager locks(ManagerOptions options) {
            return LockManager.open("memory:own", options);
        }
    }

    @Test
    void aManagerOfTheApplicationGetsTheListenersOrAWarning(CapturedOutput output) {
        LockListener listener = new LockListener() {};
        ApplicationContextRunner audited = runner.withBean("audit", LockListener.class, () -> listener);

        audited.withUserConfiguration(OwnManager.class)
                .run(context -> assertThat(context.getBean(ManagerOptions.class).listeners())
                        .containsExactly(listener));
        assertThat(output).doesNotContain("[audit]");
        audited.withBean(LockManager.class, () -> LockManager.open("memory:own"))
                .run(context -> assertThat(output).contains("[audit]", "inject the ManagerOptions bean"));
    }
}

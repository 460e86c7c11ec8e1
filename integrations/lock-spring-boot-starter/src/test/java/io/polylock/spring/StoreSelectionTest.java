// SPDX-License-Identifier: Apache-2.0
package io.polylock.spring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;

import io.polylock.Lease;
import io.polylock.LockManager;
import io.polylock.ManagerOptions;
import io.polylock.spi.BackendUrl;
import io.polylock.spi.LockBackend;
import io.polylock.spring.internal.store.LockStore;
import io.polylock.spring.internal.support.PolylockProperties;
import java.lang.reflect.Proxy;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicReference;
import javax.sql.DataSource;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.redisson.api.RedissonClient;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.autoconfigure.ImportAutoConfiguration;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.jdbc.datasource.DelegatingDataSource;
import org.springframework.jdbc.datasource.DriverManagerDataSource;

/** Where the starter keeps the locks. */
@ExtendWith(OutputCaptureExtension.class)
class StoreSelectionTest {

    private final ApplicationContextRunner runner =
            new ApplicationContextRunner().withConfiguration(AutoConfigurations.of(PolylockAutoConfiguration.class));

    @ImportAutoConfiguration(PolylockAutoConfiguration.class)
    static class Empty {}

    @Test
    void withoutAStoreTheStartEndsWithARemedy(CapturedOutput output) {
        assertThatExceptionOfType(RuntimeException.class).isThrownBy(() -> Application.start(Empty.class));

        assertThat(output)
                .contains("Polylock has no store for its locks.", "Set polylock.url, such as redis://localhost:6379")
                .doesNotContain("\tat ");
    }

    @Test
    void anUnknownSchemeEndsTheStartWithARemedy(CapturedOutput output) {
        assertThatExceptionOfType(RuntimeException.class)
                .isThrownBy(() -> Application.start(Empty.class, "polylock.url=etcd://localhost"));

        assertThat(output)
                .contains("no backend on the class path opens etcd URLs", "Correct the properties polylock.*.")
                .doesNotContain("\tat ");
    }

    @Test
    void usesTheOnlyDataSource() {
        runner.withBean(DataSource.class, DriverManagerDataSource::new)
                .run(context -> assertThat(context)
                        .hasNotFailed()
                        .hasSingleBean(LockManager.class)
                        .getBean(LockStore.class)
                        .extracting(LockStore::description)
                        .isEqualTo("the DataSource with lock-jdbc"));
    }

    @Test
    void refusesToChooseBetweenStores() {
        ApplicationContextRunner both = runner.withBean(DataSource.class, DriverManagerDataSource::new)
                .withBean(RedissonClient.class, StoreSelectionTest::unusedClient);

        both.run(context -> assertThat(context.getStartupFailure())
                .rootCause()
                .hasMessageContainingAll(
                        "the RedissonClient with lock-redisson",
                        "the DataSource with lock-jdbc",
                        "polylock.store=jdbc"));
        both.withPropertyValues("polylock.store=jdbc", "polylock.fence=true")
                .run(context -> assertThat(context).hasNotFailed());
        both.withPropertyValues("polylock.store=mongodb")
                .run(context -> assertThat(context.getStartupFailure())
                        .rootCause()
                        .hasMessageContaining("no store for its locks that fits polylock.store=mongodb"));
        both.withPropertyValues("polylock.store=jdbc", "polylock.url=redis://127.0.0.1:1")
                .run(context -> assertThat(context.getStartupFailure())
                        .rootCause()
                        .hasMessageContainingAll("polylock.store=jdbc", "POLYLOCK_URL"));
        both.withPropertyValues("polylock.store=jdbc", "polylock.url=memory:StoreSelectionTest")
                .run(context -> assertThat(context).hasNotFailed());
    }

    @Test
    void theFenceLeavesTheLocksInTheirStore() {
        runner.withBean(DataSource.class, DriverManagerDataSource::new)
                .withBean(
                        LockStore.class,
                        () -> new LockStore(
                                PolylockProperties.Store.REDIS,
                                "another store",
                                List.of(),
                                () -> LockBackend.open(BackendUrl.parse("memory:other"))))
                .withPropertyValues("polylock.fence=true")
                .run(context -> assertThat(Application.isFree(context.getBean(LockManager.class), "a"))
                        .isTrue());
    }

    private static RedissonClient unusedClient() {
        return (RedissonClient) Proxy.newProxyInstance(
                RedissonClient.class.getClassLoader(),
                new Class<?>[] {RedissonClient.class},
                (proxy, method, arguments) -> method.getName().equals("hashCode") ? Integer.valueOf(1) : null);
    }

    @Test
    void refusesToChooseBetweenDataSources() {
        runner.withBean("a", DataSource.class, DriverManagerDataSource::new)
                .withBean("b", DataSource.class, DriverManagerDataSource::new)
                .run(context -> assertThat(context.getStartupFailure())
                        .rootCause()
                        .hasMessageContaining("one of several beans must be @Primary"));
    }

    @Test
    void leavesTheManagerOfTheApplicationAlone() {
        runner.withBean("mine", LockManager.class, () -> LockManager.open("memory:mine"))
                .run(context -> assertThat(context)
                        .hasNotFailed()
                        .getBeanNames(LockManager.class)
                        .containsExactly("mine"));
    }

    static final class ClosingDataSource extends DelegatingDataSource implements AutoCloseable {

        private final Runnable onClose;

        ClosingDataSource(Runnable onClose) {
            super(new DriverManagerDataSource());
            this.onClose = onClose;
        }

        @Override
        public void close() {
            onClose.run();
        }
    }

    @Test
    void closesTheManagerBeforeTheConnectionsThatItUses() {
        List<LockManager> manager = new ArrayList<>();
        AtomicReference<Boolean> open = new AtomicReference<>();
        runner.withBean(DataSource.class, () -> new ClosingDataSource(() -> open.set(isOpen(manager.get(0)))))
                .run(context -> manager.add(context.getBean(LockManager.class)));

        assertThat(open.get()).isFalse();
    }

    private static boolean isOpen(LockManager manager) {
        try {
            return Application.isFree(manager, "any");
        } catch (IllegalStateException e) {
            return false;
        }
    }

    @Test
    void passesThePropertiesToTheManager() {
        runner.withPropertyValues(
                        "polylock.url=memory:StoreSelectionTest",
                        "polylock.label=checkout",
                        "polylock.answer-within=1s",
                        "polylock.close-grace=1ms")
                .run(context -> {
                    LockManager manager = context.getBean(LockManager.class);
                    try (Lease lease = manager.lock("orders/42").tryAcquire().orElseThrow()) {
                        assertThat(manager.holder(lease.lockName())
                                        .orElseThrow()
                                        .label())
                                .hasValue("checkout");
                    }
                });
        runner.withPropertyValues("polylock.url=memory:StoreSelectionTest", "polylock.answer-within=0s")
                .run(context -> assertThat(context.getStartupFailure())
                        .rootCause()
                        .hasMessageContaining("correct the properties polylock.*"));
    }

    @Test
    void theOptionsOfTheManagerHaveEachLimit() {
        runner.withPropertyValues(
                        "polylock.url=memory:StoreSelectionTest",
                        "polylock.answer-within=11s",
                        "polylock.close-grace=12s",
                        "polylock.connect-within=13s",
                        "polylock.max-waiting-calls=14")
                .run(context -> {
                    ManagerOptions options = context.getBean(ManagerOptions.class);
                    assertThat(options.answerWithin()).hasSeconds(11);
                    assertThat(options.closeGrace()).hasSeconds(12);
                    assertThat(options.connectWithin()).hasSeconds(13);
                    assertThat(options.maxWaitingCalls()).isEqualTo(14);
                });
    }

    static class Job {
        @Locked("job")
        public Duration remaining() {
            return CurrentLease.get().remaining();
        }
    }

    @Test
    void aLockedMethodHasTheTtlOfTheProperty() {
        runner.withPropertyValues("polylock.url=memory:StoreSelectionTest", "polylock.ttl=1h")
                .withBean(Job.class)
                .run(context -> assertThat(context.getBean(Job.class).remaining())
                        .isBetween(Duration.ofMinutes(50), Duration.ofHours(1)));
    }

    static class Hanging {
        @Locked("default")
        public Duration withDefault() {
            return CurrentLease.get().remaining();
        }

        @Locked(value = "own", maxHold = "20s")
        public Duration withOwn() {
            return CurrentLease.get().remaining();
        }

        @Locked(value = "long", maxHold = "0")
        public Duration withoutLimit() {
            return CurrentLease.get().remaining();
        }

        @Locked(value = "job", minHold = "10s")
        public Duration withMinHold() {
            return CurrentLease.get().remaining();
        }
    }

    @Test
    void thePropertyIsTheDefaultMaximumHold() {
        runner.withPropertyValues("polylock.url=memory:StoreSelectionTest-hold", "polylock.max-hold=5s")
                .withBean(Hanging.class)
                .run(context -> {
                    Hanging methods = context.getBean(Hanging.class);
                    Duration five = Duration.ofSeconds(5);
                    assertThat(methods.withDefault()).isLessThanOrEqualTo(five);
                    assertThat(methods.withOwn()).isBetween(five.multipliedBy(2), five.multipliedBy(4));
                    assertThat(methods.withoutLimit()).isGreaterThan(five.multipliedBy(4));
                    assertThat(methods.withMinHold()).isBetween(five, five.multipliedBy(2));
                    assertThat(context.getBean(LockedCalls.class)
                                    .call(
                                            List.of("a"),
                                            five,
                                            () -> CurrentLease.get().remaining()))
                            .isLessThanOrEqualTo(five);
                });
    }

    @Test
    void theDefaultsAreThoseOfTheManager() {
        runner.withPropertyValues("polylock.url=memory:StoreSelectionTest").run(context -> {
            PolylockProperties properties = context.getBean(PolylockProperties.class);
            assertThat(properties.managerOptions(List.of())).isEqualTo(ManagerOptions.DEFAULTS);
        });
        assertThatIllegalStateException()
                .isThrownBy(CurrentLease::get)
                .withMessageContaining("no @Locked method runs on this thread");
    }
}

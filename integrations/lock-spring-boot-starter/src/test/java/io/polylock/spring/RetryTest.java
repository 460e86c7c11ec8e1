// SPDX-License-Identifier: Apache-2.0
package io.polylock.spring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.github.resilience4j.retry.RetryConfig;
import io.github.resilience4j.retry.RetryRegistry;
import io.github.resilience4j.retry.annotation.Retry;
import io.github.resilience4j.spring6.fallback.FallbackDecorators;
import io.github.resilience4j.spring6.fallback.FallbackExecutor;
import io.github.resilience4j.spring6.retry.configure.RetryAspect;
import io.github.resilience4j.spring6.retry.configure.RetryConfigurationProperties;
import io.github.resilience4j.spring6.spelresolver.SpelResolver;
import io.polylock.Lease;
import io.polylock.LockBackendException;
import io.polylock.LockBackendException.Outcome;
import io.polylock.LockManager;
import io.polylock.LockTimeoutException;
import io.polylock.spi.Acquisition;
import io.polylock.spi.BackendUrl;
import io.polylock.spi.LockBackend;
import io.polylock.spi.Ownership;
import java.lang.reflect.Proxy;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.EnableAspectJAutoProxy;
import org.springframework.core.env.Environment;
import org.springframework.jdbc.datasource.DataSourceTransactionManager;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.retry.annotation.Backoff;
import org.springframework.retry.annotation.EnableRetry;
import org.springframework.retry.annotation.Retryable;
import org.springframework.transaction.support.TransactionTemplate;
import reactor.core.publisher.Mono;

/** Spring Retry, Resilience4j and retries of the caller. {@link ResilientMethodsTest} has those of Spring itself. */
@ExtendWith(OutputCaptureExtension.class)
class RetryTest {

    private static final String FAILURE = "the mail server is busy";

    private final ApplicationContextRunner runner = new ApplicationContextRunner()
            .withConfiguration(AutoConfigurations.of(PolylockAutoConfiguration.class, LockedBeanPostProcessor.class))
            .withPropertyValues(
                    "polylock.url=memory:" + UUID.randomUUID(),
                    "spring.datasource.generate-unique-name=true",
                    Application.PATIENT_REQUESTS);

    @EnableRetry
    static class DefaultOrder {}

    @EnableRetry(order = 10_000)
    static class AdvisedOrder {}

    @EnableAspectJAutoProxy
    static class Resilience4j {
        @Bean
        RetryAspect retryAspect(Environment settings) {
            RetryConfigurationProperties properties = new RetryConfigurationProperties();
            properties.setRetryAspectOrder(
                    settings.getProperty("order", Integer.class, properties.getRetryAspectOrder()));
            SpelResolver literal = (method, arguments, text) -> text;
            RetryRegistry registry = RetryRegistry.of(
                    RetryConfig.custom().waitDuration(Duration.ofMillis(1)).build());
            return new RetryAspect(
                    properties,
                    registry,
                    List.of(),
                    new FallbackExecutor(literal, new FallbackDecorators(List.of())),
                    literal,
                    null);
        }
    }

    static class Reports {
        @Retryable(backoff = @Backoff(1))
        @Retry(name = "reports")
        @Locked(value = "retried", ifLocked = IfLocked.SKIP, minHold = "1h")
        public void retried(Runnable work) {
            work.run();
        }

        @Locked(value = "job", key = "#id", ifLocked = IfLocked.SKIP, minHold = "1h")
        public void job(int id, Runnable work) {
            work.run();
        }

        @Locked(value = "future", ifLocked = IfLocked.SKIP, minHold = "1h")
        public CompletableFuture<String> future() {
            return CompletableFuture.failedFuture(new IllegalStateException(FAILURE));
        }

        @Locked(value = "mono", ifLocked = IfLocked.SKIP)
        public Mono<String> mono() {
            return Mono.error(new IllegalStateException(FAILURE));
        }
    }

    static Stream<Arguments> libraries() {
        return Stream.of(
                Arguments.of(DefaultOrder.class, AdvisedOrder.class),
                Arguments.of(Resilience4j.class, Resilience4j.class));
    }

    @ParameterizedTest
    @MethodSource("libraries")
    void theStartWarnsOfARetryInsideTheLockAndItsRemedyWorks(Class<?> asUsual, Class<?> asAdvised, CapturedOutput log) {
        runner.withUserConfiguration(asAdvised)
                .withPropertyValues("order=10000")
                .withBean(Reports.class)
                .run(context -> {
                    Set<Lease> leases = new HashSet<>();
                    Runnable failsOnce = () -> {
                        if (leases.add(CurrentLease.get()) && leases.size() == 1) {
                            throw new IllegalStateException(FAILURE);
                        }
                    };
                    context.getBean(Reports.class).retried(failsOnce);
                    assertThat(leases).hasSize(2);
                    context.getBean(Reports.class).retried(failsOnce);
                    assertThat(leases)
                            .as("the successful attempt keeps its minimum hold")
                            .hasSize(2);
                });
        assertThat(log).doesNotContain("The retry of");
        runner.withUserConfiguration(asUsual)
                .withBean(Reports.class)
                .run(context -> assertThat(context).hasNotFailed());
        assertThat(log.getAll()).containsOnlyOnce("The retry of").contains("Reports.retried runs inside");
    }

    @Test
    void aRetryOfTheCallerGetsTheFailureThatKeepsTheLock() {
        runner.withBean(Reports.class).run(context -> {
            Reports reports = context.getBean(Reports.class);
            assertThatThrownBy(() -> reports.job(1, RetryTest::fail)).hasMessage(FAILURE);
            assertNotSkipped(() -> reports.job(1, () -> {}));
            assertNotSkipped(() -> reports.job(1, () -> {}));
            assertThat(reports.future()).failsWithin(Duration.ofSeconds(10));
            assertNotSkipped(() -> reports.future().join());

            reports.job(2, () -> {});
            reports.job(2, RetryTest::fail);
        });
    }

    @Test
    void aRollbackOfTheCallerIsAFailure() {
        runner.withBean(Reports.class).run(context -> {
            Reports reports = context.getBean(Reports.class);
            transaction().executeWithoutResult(status -> {
                reports.job(1, () -> {});
                status.setRollbackOnly();
            });
            assertThatExceptionOfType(LockTimeoutException.class)
                    .isThrownBy(() -> reports.job(1, () -> {}))
                    .withStackTraceContaining("did not commit");
        });
    }

    @Test
    void aSecondAttemptThatMeetsAnotherOwnerIsNotSkipped() {
        runner.withBean(Reports.class).run(context -> {
            Reports reports = context.getBean(Reports.class);
            Mono<String> call = reports.mono();
            assertThatThrownBy(call::block).isInstanceOf(IllegalStateException.class);
            try (Lease other = context.getBean(LockManager.class).lock("mono").acquire(Duration.ofSeconds(10))) {
                assertNotSkipped(call::block);
                assertThat(reports.mono().blockOptional())
                        .as("a new call beside %s", other)
                        .isEmpty();
            }
        });
    }

    @Test
    void aRetryThatSucceedsInTheTransactionOfItsCallerKeepsTheMinimumHold() {
        runner.withUserConfiguration(AdvisedOrder.class).withBean(Reports.class).run(context -> {
            AtomicInteger runs = new AtomicInteger();
            transaction()
                    .executeWithoutResult(status -> context.getBean(Reports.class)
                            .retried(() -> {
                                if (runs.incrementAndGet() == 1) {
                                    throw new IllegalStateException(FAILURE);
                                }
                            }));
            assertThat(runs).hasValue(2);
            assertThat(context.getBean(LockManager.class).holder("retried")).isPresent();
        });
    }

    @Test
    void aRetryThatMeetsTheGrantOfALostAnswerIsNotSkipped() {
        LockBackend store = LockBackend.open(BackendUrl.parse("memory:" + UUID.randomUUID()));
        LockBackend losesGrants = (LockBackend) Proxy.newProxyInstance(
                getClass().getClassLoader(), new Class<?>[] {LockBackend.class}, (proxy, method, arguments) -> {
                    Object answer =
                            method.getName().equals("release") ? Ownership.ABSENT : method.invoke(store, arguments);
                    if (answer instanceof Acquisition.Granted) {
                        throw new LockBackendException(Outcome.UNKNOWN, "the answer is lost");
                    }
                    return answer;
                });
        runner.withUserConfiguration(AdvisedOrder.class)
                .withBean(Reports.class)
                .withBean(LockManager.class, () -> LockManager.of(losesGrants))
                .run(context -> assertThatThrownBy(
                                () -> context.getBean(Reports.class).retried(() -> {}))
                        .hasStackTraceContaining(LockBackendException.class.getName()));
    }

    private static TransactionTemplate transaction() {
        return new TransactionTemplate(new DataSourceTransactionManager(new DriverManagerDataSource("jdbc:h2:mem:")));
    }

    private static void fail() {
        throw new IllegalStateException(FAILURE);
    }

    private static void assertNotSkipped(Runnable call) {
        assertThatExceptionOfType(LockTimeoutException.class)
                .isThrownBy(call::run)
                .withStackTraceContaining(FAILURE);
    }
}

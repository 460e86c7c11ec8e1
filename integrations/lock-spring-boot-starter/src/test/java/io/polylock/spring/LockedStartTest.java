// SPDX-License-Identifier: Apache-2.0
package io.polylock.spring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;

import io.polylock.LockManager;
import io.polylock.spring.internal.support.InvalidSetupException;
import io.reactivex.rxjava3.core.Single;
import jakarta.annotation.PostConstruct;
import jakarta.annotation.PreDestroy;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Flow;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicInteger;
import kotlin.Metadata;
import kotlin.coroutines.Continuation;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;
import org.reactivestreams.Publisher;
import org.springframework.beans.factory.InitializingBean;
import org.springframework.boot.SpringBootVersion;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.test.context.FilteredClassLoader;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.http.ResponseEntity;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.web.servlet.mvc.method.annotation.SseEmitter;
import org.springframework.web.servlet.mvc.method.annotation.StreamingResponseBody;

/** Which {@link Locked} methods end the start of the application, because they could run without a lock. */
public class LockedStartTest {

    private final ApplicationContextRunner runner = new ApplicationContextRunner()
            .withConfiguration(AutoConfigurations.of(PolylockAutoConfiguration.class, LockedBeanPostProcessor.class))
            .withPropertyValues("polylock.url=memory:LockedStartTest");

    static class PrivateMethod {
        @Locked("a")
        public void fine() {}

        @Locked("a")
        @SuppressWarnings("UnusedMethod")
        private void refused() {}
    }

    static class FinalMethod {
        @Locked("a")
        public final void refused() {}
    }

    static class StaticMethod {
        @Locked("a")
        public static void refused() {}
    }

    static class PlainFuture {
        @Locked("a")
        public Future<String> refused() {
            throw new UnsupportedOperationException();
        }
    }

    static class JdkPublisher {
        @Locked("a")
        public Flow.Publisher<String> refused() {
            throw new UnsupportedOperationException();
        }
    }

    static class Task {
        @Locked("a")
        public Callable<String> refused() {
            throw new UnsupportedOperationException();
        }
    }

    static class Events {
        @Locked("a")
        public SseEmitter refused() {
            throw new UnsupportedOperationException();
        }
    }

    static class Download {
        @Locked("a")
        public CompletableFuture<ResponseEntity<StreamingResponseBody>> refused() {
            throw new UnsupportedOperationException();
        }
    }

    static class ReactiveSingle {
        @Locked("a")
        public Single<String> refused() {
            throw new UnsupportedOperationException();
        }
    }

    /** What the Kotlin compiler makes of a suspend function. */
    @Metadata
    static class SuspendFunction {
        @Locked("a")
        public Object refused(Continuation<String> continuation) {
            throw new UnsupportedOperationException();
        }
    }

    static class ShortTtl {
        @Locked(value = "a", ttl = "30")
        public void refused() {}
    }

    static class SkippedPrimitive {
        @Locked(value = "a", ifLocked = IfLocked.SKIP)
        public int refused() {
            return 1;
        }
    }

    static class BrokenKey {
        @Locked(value = "a", key = "{#hotelCode")
        public void refused(String hotelCode) {}
    }

    static class BlankName {
        @Locked("")
        public void refused() {}
    }

    static class BrokenDuration {
        @Locked(value = "a", ttl = "10 parsecs")
        public void refused() {}
    }

    static class MissingProperty {
        @Locked(value = "a", waitFor = "${no.such.property}")
        public void refused() {}
    }

    static class MissingName {
        @Locked("${no.such.property}")
        public void refused() {}
    }

    static class UnknownVariable {
        @Locked(value = "a", key = "'eu:' + #id")
        public void refused() {}
    }

    static class TooManyPermits {
        @Locked(value = "a", permits = "101")
        public void refused() {}
    }

    static class NegativeMaxHold {
        @Locked(value = "a", maxHold = "-1s")
        public void refused() {}
    }

    static class ShortMaxHold {
        @Locked(value = "a", minHold = "2s", maxHold = "1s")
        public void refused() {}
    }

    static class NegativeMinHold {
        @Locked(value = "a", minHold = "-1s")
        public void refused() {}
    }

    static class JoinedTransaction {
        @Locked(value = "a", releaseAfter = ReleaseAfter.OWN_TRANSACTION)
        @Transactional
        public void refused() {}
    }

    static class TwoWaits {
        @Locked(value = "z", waitFor = "1h")
        @Composed
        public void refused() {}
    }

    static class SkipAndFail {
        @Locked("a")
        @Locked(value = "b", ifLocked = IfLocked.SKIP)
        public void refused() {}
    }

    static class TwoReleases {
        @Locked("a")
        @Locked(value = "b", releaseAfter = ReleaseAfter.OWN_TRANSACTION)
        public void refused() {}
    }

    static class TwoSettingsOfOneLock {
        @Locked(value = "a", key = "#id")
        @Locked(value = "a/1", permits = "2")
        public void refused(long id) {}
    }

    static class AfterConstruction {
        @Locked("a")
        @PostConstruct
        public void refused() {
            throw new AssertionError("ran without its lock");
        }
    }

    static class Initialized {
        @PostConstruct
        public void refused() {}
    }

    static class OverriddenCallback extends Initialized {
        @Locked("a")
        @Override
        public void refused() {}
    }

    static class BeforeDestruction {
        @Locked("a")
        @PreDestroy
        public void refused() {}
    }

    @Locked("composed")
    @Retention(RetentionPolicy.RUNTIME)
    @interface Composed {}

    @Composed
    static class WholeClass {}

    static class Initializing implements InitializingBean {
        @Locked("a")
        @Override
        public void afterPropertiesSet() {}
    }

    static class Closing implements AutoCloseable {
        @Locked("a")
        @Override
        public void close() {}
    }

    static class Unexposed implements Runnable {
        @Override
        public void run() {}

        @Locked("a")
        public void refused() {}
    }

    static class Publishing {
        @Locked("a")
        public Publisher<String> refused() {
            throw new UnsupportedOperationException();
        }
    }

    static class ExpressionAsName {
        @Locked("orders/#id")
        public void refused(long id) {}
    }

    static List<Arguments> refused() {
        return List.of(
                Arguments.of(MissingName.class, "no.such.property"),
                Arguments.of(ExpressionAsName.class, "move the expression to the attribute key"),
                Arguments.of(UnknownVariable.class, "#id in the key is no parameter"),
                Arguments.of(TooManyPermits.class, "permits must be a number from 1 to 100 but is 101"),
                Arguments.of(NegativeMaxHold.class, "maxHold must be 0 for no limit"),
                Arguments.of(ShortMaxHold.class, "at least minHold"),
                Arguments.of(NegativeMinHold.class, "minHold must not be negative"),
                Arguments.of(JoinedTransaction.class, "REQUIRES_NEW"),
                Arguments.of(TwoWaits.class, "the same waitFor"),
                Arguments.of(SkipAndFail.class, "the same ifLocked"),
                Arguments.of(TwoReleases.class, "the same releaseAfter"),
                Arguments.of(TwoSettingsOfOneLock.class, "the same ttl, minHold, maxHold and permits"),
                Arguments.of(AfterConstruction.class, "without the proxy"),
                Arguments.of(OverriddenCallback.class, "without the proxy"),
                Arguments.of(BeforeDestruction.class, "without the proxy"),
                Arguments.of(PrivateMethod.class, "remove 'private' from the method"),
                Arguments.of(FinalMethod.class, "remove 'final' from the method"),
                Arguments.of(StaticMethod.class, "remove 'static' from the method"),
                Arguments.of(PlainFuture.class, "return a CompletableFuture, Mono or Flux"),
                Arguments.of(JdkPublisher.class, "return a CompletableFuture, Mono or Flux"),
                Arguments.of(Task.class, "the work of its Callable"),
                Arguments.of(Events.class, "the work of its SseEmitter"),
                Arguments.of(Download.class, "the work of its StreamingResponseBody"),
                Arguments.of(ReactiveSingle.class, "return a CompletableFuture, Mono or Flux"),
                Arguments.of(SuspendFunction.class, "add org.jetbrains.kotlinx:kotlinx-coroutines-reactor"),
                Arguments.of(ShortTtl.class, "ttl must be at least 300 ms but is 30 ms"),
                Arguments.of(SkippedPrimitive.class, "int has no value for \"nothing\""),
                Arguments.of(BrokenKey.class, "invalid value"),
                Arguments.of(BlankName.class, "invalid value"),
                Arguments.of(BrokenDuration.class, "10 parsecs"),
                Arguments.of(MissingProperty.class, "no.such.property"));
    }

    @ParameterizedTest
    @MethodSource
    void refused(Class<?> bean, String remedy) {
        assertRefused(runner.withBean(bean), bean.getSimpleName() + ".refused", remedy);
    }

    private static void assertRefused(ApplicationContextRunner application, String... texts) {
        application.run(context -> assertThat(context.getStartupFailure())
                .rootCause()
                .isInstanceOf(InvalidSetupException.class)
                .hasMessageContainingAll(texts));
    }

    @Test
    void refusesCallbacksWithoutAnAnnotation() {
        assertRefused(runner.withBean(Initializing.class), "afterPropertiesSet", "without the proxy");
        assertRefused(runner.withBean(Closing.class), "Closing.close", "without the proxy");
        assertRefused(runner.withBean(Job.class, Job::new, bean -> bean.setInitMethodName("run")), "without the proxy");
        assertRefused(
                runner.withBean(Job.class, Job::new, bean -> bean.setDestroyMethodName("run")), "without the proxy");
    }

    @Test
    void refusesAComposedAnnotationOnAClass() {
        assertRefused(runner.withBean(WholeClass.class), "WholeClass", "move @Composed to the methods");
    }

    @Test
    void refusesAMethodThatAJdkProxyLacks() {
        assertRefused(runner.withBean(Unexposed.class), "Unexposed.refused", "add the method to an interface");
    }

    @Test
    void refusesAPublisherWithoutReactor() {
        assertRefused(
                runner.withBean(Publishing.class).withClassLoader(new FilteredClassLoader("reactor")), "reactor-core");
    }

    public static class Job {
        private final AtomicInteger runs = new AtomicInteger();

        @Locked("a")
        public int run() {
            return runs.incrementAndGet();
        }
    }

    @Test
    void theTestsRunOnTheVersionThatTheBuildSelects() {
        assertThat(SpringBootVersion.getVersion()).isEqualTo(System.getProperty("spring-boot.version"));
    }

    @Test
    void severalManagersMatterOnlyWhenALockIsNeeded() {
        runner.withBean(Job.class)
                .withBean("first", LockManager.class, () -> LockManager.open("memory:first"))
                .withBean("second", LockManager.class, () -> LockManager.open("memory:second"))
                .run(context -> {
                    assertThat(context).hasNotFailed();
                    Job job = context.getBean(Job.class);
                    assertThatIllegalStateException()
                            .isThrownBy(job::run)
                            .withMessageContaining("mark one of several as @Primary");
                });
    }

    @Test
    void worksWithoutTheAutoConfigurationOfProxies() {
        runner.withBean(Job.class)
                .withPropertyValues("spring.aop.auto=false")
                .run(context ->
                        assertThat(context.getBean(Job.class).getClass()).isNotEqualTo(Job.class));
    }
}

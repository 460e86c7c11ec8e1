// SPDX-License-Identifier: Apache-2.0
package io.polylock.spring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;

import io.polylock.Lease;
import io.polylock.LockManager;
import io.polylock.ThreadLocks;
import io.polylock.servers.testing.Eventually;
import java.time.Duration;
import java.time.Instant;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.Lock;
import java.util.function.Supplier;
import net.javacrumbs.shedlock.core.LockConfiguration;
import net.javacrumbs.shedlock.core.LockProvider;
import net.javacrumbs.shedlock.core.SimpleLock;
import org.aspectj.lang.ProceedingJoinPoint;
import org.aspectj.lang.annotation.Around;
import org.aspectj.lang.annotation.Aspect;
import org.aspectj.lang.annotation.Before;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.provider.EnumSource;
import org.springframework.aop.framework.ProxyFactory;
import org.springframework.aop.support.AopUtils;
import org.springframework.aop.target.SingletonTargetSource;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.autoconfigure.ImportAutoConfiguration;
import org.springframework.boot.autoconfigure.aop.AopAutoConfiguration;
import org.springframework.boot.health.contributor.HealthIndicator;
import org.springframework.boot.health.contributor.Status;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Import;
import org.springframework.context.annotation.Lazy;
import reactor.core.publisher.Mono;

/** A thread shares its locks, whichever proxy of the manager each part of the application has. */
@ParameterizedClass
@EnumSource
class ProxiedManagerTest {

    enum Proxying {
        /** The bean is the manager itself, and only the injected reference is a proxy. */
        LAZY_INJECTION,
        ASPECT_WITH_JDK_PROXY,
        ASPECT_WITH_CLASS_PROXY,
        /** Like an aspect for tracing, which also proxies the objects that the manager returns. */
        ASPECT_THAT_WRAPS_RESULTS
    }

    @ImportAutoConfiguration({AopAutoConfiguration.class, PolylockAutoConfiguration.class})
    @Import(Stock.class)
    static class LazyUser {

        private final LockManager manager;

        LazyUser(@Lazy LockManager manager) {
            this.manager = manager;
        }
    }

    @Import(Audit.class)
    static class AdvisedUser extends LazyUser {

        AdvisedUser(LockManager manager) {
            super(manager);
        }
    }

    @Import(Tracing.class)
    static class TracedUser extends LazyUser {

        TracedUser(LockManager manager) {
            super(manager);
        }
    }

    @Aspect
    static class Tracing {

        @Around("execution(* io.polylock.LockManager.threadLocks(..))")
        public ThreadLocks wrap(ProceedingJoinPoint call) throws Throwable {
            return ProxyFactory.getProxy(ThreadLocks.class, new SingletonTargetSource(call.proceed()));
        }
    }

    @Aspect
    static class Audit {

        private final AtomicInteger acquisitions = new AtomicInteger();

        @Before("execution(* io.polylock.LockManager.acquireAll(..))")
        public void count() {
            acquisitions.incrementAndGet();
        }
    }

    static class Stock {

        @Locked(value = "stock", waitFor = "0s")
        public <T> T change(Supplier<T> work) {
            return work.get();
        }

        @Locked(value = "stock", waitFor = "0s")
        public Mono<String> changeLater(Mono<String> work) {
            return work;
        }
    }

    private final Proxying proxying;
    private final ConfigurableApplicationContext context;
    private final LockManager proxy;
    private final Stock stock;

    ProxiedManagerTest(Proxying proxying) {
        this.proxying = proxying;
        String url = "polylock.url=memory:ProxiedManagerTest";
        this.context = switch (proxying) {
            case LAZY_INJECTION -> Application.start(LazyUser.class, url);
            case ASPECT_WITH_JDK_PROXY ->
                Application.start(AdvisedUser.class, url, "spring.aop.proxy-target-class=false");
            case ASPECT_THAT_WRAPS_RESULTS ->
                Application.start(TracedUser.class, url, "spring.aop.proxy-target-class=false");
            case ASPECT_WITH_CLASS_PROXY -> Application.start(AdvisedUser.class, url);
        };
        this.proxy = context.getBean(LazyUser.class).manager;
        this.stock = context.getBean(Stock.class);
    }

    @BeforeEach
    void theManagerIsAProxy() {
        assertThat(
                        proxying == Proxying.ASPECT_WITH_CLASS_PROXY
                                ? AopUtils.isCglibProxy(proxy)
                                : AopUtils.isJdkDynamicProxy(proxy))
                .isTrue();
    }

    @AfterEach
    void stop() {
        context.close();
    }

    @Test
    void aLockedMethodUsesTheHoldOfThreadLocks() {
        ThreadLocks locks = ThreadLocks.of(proxy);
        Lock lock = locks.lock("stock");
        assertThat(lock.tryLock()).isTrue();

        Lease inMethod = stock.change(CurrentLease::get);

        assertThat(locks.lease("stock")).containsSame(inMethod);
        assertThat(inMethod.isHeld()).isTrue();
        lock.unlock();
        assertThat(Application.isFree(proxy, "stock")).isTrue();
    }

    @Test
    void threadLocksUseTheLeaseOfALockedMethod() {
        Lock lock = ThreadLocks.of(proxy).lock("stock");

        assertThat(stock.<Boolean>change(lock::tryLock)).isTrue();

        assertThat(Application.isFree(proxy, "stock")).isFalse();
        lock.unlock();
        Eventually.until(Duration.ofSeconds(30), () -> Application.isFree(proxy, "stock"));
    }

    @Test
    void nestedMethodsShareALeaseThroughDifferentProxies() {
        new ApplicationContextRunner()
                .withConfiguration(AutoConfigurations.of(PolylockAutoConfiguration.class))
                .withBean(
                        LockManager.class,
                        () -> ProxyFactory.getProxy(LockManager.class, new SingletonTargetSource(proxy)))
                .withBean(Stock.class)
                .run(other -> {
                    Stock inner = other.getBean(Stock.class);

                    boolean isShared =
                            stock.change(() -> inner.change(CurrentLease::get).equals(CurrentLease.get()));

                    assertThat(isShared).isTrue();
                    assertThat(stock.changeLater(inner.changeLater(Mono.just("done")))
                                    .block())
                            .isEqualTo("done");
                });
    }

    @Test
    void anAspectSeesTheAcquisitionOfALockedMethod() {
        assertThat(stock.change(CurrentLease::get).lockName()).isEqualTo("stock");

        context.getBeanProvider(Audit.class)
                .ifAvailable(audit -> assertThat(audit.acquisitions).hasValue(1));
    }

    @Test
    void theHealthCheckAndShedLockUseTheManager() {
        HealthIndicator indicator = context.getBean("polylockHealthIndicator", HealthIndicator.class);
        assertThat(Objects.requireNonNull(indicator.health()).getStatus()).isEqualTo(Status.UP);

        SimpleLock job = context.getBean(LockProvider.class)
                .lock(new LockConfiguration(Instant.now(), "job", Duration.ofMinutes(1), Duration.ZERO))
                .orElseThrow();
        assertThat(Application.isFree(proxy, "job")).isFalse();
        job.unlock();
        assertThat(Application.isFree(proxy, "job")).isTrue();
    }

    @Test
    void theShutdownClosesTheManager() {
        var lock = proxy.lock("stock");

        context.close();

        assertThatIllegalStateException().isThrownBy(lock::tryAcquire).withMessageContaining("closed");
    }
}

// SPDX-License-Identifier: Apache-2.0
package io.polylock.spring;

import static org.assertj.core.api.Assertions.assertThat;

import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.util.List;
import org.aopalliance.intercept.MethodInterceptor;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.aop.framework.ProxyFactory;
import org.springframework.aot.hint.MemberCategory;
import org.springframework.aot.hint.RuntimeHints;
import org.springframework.aot.hint.annotation.ReflectiveRuntimeHintsRegistrar;
import org.springframework.aot.hint.predicate.RuntimeHintsPredicates;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.autoconfigure.aop.AopAutoConfiguration;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.core.annotation.AliasFor;

/** Where {@link Locked} is found. Each method returns the name of the lock that it holds. */
class LockedDeclarationTest {

    private final ApplicationContextRunner runner = new ApplicationContextRunner()
            .withConfiguration(AutoConfigurations.of(
                    AopAutoConfiguration.class, PolylockAutoConfiguration.class, LockedBeanPostProcessor.class))
            .withPropertyValues("polylock.url=memory:LockedDeclarationTest");

    interface Payments<T> {
        String pay(T id);
    }

    interface LockedPayments<T> extends Payments<T> {
        @Locked(value = "orders", key = "#id")
        @Override
        String pay(T id);
    }

    interface NarrowedPayments extends Payments<Long> {
        @Locked(value = "orders", key = "#id")
        @Override
        String pay(Long id);
    }

    static class LockedBase {
        @Locked(value = "orders", key = "#id")
        public String pay(Long id) {
            return lockName();
        }
    }

    static class PlainBase {
        public String pay(Long renamed) {
            return lockName();
        }
    }

    public static class Bridged extends LockedBase implements Payments<Long> {}

    static class InterfaceOfSubclass extends PlainBase implements LockedPayments<Long> {}

    static class Renaming implements LockedPayments<Long> {
        @Override
        public String pay(Long renamed) {
            return lockName();
        }
    }

    @Locked("orders")
    @Retention(RetentionPolicy.RUNTIME)
    @interface OrderLock {
        @AliasFor(annotation = Locked.class)
        String key();
    }

    static class Composing implements Payments<Long> {
        @OrderLock(key = "#id")
        @Override
        public String pay(Long id) {
            return lockName();
        }
    }

    @Configuration
    static class Factory {
        @Bean
        @Locked("seed")
        String seed() {
            return lockName();
        }
    }

    record Order(long id) {}

    static class KeyedByProperty {
        @Locked(value = "orders", key = "#order.id")
        public void pay(Order order) {}
    }

    private static String lockName() {
        return CurrentLease.get().lockName();
    }

    private static List<Payments<Long>> beans() {
        MethodInterceptor query = call -> call.getMethod().getName().equals("pay") ? lockName() : "a repository";
        LockedPayments<Long> lambda = id -> lockName();
        return List.of(
                new Bridged(),
                new InterfaceOfSubclass(),
                new Renaming(),
                new Composing(),
                lambda,
                ProxyFactory.getProxy(NarrowedPayments.class, query),
                payments(new ProxyFactory(new Composing()).getProxy()));
    }

    @SuppressWarnings("unchecked")
    private static Payments<Long> payments(Object bean) {
        return (Payments<Long>) bean;
    }

    @ParameterizedTest
    @ValueSource(strings = {"true", "false"})
    void locksWithBothKindsOfProxy(String byClass) {
        for (Payments<Long> bean : beans()) {
            runner.withPropertyValues("spring.aop.proxy-target-class=" + byClass)
                    .withBean("payments", Object.class, () -> bean)
                    .run(context -> assertThat(
                                    payments(context.getBean("payments")).pay(42L))
                            .isEqualTo("orders/42"));
        }
    }

    @Test
    void locksABeanMethod() {
        runner.withUserConfiguration(Factory.class)
                .run(context -> assertThat(context.getBean("seed")).isEqualTo("seed"));
    }

    @Test
    void aSliceLocksInMemoryUnlessItImportsTheStarter() {
        ApplicationContextRunner slice = new ApplicationContextRunner()
                .withConfiguration(AutoConfigurations.of(TestSliceAutoConfiguration.class))
                .withPropertyValues("polylock.url=missing:store")
                .withBean(Composing.class);

        slice.run(
                context -> assertThat(context.getBean(Composing.class).pay(42L)).isEqualTo("orders/42"));
        slice.withConfiguration(AutoConfigurations.of(PolylockAutoConfiguration.class))
                .run(context -> assertThat(context).getFailure().hasMessageContaining("cannot open its store"));
    }

    @Test
    void aotProcessingGetsHintsForTheKey() {
        RuntimeHints hints = new RuntimeHints();
        new ReflectiveRuntimeHintsRegistrar().registerRuntimeHints(hints, KeyedByProperty.class);
        new LockedHints().registerHints(hints, getClass().getClassLoader());

        assertThat(RuntimeHintsPredicates.reflection()
                        .onType(Order.class)
                        .withMemberCategory(MemberCategory.INVOKE_PUBLIC_METHODS))
                .accepts(hints);
        assertThat(RuntimeHintsPredicates.resource().forResource("io/polylock/jdbc/polylock.sql"))
                .accepts(hints);
        assertThat(RuntimeHintsPredicates.resource().forResource("io/polylock/jdbc/polylock-mysql.sql"))
                .accepts(hints);
    }
}

// SPDX-License-Identifier: Apache-2.0
package io.polylock.spring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatRuntimeException;

import io.polylock.LockMode;
import io.polylock.spring.internal.support.InvalidSetupException;
import java.io.ByteArrayInputStream;
import java.io.InputStream;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.LongConsumer;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.springframework.aop.framework.ProxyFactory;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.autoconfigure.ImportAutoConfiguration;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.context.SmartLifecycle;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.Import;
import org.springframework.core.OverridingClassLoader;
import org.springframework.core.convert.converter.Converter;
import org.springframework.core.env.Environment;
import org.springframework.data.projection.DefaultMethodInvokingMethodInterceptor;

/** A call of a {@link Locked} method that bypasses the proxy stops the start. */
class SelfCallsTest {

    private static final Pattern CALL = Pattern.compile("(\\S+\\(.*?\\)) calls the @Locked method (\\S+\\(.*?\\))");

    private final ApplicationContextRunner runner =
            new ApplicationContextRunner().withConfiguration(AutoConfigurations.of(TestSliceAutoConfiguration.class));

    private static void assertRefused(ApplicationContextRunner application, String... calls) {
        application.run(context -> assertThat(context.getStartupFailure())
                .rootCause()
                .isInstanceOfSatisfying(
                        InvalidSetupException.class,
                        refusal -> assertThat(CALL.matcher(refusal.problem()).results())
                                .map(found -> found.group(1) + " > " + found.group(2))
                                .containsExactlyInAnyOrder(calls)));
    }

    static class Payments {
        @Locked(value = "orders", key = "#id")
        public void pay(long id) {}
    }

    static class Wrong extends Payments {
        final LongConsumer field = this::pay;

        public void twice() {
            pay(1);
            pay(2);
        }

        public void pay(String id) {
            pay(id.isEmpty() ? 0 : Long.parseLong(id));
        }

        public void alias(Wrong other) {
            Object alias = this;
            other.pay(1);
            ((Payments) alias).pay(2);
        }

        public Runnable lambda(long id) {
            return () -> pay(id);
        }

        public LongConsumer reference() {
            return this::pay;
        }

        public Object anonymous() {
            return new Object() {
                @Override
                public String toString() {
                    return new Object() {
                        @Override
                        public String toString() {
                            helper();
                            return "";
                        }
                    }.toString();
                }
            };
        }

        @Autowired
        @SuppressWarnings("UnusedMethod") // Spring calls it.
        private void inject(Environment environment) {
            pay(environment.getActiveProfiles().length);
        }

        public void viaSuper() {
            super.pay(1);
        }

        public void viaStatic() {
            payWith(1, this);
        }

        private static void payWith(long id, Payments payments) {
            payments.pay(id);
        }

        private void helper() {
            pay(1);
        }

        @Locked(value = "orders", key = "#id")
        public void sameLock(long id) {
            helper();
        }

        @Locked(value = "orders", key = "#id + 1")
        public void otherKey(long id) {
            pay(id);
        }

        @Locked(value = "invoices", key = "#id")
        public void otherName(long id) {
            pay(id);
        }

        @Locked(value = "orders", key = "#id", mode = LockMode.READ)
        public void reader(long id) {
            pay(id);
        }

        @Locked(value = "orders", key = "#id")
        @Locked("all")
        public void both(long id) {}

        @Locked("all")
        public void onlyOne() {
            both(1);
        }
    }

    @Test
    void namesEachCallerWithoutTheLockOnce() {
        assertRefused(
                runner.withBean(Wrong.class),
                "Wrong() > Payments.pay(long)",
                "Wrong.twice() > Payments.pay(long)",
                "Wrong.pay(String) > Payments.pay(long)",
                "Wrong.alias(Wrong) > Payments.pay(long)",
                "Wrong.lambda(long) > Payments.pay(long)",
                "Wrong.reference() > Payments.pay(long)",
                "Wrong.anonymous() > Payments.pay(long)",
                "Wrong.inject(Environment) > Payments.pay(long)",
                "Wrong.viaSuper() > Payments.pay(long)",
                "Wrong.viaStatic() > Payments.pay(long)",
                "Wrong.otherKey(long) > Payments.pay(long)",
                "Wrong.otherName(long) > Payments.pay(long)",
                "Wrong.reader(long) > Payments.pay(long)",
                "Wrong.onlyOne() > Wrong.both(long)");
    }

    static class ShortForm extends Payments {
        public void payFirst() {
            pay(1);
        }
    }

    @Test
    @ExtendWith(OutputCaptureExtension.class)
    void springBootPrintsTheCallAndItsRemedy(CapturedOutput log) {
        assertThatRuntimeException().isThrownBy(() -> Application.start(Failing.class));

        assertThat(log.getAll()).containsIgnoringNewLines("""
                Description:

                A call within the same object bypasses Spring's proxy, and takes no lock:
                    ShortForm.payFirst() calls the @Locked method Payments.pay(long).

                Action:

                Move the locked method to another bean, or call it on an injected @Lazy reference to this bean. \
                If the caller holds the lock already, let both call a method without @Locked.
                """);
    }

    @ImportAutoConfiguration(TestSliceAutoConfiguration.class)
    @Import(ShortForm.class)
    static class Failing {}

    @Test
    void refusesEachAttemptToCreateALazyBean() {
        runner.withBean(ShortForm.class, ShortForm::new, bean -> bean.setLazyInit(true))
                .run(context -> {
                    for (int attempt = 0; attempt < 2; attempt++) {
                        assertThatRuntimeException()
                                .isThrownBy(() -> context.getBean(ShortForm.class))
                                .withRootCauseInstanceOf(InvalidSetupException.class);
                    }
                });
    }

    static class Right extends Payments implements Function<String, String> {
        Right self = this;

        @Override
        public void pay(long id) {
            super.pay(id);
        }

        public void pay(String id) {}

        public void throughTheProxy(Optional<Right> other) {
            self.pay(hashCode());
            self.take(this);
            (other.isPresent() ? other.get() : this).pay(1);
            List.of(1L).forEach(self::pay);
            List.of(1L).forEach(id -> self.pay(id));
            other.ifPresent(Right::all);
            pay("an overload");
        }

        public Object anonymous(Right other) {
            return new Object() {
                @Override
                public String toString() {
                    self.pay(1);
                    other.pay(1);
                    return "";
                }
            };
        }

        @Locked("other")
        public void take(Right other) {
            other.all();
        }

        @Locked("all")
        @Locked(value = "orders", key = "#id")
        public void sameLock(long id) {
            helper(id);
            List.of(id).forEach(this::pay);
            all();
        }

        @Deprecated
        private void helper(long id) {
            if (id > 0) {
                helper(id - 1);
            }
            pay(id);
        }

        @Locked(value = "all", mode = LockMode.READ)
        public void all() {}

        @Override
        @Locked("bridged")
        public String apply(String text) {
            return CurrentLease.get().lockName();
        }

        /** The proxy cannot pass this call on, so it is its own {@code this}. */
        public final String onTheProxy() {
            return apply("");
        }
    }

    @Configuration
    static class Beans {
        @Bean
        @Locked("bean")
        String lockName() {
            return CurrentLease.get().lockName();
        }

        @Bean
        StringBuilder user() {
            return new StringBuilder(lockName());
        }
    }

    @Test
    void acceptsCallsThatHaveTheLock() {
        runner.withBean(Right.class).withUserConfiguration(Beans.class).run(context -> {
            assertThat(context.getBean(Right.class).onTheProxy()).isEqualTo("bridged");
            assertThat(context.getBean(StringBuilder.class)).hasToString("bean");
        });
    }

    static class Job implements SmartLifecycle, Converter<String, String> {
        @Override
        @Locked("job")
        public void start() {}

        @Override
        public void stop() {}

        @Override
        public boolean isRunning() {
            return false;
        }

        @Override
        @Locked("job")
        public String convert(String source) {
            return source;
        }
    }

    static class StoppingJob extends Job {
        @Override
        @Locked("job")
        public void stop() {}
    }

    @Test
    void acceptsOnlyThoseDefaultMethodsOfSpringThatItsUsualCallsDoNotPass() {
        runner.withBean(Job.class).run(context -> assertThat(context).hasNotFailed());

        assertRefused(runner.withBean(StoppingJob.class), "SmartLifecycle.stop(Runnable) > StoppingJob.stop()");
    }

    abstract static class Template<T> {
        public void run(T item) {
            handle(item);
        }

        public void replaced(T item) {
            handle(item);
        }

        public void extended(T item) {
            handle(item);
        }

        protected abstract void handle(T item);
    }

    public interface Stock {
        @Locked("stock")
        void reserve();

        default void order() {
            reserve();
        }
    }

    static class Handler extends Template<String> implements Stock {
        @Override
        @Locked("items")
        protected void handle(String item) {}

        @Override
        public void replaced(String item) {}

        @Override
        public void extended(String item) {
            super.extended(item);
        }

        @Override
        public void reserve() {}
    }

    @Configuration(proxyBeanMethods = false)
    static class PlainBeans extends Payments {
        @Bean
        @Locked("bean")
        String name() {
            return "";
        }

        @Bean
        StringBuilder user() {
            return new StringBuilder(name());
        }
    }

    @Test
    void findsCallersInSupertypesAndPlainConfigurations() {
        assertRefused(
                runner.withBean(Handler.class),
                "Template.run(Object) > Handler.handle(String)",
                "Handler.extended(String) > Handler.handle(String)",
                "Stock.order() > Handler.reserve()");
        assertRefused(runner.withUserConfiguration(PlainBeans.class), "PlainBeans.user() > PlainBeans.name()");
    }

    @Test
    void findsTheDefaultMethodsOfARepository() {
        // Spring Data builds its repositories in this way.
        ProxyFactory repository = new ProxyFactory(Stock.class, new DefaultMethodInvokingMethodInterceptor());

        assertRefused(
                runner.withBean(Stock.class, () -> (Stock) repository.getProxy()), "Stock.order() > Stock.reserve()");
    }

    public static class Unreadable {
        @Locked("unreadable")
        public void locked() {}

        public void caller() {
            locked();
        }
    }

    @Test
    void startsWithoutAReadableClassFile() throws ClassNotFoundException {
        for (Optional<byte[]> file : List.of(Optional.<byte[]>empty(), Optional.of(new byte[] {1, 2, 3}))) {
            ClassLoader loader = new OverridingClassLoader(getClass().getClassLoader()) {
                @Override
                protected boolean isEligibleForOverriding(String name) {
                    return name.startsWith(SelfCallsTest.class.getName());
                }

                @Override
                public @Nullable InputStream getResourceAsStream(String name) {
                    return name.contains("Unreadable")
                            ? file.map(ByteArrayInputStream::new).orElse(null)
                            : super.getResourceAsStream(name);
                }
            };
            runner.withClassLoader(loader)
                    .withBean(loader.loadClass(Unreadable.class.getName()))
                    .run(context -> assertThat(context).hasNotFailed());
        }
    }
}

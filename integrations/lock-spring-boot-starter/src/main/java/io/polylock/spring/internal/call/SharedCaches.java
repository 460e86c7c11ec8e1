// SPDX-License-Identifier: Apache-2.0
package io.polylock.spring.internal.call;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.polylock.spring.Locked;
import io.polylock.spring.internal.support.OneTimeWarnings;
import io.polylock.spring.internal.support.PolylockProperties;
import io.polylock.spring.internal.support.PrivateMembers;
import java.lang.reflect.AccessibleObject;
import java.util.Collection;
import java.util.Collections;
import java.util.IdentityHashMap;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.WeakHashMap;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.aopalliance.intercept.MethodInterceptor;
import org.apache.commons.logging.LogFactory;
import org.jspecify.annotations.Nullable;
import org.springframework.aop.framework.AopInfrastructureBean;
import org.springframework.aop.framework.ProxyFactory;
import org.springframework.beans.DirectFieldAccessor;
import org.springframework.beans.factory.SmartInitializingSingleton;
import org.springframework.beans.factory.config.BeanPostProcessor;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.cache.Cache;
import org.springframework.cache.CacheManager;
import org.springframework.cache.interceptor.CacheAspectSupport;
import org.springframework.cache.interceptor.CacheResolver;
import org.springframework.core.env.Environment;
import org.springframework.util.ClassUtils;
import org.springframework.util.ReflectionUtils;
import org.springframework.util.function.SingletonSupplier;

/**
 * Lets the caches of Spring Data Redis report their background writes to {@link CacheWrites}, from the first {@link Locked} call
 * on. This needs reflection, because the caches drop the futures of these writes. Making the writes immediate instead would block
 * event loops, and let their failures reach the application. The writes of Infinispan in its reactive mode cannot be watched.
 */
public final class SharedCaches implements BeanPostProcessor, SmartInitializingSingleton, AopInfrastructureBean {

    private static final String CAUSE = "a cache writes in the background, and the starter cannot wait for that";
    private static final String WRITER = "org.springframework.data.redis.cache.RedisCacheWriter";
    private static final String DEFAULT_WRITER = "org.springframework.data.redis.cache.DefaultRedisCacheWriter";

    private final ConfigurableListableBeanFactory beans;
    private final SingletonSupplier<PolylockProperties> properties;
    private final OneTimeWarnings warnings = new OneTimeWarnings();

    @GuardedBy("this")
    private final Set<Object> writers = Collections.newSetFromMap(new WeakHashMap<>());

    private volatile boolean needed;
    /** Present if a cache does not report its writes. */
    private volatile Optional<String> remedy = Optional.empty();

    public SharedCaches(ConfigurableListableBeanFactory beans, Environment environment) {
        if (Stream.of("infinispan.embedded.reactive", "infinispan.remote.reactive")
                .map(environment::getProperty)
                .anyMatch(Boolean::parseBoolean)) {
            remedy = Optional.of("turn off the reactive mode of Infinispan, or do not cache what a lock protects");
        }
        this.beans = beans;
        this.properties = SingletonSupplier.of(() -> beans.getBean(PolylockProperties.class));
    }

    /** Throws {@link IllegalStateException} if the release cannot wait for a cache, unless the locks guard no data. */
    public void watchFor(LockedCall call) {
        if (!needed) {
            watchAll();
        }
        remedy.ifPresent(text -> call.reportStaleData(CAUSE, text));
    }

    @Override
    public Object postProcessAfterInitialization(Object bean, String name) {
        search(bean);
        return bean;
    }

    /** Finds the cache manager of a {@code CachingConfigurer} or a parent context, which is no bean of this context. */
    @Override
    public void afterSingletonsInstantiated() {
        for (String name : beans.getSingletonNames()) {
            Object bean = beans.getSingleton(name);
            search(bean instanceof CacheAspectSupport aspect ? aspect.getCacheResolver() : bean);
        }
    }

    private void search(@Nullable Object bean) {
        try {
            find(bean, Collections.newSetFromMap(new IdentityHashMap<>()));
        } catch (RuntimeException e) {
            // A class of another provider may have a field whose type is missing.
            LogFactory.getLog(Locked.class).debug("Cannot look for Redis caches in a bean", e);
        }
    }

    /** Searches the fields, because wrappers and composites do not expose their parts. */
    private void find(@Nullable Object part, Set<Object> seen) {
        if (part == null || !mayHaveWriter(part) || !seen.add(part)) {
            return;
        }
        if (part.getClass().getName().equals(DEFAULT_WRITER)) {
            add(part);
            return;
        }
        if (part.getClass().getPackageName().equals(ClassUtils.getPackageName(WRITER)) && isWriter(part)) {
            PrivateMembers.warnOfMissing(
                    DEFAULT_WRITER, "a release may not wait for the writes of a cache: make them immediate");
        }
        ReflectionUtils.doWithFields(
                part.getClass(),
                field -> Stream.of(partsOf(field.get(part))).forEach(each -> find(each, seen)),
                AccessibleObject::trySetAccessible);
    }

    /** Opens only the collections and maps of the JDK, because others may be remote. */
    private static Object[] partsOf(@Nullable Object value) {
        if (value instanceof Map<?, ?> map && map.getClass().getClassLoader() == null) {
            return map.values().toArray();
        }
        return value instanceof Collection<?> all && all.getClass().getClassLoader() == null
                ? all.toArray()
                : Stream.ofNullable(value).toArray();
    }

    private static boolean mayHaveWriter(Object part) {
        return part instanceof CacheManager || part instanceof Cache || part instanceof CacheResolver || isWriter(part);
    }

    private static boolean isWriter(Object part) {
        return Stream.of(ClassUtils.getAllInterfaces(part)).map(Class::getName).anyMatch(WRITER::equals);
    }

    private synchronized void add(Object writer) {
        if (writers.add(writer) && needed) {
            watch(writer);
        }
    }

    private synchronized void watchAll() {
        if (!needed) {
            writers.forEach(this::watch);
            needed = true;
        }
    }

    private void watch(Object writer) {
        MethodInterceptor reporter = call -> {
            Object result = call.proceed();
            if (result instanceof CompletableFuture<?> write
                    && !call.getMethod().getName().equals("retrieve")) {
                CacheWrites.add(write, properties.obtain().answerWithin(), warnings);
            }
            return result;
        };
        try {
            DirectFieldAccessor fields = new DirectFieldAccessor(writer);
            if (Objects.equals(fields.getPropertyValue("asynchronousWrites"), true)) {
                ProxyFactory proxy =
                        new ProxyFactory(Objects.requireNonNull(fields.getPropertyValue("asyncCacheWriter")));
                proxy.addAdvice(reporter);
                fields.setPropertyValue(
                        "asyncCacheWriter", proxy.getProxy(writer.getClass().getClassLoader()));
            }
        } catch (RuntimeException | LinkageError e) {
            // A later version may have other fields, and a later Java or a native image may forbid the change.
            remedy = Optional.of(
                    "give the cache manager RedisCacheWriter.create(factory, writer -> writer.immediateWrites())");
        }
    }
}

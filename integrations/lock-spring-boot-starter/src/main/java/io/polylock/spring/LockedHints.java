// SPDX-License-Identifier: Apache-2.0
package io.polylock.spring;

import io.polylock.spi.BackendFeature;
import io.polylock.spring.internal.method.LockKey;
import io.polylock.spring.internal.transaction.SpringTransactions;
import java.lang.reflect.AnnotatedElement;
import java.lang.reflect.Method;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.springframework.aot.hint.BindingReflectionHintsRegistrar;
import org.springframework.aot.hint.ExecutableMode;
import org.springframework.aot.hint.MemberCategory;
import org.springframework.aot.hint.ReflectionHints;
import org.springframework.aot.hint.RuntimeHints;
import org.springframework.aot.hint.RuntimeHintsRegistrar;
import org.springframework.aot.hint.annotation.ReflectiveProcessor;

/** Tells Spring's AOT processing what the starter and the keys of {@link Locked} methods reach by reflection. */
final class LockedHints implements ReflectiveProcessor, RuntimeHintsRegistrar {

    /** The starter looks for these by name. */
    private static final List<String> OPTIONAL_CLASSES = List.of(
            "com.zaxxer.hikari.HikariDataSource",
            "io.polylock.jdbc.Fence",
            "io.polylock.jdbc.JdbcLockBackend",
            "jakarta.persistence.EntityManager",
            "kotlinx.coroutines.reactor.MonoKt",
            "org.apache.ibatis.session.SqlSession",
            "org.hibernate.Session",
            "org.mybatis.spring.SqlSessionHolder",
            "org.springframework.jdbc.datasource.ConnectionHolder",
            "org.springframework.orm.jpa.EntityManagerHolder",
            "org.springframework.transaction.ReactiveTransaction",
            "org.springframework.transaction.TransactionDefinition",
            "reactor.core.publisher.Flux",
            "reactor.core.scheduler.Schedulers");

    @Override
    public void registerHints(RuntimeHints hints, @Nullable ClassLoader loader) {
        hints.resources().registerPattern("io/polylock/jdbc/*.sql");
        for (String manager :
                List.of("jdbc.datasource.DataSourceTransactionManager", "orm.jpa.JpaTransactionManager")) {
            hints.reflection()
                    .registerTypeIfPresent(
                            loader,
                            "org.springframework." + manager,
                            type -> type.withMethod("getDataSource", List.of(), ExecutableMode.INVOKE));
        }
        hints.reflection().registerType(LockKey.Root.class, MemberCategory.INVOKE_PUBLIC_METHODS);
        hints.reflection()
                .registerTypeIfPresent(
                        loader,
                        "org.springframework.data.redis.connection.lettuce.LettuceConnectionFactory",
                        type -> type.withField("configuration"))
                .registerTypeIfPresent(
                        loader,
                        "org.springframework.data.redis.connection.jedis.JedisConnectionFactory",
                        type -> type.withField("clientConfig"));
        hints.reflection()
                .registerTypeIfPresent(
                        loader,
                        "org.springframework.data.mongodb.core.MongoDatabaseFactorySupport",
                        type -> type.withField("mongoClient"))
                .registerTypeIfPresent(
                        loader,
                        "org.springframework.jdbc.datasource.DataSourceTransactionManager$DataSourceTransactionObject",
                        type -> type.withField(SpringTransactions.RESTORES_AUTO_COMMIT));
        for (Class<?> feature : BackendFeature.class.getPermittedSubclasses()) {
            hints.proxies().registerJdkProxy(feature);
            hints.reflection().registerType(feature, MemberCategory.INVOKE_PUBLIC_METHODS);
        }
        OPTIONAL_CLASSES.forEach(name -> hints.reflection().registerTypeIfPresent(loader, name));
    }

    @Override
    public void registerReflectionHints(ReflectionHints hints, AnnotatedElement element) {
        if (element instanceof Method method) {
            hints.registerMethod(method, ExecutableMode.INVOKE);
            hints.registerType(method.getDeclaringClass(), MemberCategory.INVOKE_PUBLIC_METHODS);
            new BindingReflectionHintsRegistrar().registerReflectionHints(hints, method.getGenericParameterTypes());
            for (Class<?> parameter : method.getParameterTypes()) {
                hints.registerType(parameter, MemberCategory.INVOKE_PUBLIC_METHODS);
            }
        }
    }
}

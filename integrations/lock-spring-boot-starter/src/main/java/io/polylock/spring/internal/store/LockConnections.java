// SPDX-License-Identifier: Apache-2.0
package io.polylock.spring.internal.store;

import com.zaxxer.hikari.HikariDataSource;
import io.polylock.spring.internal.support.OneTimeWarnings;
import io.polylock.spring.internal.support.PolylockProperties;
import io.polylock.spring.internal.support.RetentionProperty;
import java.sql.SQLException;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Consumer;
import java.util.stream.Stream;
import javax.sql.DataSource;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.context.ApplicationListener;
import org.springframework.context.event.ContextRefreshedEvent;
import org.springframework.core.env.Environment;
import org.springframework.jdbc.datasource.lookup.AbstractRoutingDataSource;
import org.springframework.util.Assert;
import org.springframework.util.ClassUtils;

/** Selects the connections of the locks, and closes those that it has opened. */
public final class LockConnections implements ApplicationListener<ContextRefreshedEvent>, AutoCloseable {

    static final int REDIS_POOL_SIZE = 16;

    private static final boolean HAS_SPRING_JDBC = ClassUtils.isPresent(
            "org.springframework.jdbc.datasource.lookup.AbstractRoutingDataSource",
            LockConnections.class.getClassLoader());

    private final PolylockProperties properties;
    private final Environment environment;
    private final OneTimeWarnings warnings = new OneTimeWarnings();
    private final List<LockPool> pools = new CopyOnWriteArrayList<>();
    private final Queue<Runnable> closings = new ConcurrentLinkedQueue<>();

    private volatile Optional<DataSource> shared = Optional.empty();

    public LockConnections(PolylockProperties properties, Environment environment) {
        this.properties = properties;
        this.environment = environment;
    }

    /** The default of the property suits only SQL, where a connection is expensive. */
    int poolSize(int defaultOfStore) {
        int size = Binder.get(environment).bind("polylock.pool-size", int.class).orElse(defaultOfStore);
        Assert.isTrue(size > 0, "polylock.pool-size must be at least 1");
        return size;
    }

    RetentionProperty retention() {
        return RetentionProperty.in(environment);
    }

    /** Returns a client of the locks, and closes it after their backend. */
    <T> T own(T client, Consumer<T> close) {
        closings.add(() -> close.accept(client));
        return client;
    }

    /** Returns a client of the application whose settings cannot be copied, with a warning. */
    <T> T share(Class<T> type, T application, String copyable) {
        warnings.warn("Polylock shares the " + type.getSimpleName() + " "
                + application.getClass().getName() + ", because it can copy only " + copyable
                + ". Locks fail while the application uses all connections: set polylock.url to the URL of the"
                + " database, or accept this with polylock.share-pool=true");
        return application;
    }

    public DataSource open(DataSource application) {
        if (!properties.sharePool() && canCopy(application)) {
            return copy(application);
        }
        shared = Optional.of(application);
        return properties.sharePool() ? application : share(DataSource.class, application, "a single HikariCP pool");
    }

    /** Returns the data source of the application, if the locks borrow from it. */
    Optional<DataSource> shared() {
        return shared;
    }

    /** Returns a small pool with the same settings, unless the application shares its pool or that cannot be copied. */
    public Optional<DataSource> copyOf(DataSource application) {
        if (properties.sharePool() || !canCopy(application)) {
            return Optional.empty();
        }
        DataSource copy = copy(application);
        LockPool.behind(copy).setReadOnly(LockPool.behind(application).isReadOnly());
        return Optional.of(copy);
    }

    /** Returns the HikariCP pool that a wrapper or a router uses now, or throws {@link IllegalStateException}. */
    public static DataSource poolBehind(DataSource application) {
        return LockPool.behind(application);
    }

    /** No signature may name {@link LockPool}, because Spring inspects this bean in applications without HikariCP too. */
    private DataSource copy(DataSource application) {
        LockPool pool = new LockPool(application, properties.poolSize());
        pools.add(pool);
        closings.add(pool::close);
        return pool;
    }

    /** The settings do not describe the connections of a router, or of a subclass that opens them itself. */
    private static boolean canCopy(DataSource application) {
        try {
            return ClassUtils.isPresent("com.zaxxer.hikari.HikariDataSource", LockConnections.class.getClassLoader())
                    && !(HAS_SPRING_JDBC && application.isWrapperFor(AbstractRoutingDataSource.class))
                    && ClassUtils.getMethod(LockPool.behind(application).getClass(), "getConnection")
                                    .getDeclaringClass()
                            == HikariDataSource.class;
        } catch (SQLException | RuntimeException e) {
            return false;
        }
    }

    @Override
    public void onApplicationEvent(ContextRefreshedEvent event) {
        for (LockPool pool : pools) {
            pool.adoptMetrics();
        }
    }

    @Override
    public void close() {
        pools.clear();
        Stream.generate(closings::poll).takeWhile(Objects::nonNull).forEach(Runnable::run);
    }
}

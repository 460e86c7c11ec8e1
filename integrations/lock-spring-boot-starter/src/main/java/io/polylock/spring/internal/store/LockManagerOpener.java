// SPDX-License-Identifier: Apache-2.0
package io.polylock.spring.internal.store;

import io.polylock.LockBackendException;
import io.polylock.LockListener;
import io.polylock.LockManager;
import io.polylock.ManagerOptions;
import io.polylock.spi.LockBackend;
import io.polylock.spring.Locked;
import io.polylock.spring.internal.support.InvalidSetupException;
import io.polylock.spring.internal.support.PolylockProperties;
import io.polylock.spring.internal.support.PolylockProperties.Store;
import io.polylock.spring.internal.support.RetentionProperty;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.stream.Collectors;
import org.apache.commons.logging.Log;
import org.apache.commons.logging.LogFactory;
import org.springframework.beans.factory.BeanFactory;
import org.springframework.core.env.Environment;
import org.springframework.util.ClassUtils;

/** Opens the lock manager of the application on the store of {@code polylock.url}, or on a connection that exists. */
public final class LockManagerOpener {

    private static final Log LOG = LogFactory.getLog("io.polylock.spring.internal.store.LockManagerOpener");

    /** Longer than a usual request, because the first one loads the client while the application starts. */
    private static final Duration FIRST_ANSWER_WITHIN = Duration.ofSeconds(5);

    private static final ThreadLocal<LockManager> IN_PREPARATION = new ThreadLocal<>();

    private LockManagerOpener() {}

    public static LockManager open(
            PolylockProperties properties, List<LockStore> stores, List<LockListener> listeners, BeanFactory beans) {
        LockManager manager;
        try {
            ManagerOptions options = properties.managerOptions(listeners);
            String url = new UrlLogin(properties.username(), properties.password()).addTo(properties.url());
            requireOneStore(properties);
            RetentionProperty retention = RetentionProperty.in(beans.getBean("environment", Environment.class));
            ReopeningBackend backend = beans.getBean(StoreLifecycle.class)
                    .open(
                            url.isEmpty()
                                    ? onlyOne(forLocks(stores, properties), properties.store())
                                            .backend()
                                    : () -> LockBackend.open(properties.applyTo(url, retention)));
            manager = LockManager.of(backend, options);
            if (ClassUtils.isPresent("io.polylock.jdbc.JdbcLockBackend", LockManagerOpener.class.getClassLoader())) {
                prepare(manager, () -> JdbcStore.prepare(backend, properties, beans));
            }
        } catch (IllegalArgumentException e) {
            throw new InvalidSetupException(
                    "Polylock cannot open its store (" + e.getMessage() + ")", "correct the properties polylock.*");
        }
        warmUp(manager);
        return manager;
    }

    /** Returns the manager whose migrations this thread runs. They may call {@link Locked} methods, but it is no bean yet. */
    public static Optional<LockManager> inPreparation() {
        return Optional.ofNullable(IN_PREPARATION.get());
    }

    private static void prepare(LockManager manager, Runnable preparation) {
        IN_PREPARATION.set(manager);
        try {
            preparation.run();
        } catch (RuntimeException e) {
            manager.close();
            throw e;
        } finally {
            IN_PREPARATION.remove();
        }
    }

    /** The variable POLYLOCK_URL, which operators set for the command, would otherwise move the locks of one instance. */
    private static void requireOneStore(PolylockProperties properties) {
        String url = properties.url();
        if (properties.store() != Store.AUTO && !url.isEmpty() && !url.startsWith("memory:")) {
            throw new InvalidSetupException(
                    "Both " + valueOf(properties.store()) + " and polylock.url name the store of the locks",
                    "remove one of them; the environment variable POLYLOCK_URL also sets polylock.url");
        }
    }

    private static List<LockStore> forLocks(List<LockStore> stores, PolylockProperties properties) {
        if (properties.store() != Store.AUTO) {
            return stores.stream()
                    .filter(store -> store.kind() == properties.store())
                    .toList();
        }
        // An application may have lock-jdbc for the fence alone.
        return properties.fence() && stores.size() > 1
                ? stores.stream().filter(store -> store.kind() != Store.JDBC).toList()
                : stores;
    }

    private static String valueOf(Store store) {
        return "polylock.store=" + store.name().toLowerCase(Locale.ROOT);
    }

    private static LockStore onlyOne(List<LockStore> stores, Store wanted) {
        if (stores.isEmpty()) {
            throw new InvalidSetupException(
                    "Polylock has no store for its locks"
                            + (wanted == Store.AUTO ? "" : " that fits " + valueOf(wanted)),
                    "set polylock.url, such as redis://localhost:6379, or memory:test in tests, or add the module that"
                            + " uses a connection of the application: lock-redis-simple with spring-boot-starter-data-redis,"
                            + " lock-jdbc with a DataSource, lock-redisson with a RedissonClient, lock-mongodb with a"
                            + " MongoDatabaseFactory or MongoClient (one of several beans must be @Primary)");
        }
        if (stores.size() > 1) {
            String found = stores.stream().map(LockStore::description).collect(Collectors.joining(", "));
            throw new InvalidSetupException(
                    "Polylock found more than one store for its locks (" + found + ")",
                    stores.stream()
                            .map(store -> valueOf(store.kind()))
                            .collect(Collectors.joining(" or ", "set ", ", or set polylock.url")));
        }
        return stores.getFirst();
    }

    /** Connects in the background, so that neither the start nor the first lock waits for it, and logs a failure. */
    private static void warmUp(LockManager manager) {
        Thread thread = new Thread(
                () -> {
                    try {
                        manager.ping(FIRST_ANSWER_WITHIN);
                    } catch (LockBackendException e) {
                        LOG.warn(
                                "Polylock could not use its store at the start. Check the store, and its address and login in"
                                        + " polylock.url or in the connection of the application: " + e.getMessage());
                    } catch (IllegalStateException e) {
                        // The application has ended.
                    }
                },
                "polylock-warm-up");
        thread.setDaemon(true);
        thread.start();
    }
}

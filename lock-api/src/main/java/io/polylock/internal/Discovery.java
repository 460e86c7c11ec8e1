// SPDX-License-Identifier: Apache-2.0
package io.polylock.internal;

import io.polylock.spi.BackendUrl;
import io.polylock.spi.LockBackendFactory;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.ServiceConfigurationError;
import java.util.ServiceLoader;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Finds the backend for the scheme of a URL. Searches the context class loader of the thread first, and then the class
 * loader of this library.
 */
public final class Discovery {

    /**
     * The artifact to add for a scheme that no backend on the class path opens. A suffix such as {@code +cluster} is
     * cut off before.
     */
    private static final Map<String, String> ARTIFACTS = Map.ofEntries(
            Map.entry("memory", "io.polylock:lock-engine"),
            Map.entry("redis", "io.polylock:lock-redis-simple"),
            Map.entry("rediss", "io.polylock:lock-redis-simple"),
            Map.entry("valkey", "io.polylock:lock-redis-simple"),
            Map.entry("valkeys", "io.polylock:lock-redis-simple"),
            Map.entry("redisson", "io.polylock:lock-redisson"),
            Map.entry("redissons", "io.polylock:lock-redisson"),
            Map.entry("redlock", "io.polylock:lock-redlock"),
            Map.entry("redlocks", "io.polylock:lock-redlock"),
            Map.entry("jdbc", "io.polylock:lock-jdbc"),
            Map.entry("mongodb", "io.polylock:lock-mongodb"));

    /**
     * The backends of this project. They are also found by name, because tools that merge jars may keep only one
     * service file.
     */
    private static final List<String> BUNDLED = List.of(
            "io.polylock.memory.MemoryLockBackendFactory",
            "io.polylock.redis.RedisLockBackendFactory",
            "io.polylock.redisson.RedissonLockBackendFactory",
            "io.polylock.redlock.RedlockBackendFactory",
            "io.polylock.jdbc.JdbcLockBackendFactory",
            "io.polylock.mongodb.MongoLockBackendFactory");

    /**
     * Ends the search after this number of errors, because the iterator of a service loader may throw the same error
     * forever.
     */
    private static final int MAX_ERRORS = 16;

    /** The factories that this search has found, by the names of their classes. */
    private final Map<String, LockBackendFactory> factories = new LinkedHashMap<>();

    private final List<String> errors = new ArrayList<>();

    private Discovery() {
        addServices(Thread.currentThread().getContextClassLoader());
        addServices(Discovery.class.getClassLoader());
    }

    /** Returns the factory that opens a URL, and throws {@link IllegalArgumentException} unless there is exactly one. */
    public static LockBackendFactory factoryOf(BackendUrl url) {
        ModuleVersions.requireEqual(Discovery.class);
        Discovery search = new Discovery();
        if (search.matching(url).isEmpty()) {
            BUNDLED.forEach(search::addIfPresent);
        }
        List<LockBackendFactory> matching = search.matching(url);
        if (matching.isEmpty()) {
            throw search.notFound(url);
        }
        if (matching.size() > 1) {
            throw new IllegalArgumentException("more than one backend opens " + url.scheme() + " URLs: "
                    + matching.stream()
                            .map(factory -> factory.getClass().getName())
                            .collect(Collectors.joining(", ")));
        }
        ModuleVersions.requireEqual(matching.get(0).getClass());
        return matching.get(0);
    }

    private IllegalArgumentException notFound(BackendUrl url) {
        TreeSet<String> schemes = new TreeSet<>();
        factories.values().forEach(factory -> schemes.addAll(factory.schemes()));
        schemes.removeIf(scheme -> scheme.contains(":") && schemes.contains(scheme.split(":", 2)[0]));
        String backend = url.scheme().split("\\+", 2)[0];
        Optional<String> artifact =
                Optional.ofNullable(ARTIFACTS.get(backend)).filter(missing -> !schemes.contains(backend));
        return new IllegalArgumentException("no backend on the class path opens " + url.scheme() + " URLs"
                + ForeignUrlHints.ofScheme(url.scheme())
                        .or(() -> ForeignUrlHints.ofRest(url.rest()))
                        .map(hint -> ": " + hint)
                        .orElse("")
                + (schemes.isEmpty() ? "" : "; found: " + String.join(", ", schemes))
                + artifact.map(missing -> "; add " + missing).orElse("")
                + (errors.isEmpty() ? "" : "; cannot be loaded: " + String.join("; ", errors)));
    }

    /** Selects as {@link LockBackendFactory#schemes} describes. */
    private List<LockBackendFactory> matching(BackendUrl url) {
        String scheme = url.scheme();
        String withSubprotocol = scheme + ":" + url.rest().split(":", 2)[0];
        List<LockBackendFactory> exact = new ArrayList<>();
        List<LockBackendFactory> general = new ArrayList<>();
        List<LockBackendFactory> any = new ArrayList<>();
        for (LockBackendFactory factory : factories.values()) {
            Set<String> schemes = factory.schemes();
            if (schemes.contains(withSubprotocol)) {
                exact.add(factory);
            } else if (schemes.contains(scheme)) {
                (schemes.stream().anyMatch(each -> each.startsWith(scheme + ":")) ? any : general).add(factory);
            }
        }
        return !exact.isEmpty() ? exact : !general.isEmpty() ? general : any;
    }

    private void addIfPresent(String name) {
        if (factories.containsKey(name)) {
            return;
        }
        try {
            Class<?> type = Class.forName(name, true, Discovery.class.getClassLoader());
            factories.put(
                    name, (LockBackendFactory) type.getDeclaredConstructor().newInstance());
        } catch (ClassNotFoundException notOnClassPath) {
            // The application does not use this backend.
        } catch (ReflectiveOperationException | LinkageError e) {
            errors.add(name + ": " + e);
        }
    }

    /** Continues after an error, because a backend without the jar of its client must not hide the others. */
    private void addServices(@Nullable ClassLoader loader) {
        Iterator<LockBackendFactory> services =
                ServiceLoader.load(LockBackendFactory.class, loader).iterator();
        while (errors.size() < MAX_ERRORS) {
            try {
                if (!services.hasNext()) {
                    return;
                }
                LockBackendFactory factory = services.next();
                factories.putIfAbsent(factory.getClass().getName(), factory);
            } catch (ServiceConfigurationError | LinkageError e) {
                errors.add(String.valueOf(e.getMessage()));
            }
        }
    }
}

// SPDX-License-Identifier: Apache-2.0
package io.polylock.redisson.internal.client;

import io.polylock.LockBackendException;
import io.polylock.spi.LockClock;
import io.polylock.spi.LockName;
import io.polylock.spi.support.BackendThreads;
import java.time.Duration;
import java.util.Collections;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.WeakHashMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.Function;

/**
 * Applies the name mapper of a client as a thread without thread-locals does, because any thread may renew, release or hand over a
 * lock. Thread-safe.
 */
public final class MappedKeys {

    private static final Duration TIME_LIMIT = Duration.ofSeconds(30);
    private static final String REMEDY =
            "; give Polylock a client or a URL without that mapper, and put the tenant into the lock name";

    private final Function<LockName, String> mapper;
    private final BackendThreads ofRequests = new BackendThreads("polylock-redisson", LockClock.system());
    private final BackendThreads ofCallers = new BackendThreads("polylock-redisson", LockClock.system());
    private final Map<LockName, String> known = Collections.synchronizedMap(new WeakHashMap<>());

    /** What the mapper has last put around a name on another thread. A key of the same form needs no other thread. */
    private volatile Optional<Affixes> affixes = Optional.empty();

    private record Affixes(String prefix, String suffix) {

        static Optional<Affixes> of(String name, String key) {
            int start = key.lastIndexOf(name);
            return start < 0
                    ? Optional.empty()
                    : Optional.of(new Affixes(key.substring(0, start), key.substring(start + name.length())));
        }
    }

    /** Does not call the mapper, which may remember a setting that the application has yet to make. */
    MappedKeys(Function<LockName, String> mapper) {
        this.mapper = mapper;
    }

    /** For a mapper that is known to keep every name. The first call then need not check the mapper on another thread. */
    void expectUnchangedNames() {
        affixes = Optional.of(new Affixes("", ""));
    }

    /**
     * Throws {@link IllegalStateException} if the mapper gives the calling thread another key. That thread may be virtual, and so shares
     * no monitor and no pool with {@link #of}, which renewals call.
     */
    public void requireSameOnThisThread(LockName name) {
        if (!mapper.apply(name).equals(usualKey(name).orElseGet(() -> onOtherThread(name, ofCallers)))) {
            throw new IllegalStateException("the name mapper of the Redisson client maps lock '" + name
                    + "' by the calling thread, but other threads renew and release it" + REMEDY);
        }
    }

    String of(LockName name) {
        return usualKey(name)
                .or(() -> Optional.ofNullable(known.get(name)))
                .orElseGet(() -> onOtherThread(name, ofRequests));
    }

    private Optional<String> usualKey(LockName name) {
        return affixes.map(around -> around.prefix + name.value() + around.suffix)
                .filter(key -> key.equals(mapper.apply(name)));
    }

    private String mapAndRemember(LockName name) {
        String key = Objects.requireNonNullElseGet(known.get(name), () -> mapper.apply(name));
        known.put(name, key);
        affixes = Affixes.of(name.value(), key);
        return key;
    }

    private String onOtherThread(LockName name, BackendThreads threads) {
        try {
            var key = CompletableFuture.supplyAsync(() -> mapAndRemember(name), threads.pool("mapper"));
            return threads.await(key, TIME_LIMIT).orElseThrow();
        } catch (RejectedExecutionException noThread) {
            throw new LockBackendException(
                    LockBackendException.Outcome.NOT_APPLIED,
                    "no thread could map the name of lock '" + name + "'",
                    noThread);
        } catch (RuntimeException e) {
            throw new IllegalStateException(
                    "the name mapper of the Redisson client fails on the threads that renew lock '" + name + "'"
                            + REMEDY,
                    e);
        }
    }
}

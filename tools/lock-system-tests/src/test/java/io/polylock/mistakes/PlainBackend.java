// SPDX-License-Identifier: Apache-2.0
package io.polylock.mistakes;

import io.polylock.LockBackendException;
import io.polylock.LockBackendException.Outcome;
import io.polylock.mistakes.Session.Lock;
import io.polylock.mistakes.SessionPool.Work;
import io.polylock.spi.Acquisition;
import io.polylock.spi.BackendFeature;
import io.polylock.spi.BackendUrl;
import io.polylock.spi.Deadline;
import io.polylock.spi.Fencing;
import io.polylock.spi.LockBackend;
import io.polylock.spi.LockBackendFactory;
import io.polylock.spi.LockRequest;
import io.polylock.spi.Ownership;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Semaphore;

/** A backend of three methods. It has the mistakes that do not depend on the store. */
public final class PlainBackend implements LockBackend {

    /** Opens the URLs of {@link Design#urlAt}. */
    public static final class Factory implements LockBackendFactory {

        @Override
        public Set<String> schemes() {
            return Set.of("plain");
        }

        @Override
        public LockBackend open(BackendUrl url) {
            return new PlainBackend(Design.of(url), url.hosts().get(0).port().orElseThrow());
        }
    }

    private static final Map<String, Semaphore> MUTEXES = new ConcurrentHashMap<>();

    private final Design design;
    private final SessionPool pool;
    private final String clientId = UUID.randomUUID().toString();

    PlainBackend(Design design, int port) {
        this.design = design;
        this.pool = new SessionPool(design, port);
    }

    @Override
    public Acquisition tryAcquire(LockRequest request) {
        Lock lock = lockOf(request);
        try {
            return call(request, session -> session.acquire(lock));
        } catch (LockBackendException failure) {
            return switch (design) {
                case ERROR_IS_A_GRANT, MEMCACHED_TIMEOUT_IS_NOT_LOCKED -> Session.GRANTED;
                case ERROR_IS_CONTENDED, SQL_ERROR_IS_CONTENDED -> Session.CONTENDED;
                default -> throw failure;
            };
        }
    }

    @Override
    public Ownership renew(LockRequest request) {
        return heldOnErrorIn(Design.ERROR_IS_RENEWED, request, session -> session.renew(lockOf(request)));
    }

    @Override
    public Ownership release(LockRequest request) {
        return heldOnErrorIn(Design.ERROR_IS_RELEASED, request, session -> session.release(lockOf(request)));
    }

    private Ownership heldOnErrorIn(Design mistake, LockRequest request, Work<Ownership> work) {
        try {
            return call(request, work);
        } catch (LockBackendException failure) {
            if (design == mistake) {
                return Ownership.HELD;
            }
            throw failure;
        }
    }

    private Lock lockOf(LockRequest request) {
        String given = request.name().value();
        String name = switch (design) {
            case NAMES_IGNORE_CASE -> given.toLowerCase(Locale.ROOT);
            case NAMES_ARE_TRIMMED -> given.strip();
            case NAMES_ARE_CUT -> given.replaceFirst("^(.{191}).*", "$1");
            default -> given;
        };
        String owner = switch (design) {
            case OWNER_IS_THE_HOST -> "host";
            case OWNER_IS_THE_CLIENT -> clientId;
            case OWNER_IS_THE_THREAD -> Thread.currentThread().toString();
            default -> request.owner().value();
        };
        long ttlMillis = switch (design) {
            case TTL_IN_WHOLE_SECONDS -> 1_000 * Math.max(1, request.ttl().toSeconds());
            case MILLISECONDS_AS_SECONDS -> 1_000 * request.ttlMillis();
            default -> request.ttlMillis();
        };
        return new Lock(name, owner, ttlMillis);
    }

    private <T> T call(LockRequest request, Work<T> work) {
        Deadline deadline = Deadline.in(request.answerWithin());
        try {
            return switch (design) {
                case MUTEX_HIDES_GET_THEN_SET, MUTEX_HIDES_GET_THEN_DEL, MUTEX_HIDES_SELECT_THEN_UPSERT ->
                    callInMutex(request.name().value(), deadline, work);
                default -> pool.call(deadline, work);
            };
        } catch (LockBackendException failure) {
            return switch (design) {
                case SILENT_RETRY -> pool.call(Deadline.in(request.answerWithin()), work);
                case EVERY_ERROR_IS_NOT_APPLIED ->
                    throw new LockBackendException(Outcome.NOT_APPLIED, "failed", failure);
                default -> throw failure;
            };
        }
    }

    private <T> T callInMutex(String name, Deadline deadline, Work<T> work) {
        Semaphore mutex = MUTEXES.computeIfAbsent(name, _ -> new Semaphore(1));
        SessionPool.await(mutex, deadline);
        try {
            return pool.call(deadline, work);
        } finally {
            mutex.release();
        }
    }

    @Override
    public <F extends BackendFeature> Optional<F> feature(Class<F> type) {
        boolean hasTokens =
                design == Design.INCR_THEN_TAKE || design == Design.TAKE_THEN_INCR || design.store == Design.Store.ETCD;
        return BackendFeature.find(hasTokens ? List.of(new Fencing() {}) : List.of(), type);
    }

    @Override
    public void close() {
        pool.close();
    }
}

// SPDX-License-Identifier: Apache-2.0
package io.polylock.jdbc.internal;

import io.polylock.LockBackendException;
import io.polylock.jdbc.internal.connection.ConnectionSource;
import io.polylock.jdbc.internal.connection.Decision;
import io.polylock.jdbc.internal.connection.OperationExecutor;
import io.polylock.jdbc.internal.connection.StatementQueue;
import io.polylock.jdbc.internal.table.LockTable;
import io.polylock.jdbc.internal.table.Renewals;
import io.polylock.jdbc.internal.table.TableBackend;
import io.polylock.spi.Acquisition;
import io.polylock.spi.BackendFeature;
import io.polylock.spi.BatchRenewal;
import io.polylock.spi.Deadline;
import io.polylock.spi.Fencing;
import io.polylock.spi.Handover;
import io.polylock.spi.Holder;
import io.polylock.spi.Inspection;
import io.polylock.spi.Inspection.Page;
import io.polylock.spi.LockName;
import io.polylock.spi.LockRequest;
import io.polylock.spi.OwnerToken;
import io.polylock.spi.Ownership;
import io.polylock.spi.ReleaseSignals;
import io.polylock.spi.ReleaseSignals.SignalListener;
import io.polylock.spi.ReleaseSignals.Subscription;
import io.polylock.spi.RenewResult;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.stream.Collectors;

/**
 * The backend for a data source that does not tell its database before it has connected. The first request finds the product, within its
 * own time limit, and all requests then go to the backend of that product. Thread-safe.
 */
public final class DetectingBackend implements TableBackend {

    private static final Duration DETECTION_TIME_LIMIT = Duration.ofSeconds(10);

    private final Function<Product, TableBackend> backends;
    private final UnknownDialect dialect;
    private final OperationExecutor executor;
    private final StatementQueue<Product> detection;
    private final String description;
    private final List<BackendFeature> features = new ArrayList<>(List.of(new Features()));
    private volatile Optional<TableBackend> detected = Optional.empty();

    // guarded by this
    private boolean closed;

    /**
     * Sends nothing yet.
     *
     * @param server the description of the server in messages until its product is known
     */
    public DetectingBackend(
            ConnectionSource connections, LockTable table, String server, Function<Product, TableBackend> backends) {
        this.backends = backends;
        this.dialect = new UnknownDialect(server, table);
        this.executor = new OperationExecutor(connections, dialect);
        this.detection = executor.releaseQueue(this::detectForAll);
        this.description = server + ", table " + table;
        if (connections.canListen()) {
            features.add(new Signals());
        }
    }

    @Override
    public Acquisition tryAcquire(LockRequest request) {
        return call(request.answerWithin(), (backend, left) -> backend.tryAcquire(request.withAnswerWithin(left)));
    }

    @Override
    public Ownership renew(LockRequest request) {
        return call(request.answerWithin(), (backend, left) -> backend.renew(request.withAnswerWithin(left)));
    }

    @Override
    public Ownership release(LockRequest request) {
        return call(request.answerWithin(), (backend, left) -> backend.release(request.withAnswerWithin(left)));
    }

    @Override
    public CompletionStage<Acquisition> tryAcquireAsync(LockRequest request) {
        return submit(request, TableBackend::tryAcquireAsync);
    }

    @Override
    public CompletionStage<Ownership> releaseAsync(LockRequest request) {
        return submit(request, TableBackend::releaseAsync);
    }

    @Override
    public void holdBackReaders(LockRequest request) {
        call(request.answerWithin(), (backend, left) -> {
            backend.holdBackReaders(request.withAnswerWithin(left));
            return backend;
        });
    }

    @Override
    public void createTable() {
        call(DETECTION_TIME_LIMIT, (backend, left) -> backend).createTable();
    }

    @Override
    public long deleteIdleRows(Duration retention) {
        return call(DETECTION_TIME_LIMIT, (backend, left) -> backend.deleteIdleRows(retention));
    }

    @Override
    public <F extends BackendFeature> Optional<F> feature(Class<F> type) {
        return BackendFeature.find(features, type);
    }

    @Override
    public void close() {
        synchronized (this) {
            closed = true;
        }
        executor.close();
        detected.ifPresent(TableBackend::close);
    }

    @Override
    public String toString() {
        return detected.map(Object::toString).orElse(description);
    }

    private <T> T call(Duration timeLimit, BiFunction<TableBackend, Duration, T> request) {
        if (detected.isPresent()) {
            return request.apply(detected.get(), timeLimit);
        }
        Deadline deadline = Deadline.in(timeLimit);
        TableBackend backend = select(executor.run(deadline, (connection, unused) -> dialect.productOf(connection)));
        return request.apply(backend, left(deadline));
    }

    private <F extends BackendFeature, T> T call(
            Class<F> type, Duration timeLimit, BiFunction<F, Duration, T> request) {
        return call(
                timeLimit,
                (backend, left) -> request.apply(backend.feature(type).orElseThrow(), left));
    }

    private <T> CompletionStage<T> submit(
            LockRequest request, BiFunction<TableBackend, LockRequest, CompletionStage<T>> send) {
        if (detected.isPresent()) {
            return send.apply(detected.get(), request);
        }
        Deadline deadline = Deadline.in(request.answerWithin());
        return detection
                .submit(request, (connection, unused) -> dialect.productOf(connection))
                .thenCompose(product -> send.apply(select(product), request.withAnswerWithin(left(deadline))));
    }

    private Map<String, Decision<Product>> detectForAll(
            Connection connection, List<LockRequest> requests, Deadline deadline) throws SQLException {
        Product product = dialect.productOf(connection);
        Decision<Product> decision = new Decision.Answer<>(product, other -> Optional.of(product));
        return requests.stream().collect(Collectors.toMap(Decision::subject, request -> decision));
    }

    private static Duration left(Deadline deadline) {
        return Duration.ofNanos(Math.max(1, deadline.remainingNanos()));
    }

    private synchronized TableBackend select(Product product) {
        if (closed) {
            throw dialect.errors().backendClosed();
        }
        if (detected.isEmpty()) {
            detected = Optional.of(backends.apply(product));
        }
        return detected.get();
    }

    private final class Signals implements ReleaseSignals {

        @Override
        public Subscription watch(LockName name, SignalListener listener, Duration answerWithin) {
            return call(ReleaseSignals.class, answerWithin, (signals, left) -> signals.watch(name, listener, left));
        }

        @Override
        public Optional<Duration> leftToOthers(LockName name) {
            return detected.flatMap(backend -> backend.feature(ReleaseSignals.class))
                    .flatMap(signals -> signals.leftToOthers(name));
        }

        @Override
        public boolean passOn(LockName name, Duration answerWithin) {
            return call(ReleaseSignals.class, answerWithin, (signals, left) -> signals.passOn(name, left));
        }
    }

    private final class Features implements Fencing, Handover, BatchRenewal, Inspection {

        @Override
        public Acquisition handOver(OwnerToken giver, LockRequest heir) {
            return call(
                    Handover.class,
                    heir.answerWithin(),
                    (feature, left) -> feature.handOver(giver, heir.withAnswerWithin(left)));
        }

        @Override
        public List<RenewResult> renewAll(List<LockRequest> requests) {
            try {
                return call(
                        BatchRenewal.class,
                        Renewals.timeLimit(requests),
                        (feature, left) -> feature.renewAll(requests.stream()
                                .map(request -> request.withAnswerWithin(left))
                                .toList()));
            } catch (LockBackendException e) {
                return Renewals.allFailed(requests, e);
            }
        }

        @Override
        public Optional<Holder> inspect(LockName name, Duration answerWithin) {
            return call(Inspection.class, answerWithin, (feature, left) -> feature.inspect(name, left));
        }

        @Override
        public Page list(Optional<String> after, int limit, Duration answerWithin) {
            return call(Inspection.class, answerWithin, (feature, left) -> feature.list(after, limit, left));
        }

        @Override
        public Optional<Holder> revoke(LockName name, Duration answerWithin) {
            return call(Inspection.class, answerWithin, (feature, left) -> feature.revoke(name, left));
        }

        @Override
        public Optional<Holder> revokeIfHeldBy(LockName name, String ownerHint, Duration answerWithin) {
            return call(
                    Inspection.class, answerWithin, (feature, left) -> feature.revokeIfHeldBy(name, ownerHint, left));
        }
    }
}

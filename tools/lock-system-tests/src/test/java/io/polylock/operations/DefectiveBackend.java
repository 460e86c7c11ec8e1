// SPDX-License-Identifier: Apache-2.0
package io.polylock.operations;

import io.polylock.LockBackendException;
import io.polylock.spi.Acquisition;
import io.polylock.spi.AsyncRequests;
import io.polylock.spi.BackendFeature;
import io.polylock.spi.Fencing;
import io.polylock.spi.Inspection;
import io.polylock.spi.LockBackend;
import io.polylock.spi.LockRequest;
import io.polylock.spi.Ownership;
import io.polylock.spi.ReadLeases;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;

/** A real backend with a defect that can change while it runs. It has no signals, hand-overs or batches. */
public record DefectiveBackend(LockBackend backend, Supplier<Defect> defect) implements LockBackend {

    @Override
    public Acquisition tryAcquire(LockRequest request) {
        return request.isRead() ? tryRead(request) : reported(backend.tryAcquire(admittedWriter(request)));
    }

    private Acquisition tryRead(LockRequest request) {
        if (has(Defect.NO_READS)) {
            return new Acquisition.Contended(Optional.of(ReadLeases.RETRY_WHEN_FULL));
        }
        Acquisition answer = reported(backend.tryAcquire(admitted(request)));
        return has(Defect.OLD_READ_TOKENS) && answer instanceof Acquisition.Granted
                ? new Acquisition.Granted(OptionalLong.of(1))
                : answer;
    }

    private Acquisition reported(Acquisition answer) {
        return has(Defect.FALLING_TOKENS) && answer instanceof Acquisition.Granted granted
                ? new Acquisition.Granted(OptionalLong.of(
                        Fencing.TOKEN_LIMIT - granted.fencingToken().orElseThrow()))
                : answer;
    }

    @Override
    public Ownership renew(LockRequest request) {
        failIf(Defect.NO_RENEWALS, LockBackendException.Outcome.NOT_APPLIED);
        return backend.renew(request);
    }

    @Override
    public Ownership release(LockRequest request) {
        failIf(Defect.FALSE_UNKNOWNS, LockBackendException.Outcome.UNKNOWN);
        return has(Defect.NO_RELEASES) ? Ownership.HELD : backend.release(request);
    }

    @Override
    public <F extends BackendFeature> Optional<F> feature(Class<F> type) {
        if (type == AsyncRequests.class) {
            return backend.feature(AsyncRequests.class).map(feature -> type.cast(withDefects(feature)));
        }
        if (type == ReadLeases.class) {
            return backend.feature(ReadLeases.class).map(feature -> type.cast(withDefects(feature)));
        }
        return type == Fencing.class || type == Inspection.class ? backend.feature(type) : Optional.empty();
    }

    private ReadLeases withDefects(ReadLeases feature) {
        return request -> {
            if (!has(Defect.NO_HOLD_BACK)) {
                feature.holdBackReaders(request);
            }
        };
    }

    private AsyncRequests withDefects(AsyncRequests feature) {
        return new AsyncRequests() {
            @Override
            public LockBackend backend() {
                return DefectiveBackend.this;
            }

            @Override
            public CompletionStage<Acquisition> tryAcquire(LockRequest request) {
                if (request.isRead()) {
                    return CompletableFuture.completedFuture(request).thenApply(DefectiveBackend.this::tryRead);
                }
                return CompletableFuture.completedFuture(request)
                        .thenApply(DefectiveBackend.this::admittedWriter)
                        .thenCompose(feature::tryAcquire)
                        .thenApply(DefectiveBackend.this::reported);
            }

            @Override
            public CompletionStage<Ownership> release(LockRequest request) {
                return CompletableFuture.completedFuture(request).thenCompose(sent -> {
                    failIf(Defect.FALSE_UNKNOWNS, LockBackendException.Outcome.UNKNOWN);
                    return has(Defect.NO_RELEASES)
                            ? CompletableFuture.completedFuture(Ownership.HELD)
                            : feature.release(sent);
                });
            }
        };
    }

    @Override
    public void close() {
        if (!has(Defect.NO_CLOSE)) {
            backend.close();
        }
    }

    private LockRequest admittedWriter(LockRequest request) {
        if (has(Defect.UNSEEN_READERS)) {
            Inspection inspection = backend.feature(Inspection.class).orElseThrow();
            inspection
                    .inspect(request.name(), request.answerWithin())
                    .filter(holder -> holder.label().orElse("").startsWith("readers"))
                    .ifPresent(group ->
                            inspection.revokeIfHeldBy(request.name(), group.ownerHint(), request.answerWithin()));
        }
        return admitted(request);
    }

    private LockRequest admitted(LockRequest request) {
        failIf(Defect.NO_GRANTS, LockBackendException.Outcome.NOT_APPLIED);
        failIf(Defect.FALSE_UNKNOWNS, LockBackendException.Outcome.UNKNOWN);
        return has(Defect.SHORT_TTL) ? request.withTtl(request.ttl().dividedBy(20)) : request;
    }

    private void failIf(Defect failing, LockBackendException.Outcome outcome) {
        if (has(failing)) {
            throw new LockBackendException(outcome, "the backend has the defect " + failing);
        }
    }

    private boolean has(Defect other) {
        return defect.get() == other;
    }
}

// SPDX-License-Identifier: Apache-2.0
package io.polylock.simulation;

import io.polylock.Lease;
import io.polylock.LossCause;
import io.polylock.engine.internal.lease.LeaseHandle;
import io.polylock.spi.Acquisition;
import io.polylock.spi.AsyncRequests;
import io.polylock.spi.BackendFeature;
import io.polylock.spi.BatchRenewal;
import io.polylock.spi.Fencing;
import io.polylock.spi.Handover;
import io.polylock.spi.Holder;
import io.polylock.spi.Inspection;
import io.polylock.spi.LockBackend;
import io.polylock.spi.LockName;
import io.polylock.spi.LockRequest;
import io.polylock.spi.OwnerToken;
import io.polylock.spi.Ownership;
import io.polylock.spi.ReadLeases;
import io.polylock.spi.RenewResult;
import io.polylock.spi.ResendingClient;
import io.polylock.spi.Sharding;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.stream.IntStream;

/** The backend of one manager. It has the features of the {@link Setup}, and sends each request over a {@link Link}. */
final class SimulatedBackend implements LockBackend {

    private final World world;
    private final Link link;
    private final StoreRequests requests;
    private final ManagerClock clock;
    private final SimulatedSignals signals;
    private final List<BackendFeature> features;

    SimulatedBackend(World world, Link link, StoreRequests requests, ManagerClock clock) {
        this.world = world;
        this.link = link;
        this.requests = requests;
        this.clock = clock;
        this.signals = new SimulatedSignals(link, requests);
        ReadLeases readers = ReadLeases.of(this, request -> link.send(requests.holdBack(request)));
        this.features = List.of(new Async(), readers, new OtherFeatures(), signals);
    }

    int subscriptions() {
        return signals.subscriptions();
    }

    @Override
    public Acquisition tryAcquire(LockRequest request) {
        Acquisition answer = link.send(requests.acquire(checked(request)));
        if (answer instanceof Acquisition.Granted && world.happens(Fault.NO_TIMER)) {
            clock.failTimerInThisStep();
        }
        return answer;
    }

    @Override
    public Ownership renew(LockRequest request) {
        return renewed(request, link.send(requests.renew(checked(request))));
    }

    @Override
    public Ownership release(LockRequest request) {
        return link.send(requests.release(checked(request)));
    }

    @Override
    public <F extends BackendFeature> Optional<F> feature(Class<F> type) {
        return world.setup.has(type) ? BackendFeature.find(features, type) : Optional.empty();
    }

    @Override
    public void close() {
        link.close();
        signals.closeAll();
    }

    private LockRequest checked(LockRequest request) {
        if (request.isRead() && !world.setup.has(ReadLeases.class)) {
            world.fail(
                    request.name().value(),
                    world.now(),
                    "safety: a backend without read leases got the request of a reader");
        }
        return request;
    }

    private Ownership renewed(LockRequest request, Ownership answer) {
        world.ledger.grantOf(request.owner()).ifPresent(grant -> {
            if (world.happens(Fault.PAUSED_RENEWAL)) {
                grant.lease
                        .map(Lease::remaining)
                        .filter(time -> time.toSeconds() < 3)
                        .ifPresent(link::pause);
            }
            boolean isLost = grant.lease
                    .flatMap(LeaseHandle::lossCause)
                    .filter(cause -> cause == LossCause.EXPIRED || cause == LossCause.UNREACHABLE)
                    .isPresent();
            grant.renewedAfterLoss |= answer == Ownership.HELD && isLost;
        });
        return answer;
    }

    private final class Async implements AsyncRequests {

        @Override
        public LockBackend backend() {
            return SimulatedBackend.this;
        }

        @Override
        public CompletionStage<Acquisition> tryAcquire(LockRequest request) {
            return link.sendAsync(requests.acquire(checked(request)));
        }

        @Override
        public CompletionStage<Ownership> release(LockRequest request) {
            return link.sendAsync(requests.release(checked(request)));
        }
    }

    private final class OtherFeatures
            implements BatchRenewal, Fencing, Handover, Inspection, ResendingClient, Sharding {

        @Override
        public Acquisition handOver(OwnerToken giver, LockRequest heir) {
            return link.send(requests.handOver(giver, heir));
        }

        @Override
        public List<RenewResult> renewAll(List<LockRequest> renewals) {
            List<Ownership> answers = link.send(requests.renewAll(
                    renewals.stream().map(SimulatedBackend.this::checked).toList()));
            return IntStream.range(0, renewals.size())
                    .<RenewResult>mapToObj(i -> new RenewResult.Answered(renewed(renewals.get(i), answers.get(i))))
                    .toList();
        }

        @Override
        public String serverOf(LockName name) {
            return world.setup.serverOf(name.value());
        }

        /** The holder gets a constant owner hint, because the real one differs between the runs of a seed. */
        @Override
        public Optional<Holder> inspect(LockName name, Duration limit) {
            return link.send(requests.withoutOwner(
                    "inspect",
                    name,
                    limit,
                    () -> requests.feature(Inspection.class)
                            .inspect(name, limit)
                            .map(found -> new Holder(
                                    found.name(), "", found.label(), found.remaining(), found.fencingToken()))));
        }

        @Override
        public Page list(Optional<String> after, int limit, Duration answerWithin) {
            throw new AssertionError("the engine lists no locks");
        }

        @Override
        public Optional<Holder> revoke(LockName name, Duration answerWithin) {
            throw new AssertionError("the engine revokes no lock");
        }
    }
}

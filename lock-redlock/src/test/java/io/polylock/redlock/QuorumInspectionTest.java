// SPDX-License-Identifier: Apache-2.0
package io.polylock.redlock;

import static io.polylock.servers.testing.Eventually.until;
import static io.polylock.servers.testing.TestRequests.ANSWER_WITHIN;
import static io.polylock.servers.testing.TestRequests.failure;
import static io.polylock.servers.testing.TestRequests.fresh;
import static io.polylock.servers.testing.TestRequests.token;
import static org.assertj.core.api.Assertions.assertThat;

import io.polylock.LockBackendException.Outcome;
import io.polylock.memory.MemoryLockBackend;
import io.polylock.memory.MemoryStore;
import io.polylock.memory.MemoryStore.Network;
import io.polylock.redlock.InterceptedBackend.Interceptor;
import io.polylock.servers.testing.HastyRequests;
import io.polylock.servers.testing.RecordingSignalListener;
import io.polylock.spi.Deadline;
import io.polylock.spi.Holder;
import io.polylock.spi.Inspection;
import io.polylock.spi.LockClock;
import io.polylock.spi.LockName;
import io.polylock.spi.LockRequest;
import io.polylock.spi.Ownership;
import io.polylock.spi.ReleaseSignals;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Inspection of a quorum whose nodes are down, empty or slow. */
class QuorumInspectionTest {

    private final List<MemoryStore> stores =
            Stream.generate(() -> MemoryStore.on(LockClock.system())).limit(3).toList();
    private final List<String> leftOut = new CopyOnWriteArrayList<>();
    private final LockRequest lease = fresh("job");
    private volatile Interceptor interceptor = (operation, limit) -> {};
    private final RedlockBackend backend = RedlockBackend.of(
            stores.stream()
                    .map(store -> InterceptedBackend.withAsyncRequests(
                            store, (operation, limit) -> interceptor.before(operation, limit)))
                    .toList(),
            RedlockOptions.DEFAULTS.withListener(new RedlockListener() {
                @Override
                public void down(String node, String why) {
                    leftOut.add(node);
                }
            }));
    private final Inspection inspection = backend.feature(Inspection.class).orElseThrow();

    @AfterEach
    void close() {
        backend.close();
    }

    @Test
    void aLockIsNotFreeIfANodeWithoutAnswerMayCompleteItsMajority() {
        backend.initialise(ANSWER_WITHIN);
        hold(lease, 2);
        stores.get(0).setNetwork(Network.REFUSES);

        assertThat(failure(() -> inspection.inspect(lease.name(), ANSWER_WITHIN)))
                .hasMessageContaining("is held is unknown");
        assertThat(failure(() -> inspection.list(Optional.empty(), 10, ANSWER_WITHIN)))
                .hasMessageContaining("'job'");
        assertThat(failure(() -> inspection.revoke(lease.name(), ANSWER_WITHIN)).outcome())
                .isEqualTo(Outcome.UNKNOWN);
        assertThat(inspection.inspect(lease.name(), ANSWER_WITHIN)).isEmpty();
    }

    @Test
    void aLockOfAMinorityIsFreeUnlessOtherNodesMayHaveForgottenIt() {
        hold(lease, 1);
        assertThat(failure(() -> inspection.inspect(lease.name(), ANSWER_WITHIN)))
                .hasMessageContaining("lost its data");

        backend.initialise(ANSWER_WITHIN);
        assertThat(inspection.inspect(lease.name(), ANSWER_WITHIN)).isEmpty();
    }

    @Test
    void aLockIsNotFreeIfOneNodeIsDownAndTheOthersMayHaveForgottenIt() {
        hold(lease, 1);
        stores.get(0).setNetwork(Network.REFUSES);

        assertThat(failure(() -> inspection.inspect(lease.name(), ANSWER_WITHIN)))
                .hasMessageContaining("lost its data");
    }

    @Test
    void aRevocationOnAMinorityMayHaveEndedTheLease() {
        hold(lease, 2);
        String holder =
                inspection.inspect(lease.name(), ANSWER_WITHIN).orElseThrow().ownerHint();
        stores.subList(1, 3).forEach(store -> store.setNetwork(Network.REFUSES));

        assertThat(failure(() -> inspection.revokeIfHeldBy(lease.name(), holder, ANSWER_WITHIN))
                        .outcome())
                .isEqualTo(Outcome.UNKNOWN);
    }

    @Test
    void nothingIsRevokedIfNoMajorityShowsItsOwners() {
        hold(lease, 2);
        stores.subList(1, 3).forEach(store -> store.setNetwork(Network.REFUSES));

        assertThat(failure(() -> inspection.revoke(lease.name(), ANSWER_WITHIN)).outcome())
                .isEqualTo(Outcome.NOT_APPLIED);
        assertThat(MemoryLockBackend.of(stores.get(0)).renew(lease)).isEqualTo(Ownership.HELD);
    }

    @Test
    @Tag("gate")
    void locksThatDoNotFitIntoTheTimeLimitComeOnLaterPages() {
        List<String> names =
                IntStream.range(0, 60).mapToObj(i -> "a/0:;, ü" + i).toList();
        names.forEach(name -> hold(fresh(name), 3));
        interceptor = (operation, limit) -> until(ANSWER_WITHIN, Deadline.in(Duration.ofMillis(40))::hasPassed);

        Inspection.Page page = inspection.list(Optional.empty(), 100, HastyRequests.ANSWER_WITHIN);
        assertThat(page.holders().size()).isBetween(1, 50);

        interceptor = (operation, limit) -> {};
        Inspection.Page rest = inspection.list(page.next(), 100, Duration.ofSeconds(30));
        assertThat(Stream.concat(page.holders().stream(), rest.holders().stream())
                        .map(Holder::name))
                .containsExactlyInAnyOrderElementsOf(names);
        assertThat(inspection.list(rest.next(), 100, Duration.ofSeconds(30)).next())
                .isEmpty();
    }

    @Test
    void slowSubscriptionsAffectNeitherInspectionNorTheHealthOfNodes() {
        ReleaseSignals signals = backend.feature(ReleaseSignals.class).orElseThrow();
        Duration watchLimit = RedlockOptions.DEFAULTS.nodeDeadline().multipliedBy(2);
        CompletableFuture<Boolean> end = new CompletableFuture<>();
        interceptor = (operation, limit) -> {
            if (operation.equals("watch")) {
                end.join();
            }
        };
        try {
            for (String name : List.of("a", "b", "c")) {
                failure(() -> signals.watch(new LockName(name), new RecordingSignalListener(), watchLimit));
            }

            assertThat(inspection.inspect(lease.name(), ANSWER_WITHIN)).isEmpty();
            assertThat(leftOut).isEmpty();
        } finally {
            end.complete(true);
        }
    }

    private void hold(LockRequest request, int nodes) {
        stores.subList(0, nodes)
                .forEach(store -> token(MemoryLockBackend.of(store).tryAcquire(request)));
    }
}

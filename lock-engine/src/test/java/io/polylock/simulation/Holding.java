// SPDX-License-Identifier: Apache-2.0
package io.polylock.simulation;

import io.polylock.Lease;
import io.polylock.LeaseLostException;
import io.polylock.LockBackendException;
import io.polylock.LossCause;
import io.polylock.ReleaseOutcome;
import io.polylock.engine.internal.EngineInternals;
import io.polylock.engine.internal.common.LockOptions;
import io.polylock.engine.internal.lease.LeaseHandle;
import io.polylock.spi.LockClock;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/** One lease that the application has received, and the work that it does with it. */
final class Holding {

    final Call call;
    final LeaseHandle lease;
    final Grant grant;

    /** The options of the call, and those of each extension that was tried. */
    final List<LockOptions> terms = new ArrayList<>();

    private final World world;
    private final CompletableFuture<LossCause> notice = new CompletableFuture<>();

    Holding(World world, Call call, Lease lease) {
        this.world = world;
        this.call = call;
        this.lease = (LeaseHandle) lease;
        this.grant = world.ledger
                .grantOf(EngineInternals.ownerOf(this.lease))
                .orElseThrow(() -> new AssertionError(call + " got a lease that the store has not granted"));
        grant.lease = Optional.of(this.lease);
        // The TTL of the first request ends with such a minimum hold, so the manager sends no release.
        grant.leftToTtl = call.terms.minHold().compareTo(call.terms.ttl()) > 0;
        addTerms(call.terms);
        if (world.setup.faults().contains(Fault.BLOCKED_ACTION) && !call.client.isClosing()) {
            lease.onLost(_ -> call.client.blockUntilTheEnd());
        }
        if (!world.setup.faults().isEmpty()) {
            lease.onLost(notice::complete);
        }
    }

    /** A lease that was lost while it was held has one notice, whatever other actions do. */
    private void requireNotice() {
        if (!world.setup.faults().isEmpty() && !lease.isHeld()) {
            LockClock.Scheduled check = world.startAfter(Duration.ofSeconds(15), "check of the notice", () -> {
                if (!call.client.isClosing()) {
                    throw new AssertionError(call + " got no notice of its loss");
                }
            });
            var _ = CompletableFuture.anyOf(notice, call.client.closing).thenRun(check::cancel);
        }
    }

    private void addTerms(LockOptions more) {
        terms.add(more);
        grant.hadMinHold |= !more.minHold().isZero();
    }

    /** Works for some time, which may be longer than the TTL, and may extend the lease meanwhile. */
    void work() throws InterruptedException {
        pause();
        if (world.dice.oneIn(5)) {
            extend(world.dice.oneOf(world.setup.terms()).withMode(lease.mode()));
            pause();
        }
    }

    private void pause() throws InterruptedException {
        Duration longest = world.dice.millis(0, 5, 5, 5, 100, 100, 1_000, 1_000, 4_000, 15_000);
        Duration fewTtls =
                Collections.min(terms.stream().map(LockOptions::ttl).toList()).multipliedBy(4);
        world.clock.newPause().await(world.dice.upTo(Collections.min(List.of(longest, fewTtls))));
    }

    private void extend(LockOptions newTerms) {
        addTerms(newTerms);
        try {
            call.client.lock(lease.lockName(), newTerms).extend(lease);
            grant.leftToTtl = false;
            note("is extended with " + newTerms);
        } catch (LeaseLostException | LockBackendException | Fault.InjectedError e) {
            note("is not extended: " + e.getMessage());
        } catch (RuntimeException e) {
            if (!call.client.isClosing() && !grant.hadFault) {
                throw e;
            }
        }
    }

    /** Releases the lease in one of the ways of the API, or leaves one alone that is lost or expires soon. */
    void end() {
        requireNotice();
        boolean expiresSoon = terms.stream()
                .allMatch(one ->
                        one.renewal() == LockOptions.Renewal.NONE && one.ttl().toSeconds() < 2);
        if ((expiresSoon || lease.lossCause().isPresent()) && world.dice.oneIn(2)) {
            grant.leftToTtl = true;
            note("is left to its TTL");
            return;
        }
        note("is released");
        ReleaseOutcome outcome = world.dice.oneIn(2) ? lease.release() : world.await(lease.releaseAsync());
        if (outcome == ReleaseOutcome.UNKNOWN && world.dice.oneIn(4)) {
            outcome = lease.release();
        }
        note("has the outcome " + outcome);
    }

    void note(String event) {
        world.note(grant.slot, call.title + ": lease " + grant.id + " " + event);
    }
}

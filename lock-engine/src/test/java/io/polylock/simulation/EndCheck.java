// SPDX-License-Identifier: Apache-2.0
package io.polylock.simulation;

import io.polylock.LockMode;
import io.polylock.engine.internal.EngineInternals;
import io.polylock.engine.internal.lease.LeaseHandle;
import io.polylock.spi.Handover;
import io.polylock.spi.Inspection;
import io.polylock.spi.LockBackend;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

/** Checks that no lock, subscription, timer or task is left after the calls and the faults have ended. */
record EndCheck(World world, List<Client> clients, LockBackend store) {

    /** Longer than a silent server, the undos after it, and the signals that follow a release. */
    private static final Duration SETTLING = Duration.ofSeconds(30);

    void run() {
        world.sleep(SETTLING);
        world.ledger.grants().forEach(this::checkReleased);
        List<Client> open =
                clients.stream().filter(client -> !client.isClosing()).toList();
        for (Client client : open) {
            require(client.backend.subscriptions() == 0, client.name + " has a subscription");
            require(EngineInternals.queues(client.manager) == 0, client.name + " has a queue");
        }
        // A manager does not cancel the timer of a batch of renewals, which ends with the longest TTL.
        int batches = open.stream()
                .mapToInt(client -> EngineInternals.renewalBatches(client.manager))
                .sum();
        require(world.schedule.timers() <= batches, world.schedule.timers() + " timers are set");
        world.sleep(Setup.LONGEST_TTL);
        require(world.schedule.timers() == 0, "a timer is set after the longest TTL");
        require(world.schedule.threads() == 1, "a task has not ended");
        Inspection.Page held = store.feature(Inspection.class).orElseThrow().list(Optional.empty(), 1, SETTLING);
        require(held.holders().isEmpty(), "a lock is taken after the longest TTL");
        for (Client client : open) {
            require(client.close() == 0, client.name + " waits for a call or a lease when it closes");
        }
    }

    /** A grant needs its release even if its TTL has ended meanwhile, because the TTL could have been longer. */
    private void checkReleased(Grant grant) {
        boolean undoOutlastedTtl = grant.releaseFailedAt >= grant.end;
        boolean leftToTtl = grant.leftToTtl && !grant.renewedAfterLoss;
        if (!grant.settled && !undoOutlastedTtl && !leftToTtl && !isLeftByClose(grant)) {
            world.fail(
                    grant.slot, Math.max(grant.start, grant.releaseFailedAt), "end: " + grant + " is never released");
        }
    }

    /** A closed manager leaves held leases, some minimum holds, and the undos and releases that a fault has delayed to their TTL. */
    private boolean isLeftByClose(Grant grant) {
        Client client = clients.stream()
                .filter(one -> one.name.equals(grant.manager))
                .findAny()
                .orElseThrow();
        boolean wasHeld = grant.lease.flatMap(LeaseHandle::lossCause).isPresent();

        return client.isClosing()
                && (wasHeld || endsMinHold(grant) || grant.hadFault || world.disturbances.haveAffected(client.name));
    }

    /** The lock stays for the minimum hold. It stays for its TTL if the store has no hand-overs, or may have held back the new reader. */
    private boolean endsMinHold(Grant grant) {
        if (grant.hadMinHold) {
            return grant.mode == LockMode.READ || !world.setup.has(Handover.class);
        }
        return grant.lease.isEmpty()
                && world.setup.terms().stream()
                        .anyMatch(terms ->
                                grant.end - grant.start <= terms.minHold().toNanos())
                && world.ledger.grants().stream()
                        .anyMatch(other -> other.hadMinHold
                                && other.slot.equals(grant.slot)
                                && other.manager.equals(grant.manager));
    }

    private void require(boolean condition, String violation) {
        if (!condition) {
            world.fail("", world.now(), "end: " + violation);
        }
    }
}

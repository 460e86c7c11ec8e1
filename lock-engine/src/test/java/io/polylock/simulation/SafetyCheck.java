// SPDX-License-Identifier: Apache-2.0
package io.polylock.simulation;

import io.polylock.LockMode;
import io.polylock.spi.Fencing;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** Checks that the leases which call themselves held exclude each other, are in the store, and have increasing fencing tokens. */
final class SafetyCheck {

    private final World world;
    private final List<Holding> held = new ArrayList<>();
    private final Map<String, Holding> lastHolders = new HashMap<>();

    SafetyCheck(World world) {
        this.world = world;
    }

    void received(Holding holding) {
        List<String> slots = world.setup.slotsOf(holding.lease.lockName());
        int permit = holding.lease.permit();
        if (permit < 1 || permit > slots.size() || !slots.get(permit - 1).equals(holding.grant.slot)) {
            fail(holding, "has the permit " + permit + " of " + slots.size());
        }
        if (holding.lease.mode() != holding.call.terms.mode() || holding.lease.mode() != holding.grant.mode) {
            fail(holding, "has the mode " + holding.lease.mode() + ", for " + holding.call);
        }
        if (holding.lease.isHeld()) {
            held.add(holding);
            Optional.ofNullable(lastHolders.put(holding.grant.slot, holding))
                    .filter(_ -> world.setup.has(Fencing.class))
                    .ifPresent(earlier -> checkTokens(earlier, holding));
        }
    }

    private void checkTokens(Holding earlier, Holding later) {
        long increase = later.lease.fencingToken().orElseThrow()
                - earlier.lease.fencingToken().orElseThrow();
        if (increase < (areReaders(earlier, later) ? 0 : 1)) {
            fail(later, "has no larger fencing token than " + earlier.grant);
        }
    }

    /** The number of holders follows from this: each has a permit in the range, and two writers never have the same. */
    void afterStep() {
        held.removeIf(holding -> !holding.lease.isHeld());
        for (Holding one : held) {
            for (Holding other : held) {
                if (one != other && one.grant.slot.equals(other.grant.slot) && !areReaders(one, other)) {
                    fail(one, "is held together with " + other.grant);
                }
            }
            if (one.grant.end - world.now() < one.lease.remaining().toNanos()) {
                fail(one, "has a lease that is valid for longer than the store keeps it");
            }
        }
    }

    private static boolean areReaders(Holding one, Holding other) {
        return one.lease.mode() == LockMode.READ && other.lease.mode() == LockMode.READ;
    }

    private void fail(Holding holding, String violation) {
        world.fail(holding.lease.lockName(), world.now(), "safety: " + holding.grant + " " + violation);
    }
}

// SPDX-License-Identifier: Apache-2.0
package io.polylock.redlock;

import io.polylock.redlock.internal.node.QuorumRules;
import io.polylock.spi.LockBackend;
import io.polylock.spi.LockClock;
import java.util.List;

/** Gives tests in other packages access to a backend with a simulated clock, and to its rules. */
public final class RedlockTestAccess {

    private RedlockTestAccess() {}

    public static RedlockBackend open(List<? extends LockBackend> nodes, RedlockOptions options, LockClock clock) {
        return RedlockBackend.of(nodes, options, clock);
    }

    public static QuorumRules rules(RedlockOptions options, int nodes) {
        return options.rules(nodes);
    }
}

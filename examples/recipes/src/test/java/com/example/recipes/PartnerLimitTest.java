// SPDX-License-Identifier: Apache-2.0
package com.example.recipes;

import static org.assertj.core.api.Assertions.assertThat;

import io.polylock.DistributedLock;
import io.polylock.Lease;
import io.polylock.LockManager;
import io.polylock.servers.testing.TestManagers;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Supplier;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;

/** Five calls hold the lock at the same time, and no more. */
class PartnerLimitTest {

    @AutoClose
    private final LockManager locks = TestManagers.open("memory:permits");

    private String callPartner(Supplier<String> request) throws InterruptedException {
        // snippet: permits
        DistributedLock partner = locks.lock("partner").withPermits(5);
        String answer = partner.call(Duration.ofSeconds(10), lease -> request.get());
        // end
        return answer;
    }

    @Test
    void theFifthCallTakesTheLastPermit() throws Exception {
        DistributedLock others = locks.lock("partner").withPermits(5);
        List<Lease> held = new ArrayList<>();
        while (held.size() < 4) {
            held.add(others.tryAcquire().orElseThrow());
        }

        assertThat(callPartner(() -> others.acquireAsync(Duration.ZERO)
                        .handle((sixth, failure) -> String.valueOf(failure))
                        .join()))
                .contains("LockTimeoutException");

        held.forEach(Lease::close);
    }
}

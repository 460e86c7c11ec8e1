// SPDX-License-Identifier: Apache-2.0
package com.example.recipes;

import static org.assertj.core.api.Assertions.assertThat;

import io.polylock.LockManager;
import io.polylock.integration.PolylockLockRegistry;
import io.polylock.servers.testing.Eventually;
import java.time.Duration;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.springframework.integration.leader.DefaultCandidate;
import org.springframework.integration.support.leader.LockRegistryLeaderInitiator;

/** Spring Integration elects one of two machines, and the other one after the first has lost its lock or stops. */
@Tag("gate")
class SpringLeaderTest {

    private static final Duration LIMIT = Duration.ofSeconds(30);

    private final LockManager firstManager = LockManager.open("memory:spring-leader");
    private final LockManager secondManager = LockManager.open("memory:spring-leader");
    private final LockRegistryLeaderInitiator first = initiator(firstManager, "first");
    private final LockRegistryLeaderInitiator second = initiator(secondManager, "second");

    static LockRegistryLeaderInitiator initiator(LockManager locks, String machine) {
        var registry = new PolylockLockRegistry(locks, lock -> lock.withTtl(Duration.ofSeconds(6)));
        return new LockRegistryLeaderInitiator(registry, new DefaultCandidate(machine, "leaders/reports"));
    }

    @AfterEach
    void close() {
        first.destroy();
        second.destroy();
        firstManager.close();
        secondManager.close();
    }

    @Test
    void theOtherMachineLeadsAfterAnOperatorHasRevokedTheLock() {
        startBothAndLetTheFirstLead();

        assertThat(firstManager.revoke("leaders/reports")).isPresent();

        Eventually.until(LIMIT, () -> leads(second) && !leads(first));
    }

    @Test
    void theOtherMachineLeadsAfterTheFirstHasStopped() {
        startBothAndLetTheFirstLead();

        first.stop();

        Eventually.until(LIMIT, () -> leads(second) && !leads(first));
    }

    private void startBothAndLetTheFirstLead() {
        first.start();
        Eventually.until(LIMIT, () -> leads(first));
        second.start();
        assertThat(leads(second)).isFalse();
    }

    private static boolean leads(LockRegistryLeaderInitiator initiator) {
        return initiator.getContext().isLeader();
    }
}

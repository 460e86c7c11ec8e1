// SPDX-License-Identifier: Apache-2.0
package io.polylock.redlock;

import static org.assertj.core.api.Assertions.assertThat;

import io.polylock.LockBackendException;
import io.polylock.LockBackendException.Outcome;
import io.polylock.memory.MemoryLockBackend;
import io.polylock.memory.MemoryStore;
import io.polylock.memory.VirtualClock;
import io.polylock.spi.Acquisition;
import io.polylock.spi.LockBackend;
import io.polylock.spi.LockName;
import io.polylock.spi.LockRequest;
import io.polylock.spi.OwnerToken;
import io.polylock.spi.QuorumMember;
import io.polylock.spi.Vote;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

/** An attempt that counts its votes again, because a node has failed to confirm the token. */
class SecondConfirmationTest {

    private static final Duration BOUND = Duration.ofSeconds(30);
    private static final LockName NAME = new LockName("orders");

    private final VirtualClock clock = new VirtualClock();

    /** The first plan leaves out the last node, which is down, and the second node stores its token. */
    @Test
    void aFreeLockIsGrantedIfTheNodeWithTheLargestTokenFails() {
        MemoryStore ahead = MemoryStore.on(clock);
        MemoryStore late = MemoryStore.on(clock);
        List<LockBackend> nodes = List.of(
                InterceptedBackend.withAsyncRequests(ahead, (operation, bound) -> {
                    if (operation.equals("confirm")) {
                        throw new LockBackendException(Outcome.UNKNOWN, "the connection was lost");
                    }
                }),
                MemoryLockBackend.of(MemoryStore.on(clock)),
                MemoryLockBackend.of(late));
        try (RedlockBackend backend = RedlockBackend.of(nodes, RedlockOptions.DEFAULTS, clock)) {
            backend.initialise(BOUND);
            late.setNetwork(MemoryStore.Network.REFUSES);
            backend.release(request());
            late.setNetwork(MemoryStore.Network.UP);
            long largest = raiseToken(ahead);

            Acquisition answer = backend.tryAcquire(request());

            assertThat(answer)
                    .isInstanceOfSatisfying(
                            Acquisition.Granted.class,
                            granted -> assertThat(granted.fencingToken().orElseThrow())
                                    .isGreaterThan(largest));
        }
    }

    private static long raiseToken(MemoryStore store) {
        try (LockBackend node = MemoryLockBackend.of(store)) {
            QuorumMember member = node.feature(QuorumMember.class).orElseThrow();
            LockRequest request = request();
            Vote.Joined joined = (Vote.Joined) member.join(request, Optional.empty());
            long token = joined.token() + 1_000;
            assertThat(member.confirm(request, joined.incarnation(), token, BOUND))
                    .isEqualTo(new Vote.Confirmed());
            node.release(request);
            return token;
        }
    }

    private static LockRequest request() {
        return new LockRequest(NAME, OwnerToken.random(), "", BOUND, BOUND);
    }
}

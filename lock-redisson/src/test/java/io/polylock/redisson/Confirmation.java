// SPDX-License-Identifier: Apache-2.0
package io.polylock.redisson;

import static io.polylock.servers.testing.TestRequests.answered;
import static io.polylock.servers.testing.TestRequests.failure;
import static io.polylock.servers.testing.TestRequests.fresh;
import static io.polylock.servers.testing.TestRequests.granted;
import static org.assertj.core.api.Assertions.assertThat;

import io.polylock.LockBackendException;
import io.polylock.LockBackendException.Outcome;
import io.polylock.spi.LockBackend;
import io.polylock.spi.LockRequest;
import org.redisson.api.RedissonClient;

/**
 * Prepares and checks requests to a master that may have been replaced. A backend that holds a lease also asks the master in the
 * background, and may be the first to doubt it. So the backend of such a test uses the leases of another.
 */
final class Confirmation {

    private Confirmation() {}

    /** Takes leases through a backend that is closed afterwards. */
    static void grantElsewhere(RedissonClient client, LockRequest... leases) {
        try (LockBackend another = RedissonLockBackend.of(client)) {
            for (LockRequest lease : leases) {
                granted(another, lease);
            }
        }
    }

    /** Lets a backend learn the master of a lock and its replicas, and leaves it without a lease. */
    static void introduce(LockBackend backend, String freeLock) {
        LockRequest lease = fresh(freeLock);
        granted(backend, lease);
        var _ = answered(() -> backend.release(lease));
    }

    static void assertUnconfirmed(Outcome outcome, Runnable request) {
        assertUnconfirmed(outcome, failure(request));
    }

    static void assertUnconfirmed(Outcome outcome, LockBackendException failure) {
        assertThat(failure).hasMessageContaining("may have been replaced");
        assertThat(failure.outcome()).isEqualTo(outcome);
    }
}

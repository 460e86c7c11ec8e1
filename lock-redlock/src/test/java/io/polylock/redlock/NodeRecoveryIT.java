// SPDX-License-Identifier: Apache-2.0
package io.polylock.redlock;

import static io.polylock.servers.testing.Eventually.until;
import static io.polylock.servers.testing.HastyRequests.fresh;
import static io.polylock.servers.testing.HastyRequests.watch;
import static io.polylock.servers.testing.TestRequests.token;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import io.polylock.LockBackendException;
import io.polylock.redis.RedisLockBackendFactory;
import io.polylock.servers.RedisQuorum;
import io.polylock.servers.ServerProxy;
import io.polylock.servers.testing.RecordingSignalListener;
import io.polylock.spi.BackendUrl;
import io.polylock.spi.LockBackend;
import io.polylock.spi.LockRequest;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** A quorum behind a firewall that drops the connections to all nodes. */
@Tag("gate")
class NodeRecoveryIT {

    @Test
    void requestsAndSignalsRecoverFromSilentlyDroppedConnections() {
        try (RedisQuorum servers = RedisQuorum.start(3);
                ServerProxy first = ServerProxy.to(servers.servers().get(0));
                ServerProxy second = ServerProxy.to(servers.servers().get(1));
                ServerProxy third = ServerProxy.to(servers.servers().get(2));
                RedlockBackend backend = RedlockBackend.of(List.of(node(first), node(second), node(third)))) {
            backend.initialise(Duration.ofSeconds(20));
            LockRequest held = fresh("job");
            token(backend.tryAcquire(held));
            RecordingSignalListener listener = new RecordingSignalListener();
            watch(backend, "job", listener);

            // While the background check of a node uses its only connection, the renewal opens a new one, which works.
            until(Duration.ofSeconds(10), () -> {
                listener.forgetGaps();
                List.of(first, second, third).forEach(ServerProxy::dropSilently);
                return catchThrowableOfType(LockBackendException.class, () -> backend.renew(held)) != null;
            });

            assertThat(listener.awaitGap()).as("subscribed again").isTrue();
            backend.release(held);
            assertThat(listener.awaitRelease()).isTrue();
        }
    }

    private static LockBackend node(ServerProxy proxy) {
        return new RedisLockBackendFactory().open(BackendUrl.parse(proxy.url()));
    }
}

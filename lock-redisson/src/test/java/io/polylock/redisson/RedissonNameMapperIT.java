// SPDX-License-Identifier: Apache-2.0
package io.polylock.redisson;

import static io.polylock.servers.testing.TestRequests.contended;
import static io.polylock.servers.testing.TestRequests.fresh;
import static io.polylock.servers.testing.TestRequests.token;
import static org.assertj.core.api.Assertions.assertThat;

import io.polylock.redisson.internal.client.RedissonInternals;
import io.polylock.servers.RedisServer;
import io.polylock.servers.testing.RecordingSignalListener;
import io.polylock.spi.BatchRenewal;
import io.polylock.spi.LockRequest;
import io.polylock.spi.Ownership;
import io.polylock.spi.ReleaseSignals;
import io.polylock.spi.RenewResult;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.redisson.Redisson;
import org.redisson.api.RLock;
import org.redisson.api.RedissonClient;
import org.redisson.config.Config;
import org.redisson.config.NameMapper;

/** A client whose name mapper adds a prefix to all names. */
@Timeout(60)
class RedissonNameMapperIT {

    @Test
    void theNameMapperAppliesToLocksAndTheirChannels() throws Exception {
        try (RedisServer server = RedisServer.start()) {
            Config config = RedissonFixture.config(server.url());
            config.setNameMapper(new Prefix());
            RedissonClient client = Redisson.create(config);
            try (RedissonLockBackend backend = RedissonLockBackend.of(client)) {
                LockRequest held = fresh("mapped");
                token(backend.tryAcquire(held));
                RLock plain = client.getLock("mapped");
                assertThat(RedissonInternals.of(client).key(held.name())).isEqualTo("app:mapped");
                assertThat(plain.tryLock()).isFalse();

                BatchRenewal batches = backend.feature(BatchRenewal.class).orElseThrow();
                for (int i = 0; i < 2; i++) { // first as text, then as digest
                    assertThat(batches.renewAll(List.of(held, held)))
                            .containsOnly(new RenewResult.Answered(Ownership.HELD));
                }
                assertThat(client.getKeys().count()).isEqualTo(2);

                backend.release(held);
                plain.lock();
                RecordingSignalListener listener = new RecordingSignalListener();
                try (ReleaseSignals.Subscription listening =
                        RecordingSignalListener.watch(backend, "mapped", listener)) {
                    assertThat(listening).isNotNull();
                    contended(backend.tryAcquire(fresh("mapped")));
                    plain.unlock();
                    assertThat(listener.awaitRelease()).isTrue();
                }
            } finally {
                client.shutdown();
            }
        }
    }

    private static final class Prefix implements NameMapper {

        @Override
        public String map(String name) {
            return "app:" + name;
        }

        @Override
        public String unmap(String name) {
            return name.substring("app:".length());
        }
    }
}

// SPDX-License-Identifier: Apache-2.0
package io.polylock.redis;

import static org.assertj.core.api.Assertions.assertThat;

import io.polylock.servers.RedisServer;
import io.polylock.servers.testing.JedisClients;
import io.polylock.spi.Acquisition;
import io.polylock.spi.AsyncQuorumMember;
import io.polylock.spi.AsyncRequests;
import io.polylock.spi.BackendFeature;
import io.polylock.spi.BackendUrl;
import io.polylock.spi.LockBackend;
import io.polylock.spi.LockName;
import io.polylock.spi.LockRequest;
import io.polylock.spi.OwnerToken;
import io.polylock.spi.Ownership;
import io.polylock.tck.LockBackendTck;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import redis.clients.jedis.Jedis;

/** Runs the conformance tests while each request travels among others, so that shared scripts answer them. */
@Tag("failover")
class FullBatchesTckIT extends LockBackendTck {

    private static RedisServer server;

    @BeforeAll
    static void startRedis() {
        server = RedisServer.start();
    }

    @AfterAll
    static void stopRedis() {
        try (Jedis redis = JedisClients.single(server)) {
            assertThat(redis.info("commandstats")).containsPattern("cmdstat_mget:calls=[0-9]{3}");
        } finally {
            server.close();
        }
    }

    @Override
    protected LockBackend createBackend() {
        return new AmongOthers(new RedisLockBackendFactory().open(BackendUrl.parse(url().orElseThrow())));
    }

    @Override
    protected Optional<String> url() {
        return Optional.of(server.url() + "?pool=2&prefix=busy:");
    }

    private record AmongOthers(LockBackend backend) implements LockBackend {

        @Override
        public Acquisition tryAcquire(LockRequest request) {
            return send(request, Stages.of(backend)::tryAcquire);
        }

        @Override
        public Ownership release(LockRequest request) {
            return send(request, Stages.of(backend)::release);
        }

        /** The other requests have the same TTL and label. Their locks are released behind them. */
        private <T> T send(LockRequest request, Function<LockRequest, CompletionStage<T>> operation) {
            AsyncRequests requests = Stages.of(backend);
            for (int i = 0; i < 4; i++) {
                OwnerToken owner = OwnerToken.random();
                LockRequest other = new LockRequest(
                        new LockName("other/" + owner), owner, request.label(), request.ttl(), Duration.ofSeconds(10));
                var _ = operation.apply(other).thenRun(() -> {
                    var _ = requests.release(other);
                });
            }
            return Stages.answer(operation.apply(request));
        }

        @Override
        public Ownership renew(LockRequest request) {
            return backend.renew(request);
        }

        @Override
        public <F extends BackendFeature> Optional<F> feature(Class<F> type) {
            return type == AsyncRequests.class || type == AsyncQuorumMember.class
                    ? Optional.empty()
                    : backend.feature(type);
        }

        @Override
        public void close() {
            backend.close();
        }
    }
}

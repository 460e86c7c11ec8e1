// SPDX-License-Identifier: Apache-2.0
package io.polylock.cli;

import io.polylock.spi.Acquisition;
import io.polylock.spi.BackendUrl;
import io.polylock.spi.LockBackend;
import io.polylock.spi.LockBackendFactory;
import io.polylock.spi.LockRequest;
import io.polylock.spi.Ownership;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import redis.clients.jedis.RedisClient;

/** A backend on Redis with one defect: it calculates and compares the expiry with the wall clock of the client. */
record ClientClockBackend(RedisClient redis) implements LockBackend {

    private static final String SCRIPT = """
            local operation, owner, now, ttl = ARGV[1], ARGV[2], tonumber(ARGV[3]), tonumber(ARGV[4])
            local stored = redis.call('HMGET', KEYS[1], 'owner', 'expiry')
            local expiry = tonumber(stored[2]) or 0
            local found = expiry < now and 'ABSENT' or stored[1] == owner and 'HELD' or 'OTHER_OWNER'
            if found == 'HELD' and operation == 'release' then
              redis.call('DEL', KEYS[1])
            elseif found == 'HELD' or found == 'ABSENT' and operation == 'acquire' then
              redis.call('HSET', KEYS[1], 'owner', owner, 'expiry', math.max(expiry, now + ttl))
            end
            return found
            """;

    /** Opens {@code client-clock://host:port}. Public for the service loader. */
    public static final class Factory implements LockBackendFactory {

        @Override
        public Set<String> schemes() {
            return Set.of("client-clock");
        }

        @Override
        public LockBackend open(BackendUrl url) {
            BackendUrl.Host host = url.hosts().get(0);
            return new ClientClockBackend(
                    RedisClient.create(host.name(), host.port().orElseThrow()));
        }
    }

    @Override
    public Acquisition tryAcquire(LockRequest request) {
        return send("acquire", request) == Ownership.OTHER_OWNER
                ? new Acquisition.Contended(Optional.empty())
                : new Acquisition.Granted(OptionalLong.empty());
    }

    @Override
    public Ownership renew(LockRequest request) {
        return send("renew", request);
    }

    @Override
    public Ownership release(LockRequest request) {
        return send("release", request);
    }

    private Ownership send(String operation, LockRequest request) {
        List<String> arguments = List.of(
                operation,
                request.owner().value(),
                Long.toString(System.currentTimeMillis()),
                Long.toString(request.ttl().toMillis() + 1));
        return Ownership.valueOf(
                (String) redis.eval(SCRIPT, List.of(request.name().value()), arguments));
    }

    @Override
    public void close() {
        redis.close();
    }
}

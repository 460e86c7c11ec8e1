// SPDX-License-Identifier: Apache-2.0
package io.polylock.redisbackends;

import static io.polylock.servers.testing.TestRequests.fresh;
import static io.polylock.servers.testing.TestRequests.token;
import static org.assertj.core.api.Assertions.assertThat;

import io.polylock.servers.RedisServer;
import io.polylock.servers.testing.TestRequests;
import io.polylock.spi.BatchRenewal;
import io.polylock.spi.LockBackend;
import io.polylock.spi.LockRequest;
import io.polylock.spi.OwnerToken;
import io.polylock.spi.Ownership;
import io.polylock.spi.RenewResult;
import java.time.Duration;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.provider.EnumSource;

/** The renewals of a batch share scripts. */
@ParameterizedClass
@EnumSource(RedisBackend.class)
class SharedRenewalsIT {

    private static final RenewResult HELD = new RenewResult.Answered(Ownership.HELD);

    private final RedisServer server = RedisServer.start();
    private final RedisBackend kind;
    private final LockBackend backend;

    SharedRenewalsIT(RedisBackend kind) {
        this.kind = kind;
        this.backend = kind.open(server.url() + "?retention=3600000");
    }

    @AfterEach
    void stop() {
        backend.close();
        server.close();
    }

    @Test
    void oneScriptExtendsTheLocksAndCompanionsOf64LeasesAndShortensNone() {
        List<LockRequest> leases = IntStream.range(0, 128)
                .mapToObj(i -> hold("n" + i, Duration.ofHours(i == 70 ? 5 : 1)).withTtl(Duration.ofHours(3)))
                .toList();
        backend.renew(leases.get(0));
        server.ask("CONFIG", "RESETSTAT");

        assertThat(renewAll(leases)).hasSize(128).containsOnly(HELD);

        assertThat(scripts()).isEqualTo(2);
        for (int i = 0; i < leases.size(); i++) {
            assertThat(hoursLeft(kind.key("n" + i))).isEqualTo(i == 70 ? 5 : 3);
            assertThat(hoursLeft(kind.companion("n" + i))).isEqualTo(i == 70 ? 6 : 4);
        }
    }

    @Test
    void aProbeIsOneScript() {
        List<LockRequest> locks = List.of(stranger(hold("taken")), stranger(hold("released")));
        server.ask("DEL", kind.key("released"));
        BatchRenewal batches = backend.feature(BatchRenewal.class).orElseThrow();
        batches.probeAll(locks);
        server.ask("CONFIG", "RESETSTAT");

        assertThat(batches.probeAll(locks))
                .containsExactly(
                        new RenewResult.Answered(Ownership.OTHER_OWNER), new RenewResult.Answered(Ownership.ABSENT));
        assertThat(scripts()).isOne();
    }

    private static LockRequest stranger(LockRequest lease) {
        return new LockRequest(lease.name(), OwnerToken.random(), "", lease.ttl(), lease.answerWithin());
    }

    @Test
    void aLostLeaseFailsNoOther() {
        List<LockRequest> leases = List.of(hold("a"), hold("list"), hold("absent"), fresh("a"), hold("b"));
        server.ask("DEL", kind.key("list"), kind.key("absent"));
        server.ask("RPUSH", kind.key("list"), "x");

        assertThat(renewAll(leases))
                .containsExactly(
                        HELD,
                        new RenewResult.Answered(Ownership.OTHER_OWNER),
                        new RenewResult.Answered(Ownership.ABSENT),
                        new RenewResult.Answered(Ownership.OTHER_OWNER),
                        HELD);
    }

    @Test
    void aForbiddenKeyFailsNoOtherLease() {
        List<LockRequest> leases = List.of(hold("a1"), hold("forbidden"), hold("a2"));
        server.ask("ACL", "SETUSER", "default", "resetkeys", "~" + kind.key("a*"), "~polylock*");

        List<RenewResult> results = renewAll(leases);

        assertThat(List.of(results.get(0), results.get(2))).containsOnly(HELD);
        assertThat(results.get(1)).isInstanceOf(RenewResult.Failed.class);
        assertThat(backend.feature(BatchRenewal.class).orElseThrow().probeAll(List.of(fresh("a1"), fresh("forbidden"))))
                .as("the results of a probe")
                .startsWith(new RenewResult.Answered(Ownership.OTHER_OWNER));
    }

    private LockRequest hold(String name) {
        return hold(name, TestRequests.TTL);
    }

    private LockRequest hold(String name, Duration ttl) {
        LockRequest request = fresh(name, ttl);
        token(backend.tryAcquire(request));
        return request;
    }

    private List<RenewResult> renewAll(List<LockRequest> leases) {
        return backend.feature(BatchRenewal.class).orElseThrow().renewAll(leases);
    }

    private long hoursLeft(String key) {
        return Math.round(Long.parseLong(server.ask("TTL", key).get(0)) / 3600.0);
    }

    private int scripts() {
        return Pattern.compile("cmdstat_eval\\w*:calls=(\\d+)")
                .matcher(server.ask("INFO", "commandstats").get(0))
                .results()
                .mapToInt(calls -> Integer.parseInt(calls.group(1)))
                .sum();
    }
}

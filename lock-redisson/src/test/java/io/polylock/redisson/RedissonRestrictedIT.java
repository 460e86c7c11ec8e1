// SPDX-License-Identifier: Apache-2.0
package io.polylock.redisson;

import static io.polylock.servers.testing.Eventually.until;
import static io.polylock.servers.testing.HastyRequests.fresh;
import static io.polylock.servers.testing.TestRequests.granted;
import static io.polylock.servers.testing.TestRequests.token;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

import io.polylock.LockBackendException;
import io.polylock.LockBackendException.Outcome;
import io.polylock.servers.LogCapture;
import io.polylock.servers.RedisServer;
import io.polylock.servers.RedisServerOptions;
import io.polylock.servers.RedisUser;
import io.polylock.spi.LockRequest;
import io.polylock.spi.Ownership;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.logging.Level;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.redisson.Redisson;
import org.redisson.api.NodeType;
import org.redisson.api.RedissonClient;
import org.redisson.config.Config;
import org.redisson.connection.ClientConnectionsEntry;
import org.redisson.connection.MasterSlaveEntry;

/** The check {@code checkLockSyncedSlaves} on managed services that do not permit all commands. */
@Timeout(120)
@Tag("gate")
class RedissonRestrictedIT {

    /** The timeout for steps that must succeed. It is long, because the tests run on busy machines. */
    private static final Duration LIMIT = Duration.ofSeconds(30);

    /** A master with a replica, and a client whose user lacks some permissions. */
    private record Service(RedisServer master, RedisServer replica, RedissonClient client) implements AutoCloseable {

        static Service without(String... forbidden) {
            RedisUser user = new RedisUser("locks", Optional.of("pw"), rules(forbidden));
            RedisServerOptions options = RedisServerOptions.DEFAULTS.withUser(user);
            RedisServer master = RedisServer.start(options);
            RedisServer replica =
                    RedisServer.start(options.withConfigLine("replicaof " + master.host() + " " + master.port()));
            master.awaitAcknowledgingReplicas();
            return new Service(master, replica, Redisson.create(Config.fromYAML("""
                            slavesSyncTimeout: 1500
                            masterSlaveServersConfig:
                              username: locks
                              password: pw
                              masterAddress: "MASTER"
                              slaveAddresses: ["REPLICA"]
                              masterConnectionMinimumIdleSize: 1
                              slaveConnectionMinimumIdleSize: 1
                            """.replace("MASTER", address(master))
                    .replace("REPLICA", address(replica)))));
        }

        @Override
        public void close() {
            client.shutdown();
            replica.resume();
            replica.close();
            master.close();
        }
    }

    private static List<String> rules(String... forbidden) {
        return Stream.concat(Stream.of("~*", "&*", "+@all"), Stream.of(forbidden))
                .toList();
    }

    private static String address(RedisServer server) {
        return "redis://" + server.host() + ":" + server.port();
    }

    @Test
    void withoutInfoTheReplicasAreCountedByTheTopology() {
        try (Service service = Service.without("-info");
                RedissonLockBackend backend = RedissonLockBackend.of(service.client)) {
            LockRequest held = fresh("held");
            token(backend.tryAcquire(held));
            assertThat(backend.renew(held)).isEqualTo(Ownership.HELD);

            service.replica.pause();

            assertUnacknowledged(backend);

            service.replica.resume();
            granted(backend, fresh("later").withAnswerWithin(Duration.ofSeconds(5)));
        }
    }

    @Test
    void withoutInfoAReplicaCountsOnlyWhileTheClientIsConnectedToIt() {
        try (Service service = Service.without("-info");
                RedissonLockBackend backend = RedissonLockBackend.of(service.client)) {
            MasterSlaveEntry master = ((Redisson) service.client)
                    .getCommandExecutor()
                    .getConnectionManager()
                    .getEntry("alone");
            ClientConnectionsEntry replica = master.getAllEntries().stream()
                    .filter(node -> node.getNodeType() == NodeType.SLAVE)
                    .findFirst()
                    .orElseThrow();
            service.replica.pause();
            master.shutdownAndReconnectAsync(replica.getClient(), new IOException("paused"));

            token(backend.tryAcquire(fresh("alone")));

            service.replica.resume();
            until(LIMIT, () -> !replica.isFreezed());
            service.replica.pause();
            assertUnacknowledged(backend);
        }
    }

    private static void assertUnacknowledged(RedissonLockBackend backend) {
        assertThatExceptionOfType(LockBackendException.class)
                .isThrownBy(() -> backend.tryAcquire(fresh("unacknowledged")))
                .withMessageContaining("may have been replaced")
                .satisfies(failure -> assertThat(failure.outcome()).isEqualTo(Outcome.UNKNOWN));
    }

    /** Only the second run of the script finds a lease, and reads its TTL, which is not permitted. */
    @Test
    void aRefusedAcknowledgementAfterAGrantIsAnUnknownOutcome() {
        try (Service service = Service.without("-pttl");
                RedissonLockBackend backend = RedissonLockBackend.of(service.client)) {
            assertThatExceptionOfType(LockBackendException.class)
                    .isThrownBy(() -> backend.tryAcquire(fresh("granted")))
                    .withMessageContaining("(NOPERM)")
                    .satisfies(failure -> assertThat(failure.outcome()).isEqualTo(Outcome.UNKNOWN));
        }
    }

    @Test
    void withoutWaitLeasesCountWithoutAcknowledgementAndTheLogWarnsOnceOfEachCommand() {
        try (LogCapture warnings = LogCapture.of(Level.WARNING);
                Service service = Service.without("-wait", "-info");
                RedissonLockBackend backend = RedissonLockBackend.of(service.client)) {
            service.replica.pause();
            for (int i = 0; i < 3; i++) {
                LockRequest held = fresh("held " + i);
                token(backend.tryAcquire(held));
                assertThat(backend.renew(held)).isEqualTo(Ownership.HELD);
                assertThat(backend.release(held)).isEqualTo(Ownership.HELD);
            }
            assertThat(warnings.messages())
                    .satisfiesExactly(
                            info -> assertThat(info).contains("may lose locks", "permit INFO"),
                            wait -> assertThat(wait).contains("a failover may lose", "+wait"));
        }
    }
}

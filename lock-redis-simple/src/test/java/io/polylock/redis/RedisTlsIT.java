// SPDX-License-Identifier: Apache-2.0
package io.polylock.redis;

import static io.polylock.servers.testing.Eventually.until;
import static io.polylock.servers.testing.HastyRequests.fresh;
import static io.polylock.servers.testing.HastyRequests.watch;
import static io.polylock.servers.testing.TestRequests.answered;
import static io.polylock.servers.testing.TestRequests.contended;
import static io.polylock.servers.testing.TestRequests.token;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import io.polylock.LockBackendException;
import io.polylock.LockBackendException.Outcome;
import io.polylock.servers.RedisServer;
import io.polylock.servers.RedisServerOptions;
import io.polylock.servers.TestCertificates;
import io.polylock.servers.testing.HastyRequests;
import io.polylock.servers.testing.RecordingSignalListener;
import io.polylock.servers.testing.TestRequests;
import io.polylock.spi.BackendUrl;
import io.polylock.spi.LockBackend;
import io.polylock.spi.LockRequest;
import io.polylock.spi.Ownership;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.URLEncoder;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicInteger;
import org.apache.commons.pool2.PooledObject;
import org.apache.commons.pool2.impl.DefaultPooledObject;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import redis.clients.jedis.CommandArguments;
import redis.clients.jedis.Connection;
import redis.clients.jedis.ConnectionFactory;
import redis.clients.jedis.DefaultJedisClientConfig;
import redis.clients.jedis.HostAndPort;
import redis.clients.jedis.JedisClientConfig;
import redis.clients.jedis.Protocol.Command;
import redis.clients.jedis.RedisClient;
import redis.clients.jedis.SslOptions;
import redis.clients.jedis.providers.PooledConnectionProvider;

/** Locks on a real server with TLS, and the messages after failed handshakes. */
@Tag("gate")
class RedisTlsIT {

    private static final String NAME = "orders/42";
    private static final String PASSWORD = encoded(TestCertificates.PASSWORD);

    private static TestCertificates certificates;
    private static RedisServer server;

    @BeforeAll
    static void start() {
        certificates = TestCertificates.create();
        server = RedisServer.start(RedisServerOptions.DEFAULTS.withTls(certificates));
    }

    @AfterAll
    static void stop() {
        server.close();
    }

    @Test
    void acquiresLocksAndReceivesSignals() {
        RecordingSignalListener listener = new RecordingSignalListener();
        try (LockBackend backend = open(server.url())) {
            assertThat(backend).hasToString("rediss://" + place(server) + "/0");
            LockRequest held = fresh(NAME);
            // the first handshake of a JVM takes long on a busy machine
            token(answered(() -> backend.tryAcquire(held)));
            watch(backend, NAME, listener);
            contended(backend.tryAcquire(fresh(NAME)));

            backend.release(held);

            assertThat(listener.awaitRelease()).isTrue();
        }
    }

    /** Java waits for the server when it closes a socket with TLS, for as long as the timeout of the socket. */
    @Test
    void aRequestDoesNotWaitUntilAClientHasClosedItsConnection() {
        JedisClientConfig config = DefaultJedisClientConfig.builder()
                .sslOptions(SslOptions.builder()
                        .truststore(certificates.trustStore().toFile(), TestCertificates.PASSWORD.toCharArray())
                        .build())
                .build();
        try (RedisServer silent = RedisServer.start(RedisServerOptions.DEFAULTS.withTls(certificates))) {
            HostAndPort address = HostAndPort.from(place(silent));
            AtomicInteger timeoutAtClose = new AtomicInteger();
            ConnectionFactory connections = new ConnectionFactory(address, config) {
                @Override
                public PooledObject<Connection> makeObject() {
                    return new DefaultPooledObject<>(new Connection(address, config) {
                        @Override
                        public void forceDisconnect() throws IOException {
                            timeoutAtClose.set(getSoTimeout());
                            super.forceDisconnect();
                        }
                    });
                }
            };
            try (RedisClient client = RedisClient.builder()
                            .connectionProvider(new PooledConnectionProvider(connections))
                            .build();
                    LockBackend backend = RedisLockBackend.of(client)) {
                LockRequest held = fresh(NAME);
                token(answered(() -> backend.tryAcquire(held)));
                silent.pause();

                LockBackendException _ =
                        TestRequests.failure(() -> backend.renew(held.withAnswerWithin(Duration.ofMillis(500))));

                silent.kill();
                assertThat(timeoutAtClose).hasValue(1);
            }
        }
    }

    @ParameterizedTest
    @EnumSource(names = {"POOLED_CLIENT", "OPAQUE_CLIENT"})
    void reportsTheCertificateThatAClientRejects(ClientKind kind) {
        HostAndPort address = HostAndPort.from(place(server));
        JedisClientConfig config = DefaultJedisClientConfig.builder()
                .sslOptions(SslOptions.builder().build())
                .build();
        var builder = RedisClient.builder().hostAndPort(address).clientConfig(config);
        if (kind == ClientKind.OPAQUE_CLIENT) {
            builder = builder.connectionProvider(new ClientKind.UnpooledProvider(address, config));
        }
        try (RedisClient client = builder.build();
                LockBackend backend = RedisLockBackend.of(client)) {
            LockBackendException e = TestRequests.failure(
                    () -> backend.tryAcquire(fresh(NAME).withAnswerWithin(Duration.ofSeconds(30))));

            assertThat(e.outcome()).isEqualTo(Outcome.NOT_APPLIED);
            assertThat(e).hasMessageContaining("its certificate is not signed by a trusted authority");
        }
    }

    @Test
    void supportsTheSchemeValkeys() {
        try (LockBackend backend = open(server.url().replace("rediss://", "valkeys://"))) {
            LockRequest request = fresh("valkey");
            token(backend.tryAcquire(request));
            backend.release(request);
        }
    }

    @Test
    void refusesAnUntrustedCertificate() {
        assertThat(failure("rediss://" + place(server)))
                .hasMessage("no connection to Redis at " + place(server)
                        + ": its certificate is not signed by a trusted authority (option trustStore)");
    }

    @Test
    void refusesTheCertificateOfAnotherHost() {
        TestCertificates others = TestCertificates.createFor("dns:elsewhere.invalid");
        try (RedisServer another = RedisServer.start(RedisServerOptions.DEFAULTS.withTls(others))) {
            assertThat(failure(another.url()))
                    .hasMessageContaining("its certificate is for another host: ")
                    .hasMessageContainingAll("127.0.0.1", "verifyHost=false", "pose as this server");
            try (LockBackend backend = open(another.url() + "&verifyHost=false")) {
                token(backend.tryAcquire(fresh("unverified")));
            }
        }
    }

    @Test
    void verifiesTheAuthorityAlsoWithoutTheHost() {
        assertThat(failure("rediss://" + place(server) + "?verifyHost=false"))
                .hasMessageContaining("not signed by a trusted authority");
        assertThatIllegalArgumentException()
                .isThrownBy(() -> open(server.url() + "&verifyHost=no"))
                .withMessage("option 'verifyHost' must be true or false");
    }

    @Test
    void reportsAnInvalidStore(@TempDir Path directory) throws IOException {
        Path noStore = Files.writeString(directory.resolve("text"), "no store");

        assertThat(failure(with("trustStore", directory.resolve("none"), "x")))
                .hasMessageContaining("the trust store " + directory.resolve("none") + " does not exist");
        assertThat(failure(with("trustStore", certificates.trustStore(), "topsecret")))
                .hasMessageContaining("the trust store " + certificates.trustStore() + " cannot be read")
                .hasMessageNotContaining("topsecret");
        assertThat(failure("rediss://" + place(server) + "?trustStore=" + certificates.trustStore()))
                .hasMessageContaining("has no certificate that can be read without its password");
        assertThat(failure(with("trustStore", noStore, "topsecret"))).hasMessageContaining("cannot be read");
        assertThat(failure(with("keyStore", certificates.clientKeyStore(), "topsecret")))
                .hasMessageContaining("the key store " + certificates.clientKeyStore() + " cannot be read");
        assertThat(failure(with("keyStore", certificates.trustStore(), PASSWORD)))
                .hasMessageContaining("has no key");
    }

    @Test
    void readsAReplacedTrustStoreAgain(@TempDir Path directory) throws IOException {
        Path store = Files.copy(TestCertificates.create().trustStore(), directory.resolve("trust.p12"));
        try (LockBackend backend = open(with("trustStore", store, PASSWORD))) {
            assertThat(failure(backend)).hasMessageContaining("not signed by a trusted authority");

            Files.copy(certificates.trustStore(), store, StandardCopyOption.REPLACE_EXISTING);

            LockRequest request = fresh("renewed");
            token(backend.tryAcquire(request));
            backend.release(request);
        }
    }

    @Test
    void sendsTheClientCertificate() {
        RedisServerOptions mutual =
                RedisServerOptions.DEFAULTS.withTls(certificates).withConfigLine("tls-auth-clients yes");
        try (RedisServer asking = RedisServer.start(mutual)) {
            String keys =
                    "&keyStore=" + encoded(certificates.clientKeyStore().toString()) + "&keyStorePassword=" + PASSWORD;
            try (LockBackend backend = open(asking.url() + keys)) {
                token(backend.tryAcquire(fresh(NAME)));
            }
            assertThat(failure(asking.url()))
                    .hasMessageStartingWith("no connection to Redis at " + place(asking))
                    .hasMessageContaining("a valid client certificate (option keyStore)");
        }
    }

    @Test
    void readsTheKeyStoreAgainAfterTheServerRejectedTheCertificate(@TempDir Path directory) throws IOException {
        RedisServerOptions mutual =
                RedisServerOptions.DEFAULTS.withTls(certificates).withConfigLine("tls-auth-clients yes");
        Path store = Files.copy(TestCertificates.create().clientKeyStore(), directory.resolve("key.p12"));
        try (RedisServer asking = RedisServer.start(mutual);
                LockBackend backend = open(
                        asking.url() + "&keyStore=" + encoded(store.toString()) + "&keyStorePassword=" + PASSWORD)) {
            assertThat(failure(backend)).hasMessageContaining("a valid client certificate");

            Files.copy(certificates.clientKeyStore(), store, StandardCopyOption.REPLACE_EXISTING);

            token(backend.tryAcquire(fresh(NAME)));
        }
    }

    @Test
    void readsTheStoresAgainAfterAnyFailedHandshake(@TempDir Path directory) throws IOException {
        Path store = Files.copy(certificates.trustStore(), directory.resolve("trust.p12"));
        try (RedisServer paused = RedisServer.start(RedisServerOptions.DEFAULTS.withTls(certificates));
                RedisClient redis = RedisClient.create(paused.host(), paused.port());
                LockBackend backend = open("rediss://" + place(paused) + "?trustStore=" + encoded(store.toString())
                        + "&trustStorePassword=" + PASSWORD)) {
            token(backend.tryAcquire(fresh("before")));
            Files.copy(TestCertificates.create().trustStore(), store, StandardCopyOption.REPLACE_EXISTING);
            loseConnections(backend, redis);
            token(backend.tryAcquire(fresh("by what was read before")));
            loseConnections(backend, redis);

            paused.pause();
            assertThatThrownBy(() -> backend.tryAcquire(fresh(NAME).withAnswerWithin(Duration.ofMillis(300))))
                    .hasMessageContaining("no answer to the TLS handshake in time");
            paused.resume();

            assertThat(failure(backend)).hasMessageContaining("not signed by a trusted authority");
        }
    }

    private static void loseConnections(LockBackend backend, RedisClient redis) {
        redis.executeCommand(
                new CommandArguments(Command.CLIENT).add("KILL").add("TYPE").add("NORMAL"));
        LockBackendException _ =
                catchThrowableOfType(LockBackendException.class, () -> backend.tryAcquire(fresh("lost")));
    }

    @Test
    void usesTlsForAllNodesOfACluster() throws IOException {
        int bus;
        try (ServerSocket free = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            bus = free.getLocalPort();
        }
        RedisServerOptions node = RedisServerOptions.DEFAULTS
                .withTls(certificates)
                .withConfigLine("cluster-enabled yes")
                .withConfigLine("cluster-port " + bus)
                .withConfigLine("tls-cluster yes");
        try (RedisServer only = RedisServer.start(node);
                RedisClient redis = RedisClient.create(only.host(), only.port());
                LockBackend backend = open(only.url().replace("rediss://", "rediss+cluster://"))) {
            redis.executeCommand(new CommandArguments(Command.CLUSTER)
                    .add("ADDSLOTSRANGE")
                    .add("0")
                    .add("16383"));
            LockRequest request = fresh(NAME);
            until(HastyRequests.ANSWER_WITHIN.multipliedBy(5), () -> isThere(backend, request));

            assertThat(backend).hasToString("rediss+cluster://" + place(only));
            assertThat(backend.release(request)).isEqualTo(Ownership.HELD);
            redis.configSet("port", "0");
            token(backend.tryAcquire(fresh("without any port in the clear")));
        }
    }

    private static boolean isThere(LockBackend cluster, LockRequest request) {
        try {
            return token(cluster.tryAcquire(request)) > 0;
        } catch (LockBackendException notYet) {
            return false;
        }
    }

    @Test
    void keepsTheDeadlineIfTheHandshakeHangs() throws IOException {
        try (ServerSocket silent = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            String url = "rediss://127.0.0.1:" + silent.getLocalPort();
            assertThat(failure(url + "?connectTimeout=200"))
                    .hasMessageContaining("no answer to the TLS handshake in time");
            try (LockBackend backend = open(url)) {
                LockBackendException failure = catchThrowableOfType(
                        LockBackendException.class,
                        () -> backend.tryAcquire(fresh(NAME).withAnswerWithin(Duration.ofMillis(300))));
                assertThat(failure.outcome()).isEqualTo(Outcome.NOT_APPLIED);
            }
        }
    }

    private static LockBackendException failure(String url) {
        try (LockBackend backend = open(url)) {
            return failure(backend);
        }
    }

    private static LockBackendException failure(LockBackend backend) {
        LockBackendException failure =
                catchThrowableOfType(LockBackendException.class, () -> backend.tryAcquire(fresh(NAME)));
        assertThat(failure.outcome()).isEqualTo(Outcome.NOT_APPLIED);
        return failure;
    }

    private static String with(String store, Path file, String password) {
        return "rediss://" + place(server) + "?" + store + "=" + encoded(file.toString()) + "&" + store + "Password="
                + password;
    }

    private static String place(RedisServer at) {
        return BackendUrl.parse(at.url()).hosts().get(0).toString();
    }

    private static String encoded(String text) {
        return URLEncoder.encode(text, UTF_8).replace("+", "%20");
    }

    private static LockBackend open(String url) {
        return new RedisLockBackendFactory().open(BackendUrl.parse(url));
    }
}

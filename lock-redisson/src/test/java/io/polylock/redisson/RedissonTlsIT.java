// SPDX-License-Identifier: Apache-2.0
package io.polylock.redisson;

import static io.polylock.servers.testing.HastyRequests.fresh;
import static io.polylock.servers.testing.TestRequests.contended;
import static io.polylock.servers.testing.TestRequests.token;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import io.polylock.LockBackendException;
import io.polylock.LockBackendException.Outcome;
import io.polylock.servers.RedisServer;
import io.polylock.servers.RedisServerOptions;
import io.polylock.servers.TestCertificates;
import io.polylock.servers.testing.HastyRequests;
import io.polylock.servers.testing.RecordingSignalListener;
import io.polylock.spi.BackendUrl;
import io.polylock.spi.LockBackend;
import io.polylock.spi.LockRequest;
import io.polylock.spi.Ownership;
import java.net.URLEncoder;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A URL with TLS, and the messages if a TLS connection fails. */
@Timeout(60)
@Tag("gate")
class RedissonTlsIT {

    private static final String NAME = "orders/42";
    private static final String PASSWORD = encoded(TestCertificates.PASSWORD);

    /** The first TLS handshakes of a JVM take long on a busy machine. */
    private static final Duration LIMIT = Duration.ofSeconds(20);

    private static final String CONNECT_TIMEOUT = "connectTimeout=" + LIMIT.toMillis();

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
    void locksAndReleaseSignalsWorkWithTls() throws Exception {
        RecordingSignalListener listener = new RecordingSignalListener();
        try (LockBackend backend = new RedissonFixture().open(server.url() + "&" + CONNECT_TIMEOUT)) {
            assertThat(backend).hasToString("redissons://" + place(server) + "/0");
            LockRequest held = fresh(NAME).withAnswerWithin(LIMIT);
            token(backend.tryAcquire(held));
            try (var listening = HastyRequests.watch(backend, NAME, listener)) {
                assertThat(listening).isNotNull();
                contended(backend.tryAcquire(fresh(NAME)));

                assertThat(backend.release(held)).isEqualTo(Ownership.HELD);

                assertThat(listener.awaitRelease()).isTrue();
            }
        }
    }

    @Test
    void aServerWithAnUntrustedCertificateIsRefused() {
        assertThat(failure("rediss://" + place(server) + "?" + CONNECT_TIMEOUT))
                .hasMessage("no connection to redissons://" + place(server)
                        + "/0: its certificate is not signed by a trusted authority (option trustStore)");
    }

    @Test
    void aServerWithACertificateForAnotherHostIsRefused() {
        TestCertificates others = TestCertificates.createFor("dns:elsewhere.invalid");
        try (RedisServer another = RedisServer.start(RedisServerOptions.DEFAULTS.withTls(others))) {
            assertThat(failure(another.url() + "&" + CONNECT_TIMEOUT))
                    .hasMessageContaining(": its certificate is for another host: ")
                    .hasMessageContainingAll("127.0.0.1", "verifyHost=false");
            try (LockBackend backend =
                    new RedissonFixture().open(another.url() + "&verifyHost=false&" + CONNECT_TIMEOUT)) {
                token(backend.tryAcquire(fresh(NAME).withAnswerWithin(LIMIT)));
            }
        }
    }

    @Test
    void theAuthorityIsVerifiedAlsoWithoutTheHost() {
        assertThat(failure("rediss://" + place(server) + "?verifyHost=false&" + CONNECT_TIMEOUT))
                .hasMessageContaining("not signed by a trusted authority");
    }

    @Test
    void theClientCertificateIsSentToAServerThatRequiresOne() {
        RedisServerOptions mutual =
                RedisServerOptions.DEFAULTS.withTls(certificates).withConfigLine("tls-auth-clients yes");
        try (RedisServer asking = RedisServer.start(mutual)) {
            String keys = "&keyStore=" + encoded(certificates.clientKeyStore()) + "&keyStorePassword=" + PASSWORD;
            try (LockBackend backend = new RedissonFixture().open(asking.url() + keys + "&" + CONNECT_TIMEOUT)) {
                token(backend.tryAcquire(fresh(NAME).withAnswerWithin(LIMIT)));
            }
        }
    }

    /** With TLS 1.3 the server refuses the client only after the client has ended its handshake. */
    @ParameterizedTest
    @ValueSource(strings = {"TLSv1.2", "TLSv1.3"})
    void aMissingClientCertificateIsNamed(String protocol) {
        try (RedisServer asking = RedisServer.start(RedisServerOptions.DEFAULTS
                .withTls(certificates)
                .withConfigLine("tls-auth-clients yes")
                .withConfigLine("tls-protocols " + protocol))) {
            assertThat(failure(asking.url() + "&" + CONNECT_TIMEOUT))
                    .hasMessageStartingWith("no connection to redissons://" + place(asking))
                    .hasMessageContaining("client certificate");
        }
    }

    @Test
    void aTrustStoreWithAWrongPasswordIsRefused() {
        String store = "rediss://" + place(server) + "?trustStore=" + encoded(certificates.trustStore());
        for (String url : List.of(store, store + "&trustStorePassword=topsecret")) {
            assertThatIllegalArgumentException()
                    .isThrownBy(() -> new RedissonFixture().open(url))
                    .withMessage("option 'trustStore' must name a file of PKCS12 or JKS that its password opens, and "
                            + certificates.trustStore() + " is none");
        }
    }

    private static LockBackendException failure(String url) {
        try (LockBackend backend = new RedissonFixture().open(url)) {
            LockBackendException failure = catchThrowableOfType(
                    LockBackendException.class,
                    () -> backend.tryAcquire(fresh(NAME).withAnswerWithin(LIMIT)));
            assertThat(failure.outcome()).isEqualTo(Outcome.NOT_APPLIED);
            return failure;
        }
    }

    private static String place(RedisServer at) {
        return BackendUrl.parse(at.url()).hosts().get(0).toString();
    }

    private static String encoded(Path file) {
        return encoded(file.toString());
    }

    private static String encoded(String text) {
        return URLEncoder.encode(text, UTF_8).replace("+", "%20");
    }
}

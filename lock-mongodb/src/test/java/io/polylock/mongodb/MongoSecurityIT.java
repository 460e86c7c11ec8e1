// SPDX-License-Identifier: Apache-2.0
package io.polylock.mongodb;

import static org.assertj.core.api.Assertions.assertThat;

import com.mongodb.ConnectionString;
import com.mongodb.MongoClientSettings;
import com.mongodb.client.MongoClient;
import com.mongodb.client.MongoClients;
import com.mongodb.spi.dns.DnsClientProvider;
import com.mongodb.spi.dns.InetAddressResolverProvider;
import io.polylock.Lease;
import io.polylock.LockBackendException;
import io.polylock.LockBackendException.Outcome;
import io.polylock.LockManager;
import io.polylock.ManagerOptions;
import io.polylock.ReleaseOutcome;
import io.polylock.servers.LogCapture;
import io.polylock.servers.MongoServer;
import io.polylock.servers.TestCertificates;
import io.polylock.servers.testing.Eventually;
import io.polylock.servers.testing.RecordingSignalListener;
import io.polylock.servers.testing.TestRequests;
import io.polylock.spi.Acquisition;
import io.polylock.spi.BackendUrl;
import io.polylock.spi.LockBackend;
import io.polylock.spi.LockRequest;
import io.polylock.spi.Ownership;
import io.polylock.spi.ReleaseSignals;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.time.Duration;
import java.util.List;
import java.util.ServiceLoader;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.logging.Level;
import java.util.stream.Stream;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManagerFactory;
import org.bson.Document;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Isolated;

/** A server that demands a login, and clients that use TLS. */
@Tag("mongodb")
@Isolated("replaces the default SSLContext, which is the only one that a URL can use")
class MongoSecurityIT {

    private static final String PASSWORD = "open-sesame";
    private static final String HOST = "db.polylock.test";

    /** The first request of a client includes its login, which takes long on a busy machine. */
    private static final Duration LIMIT = Duration.ofSeconds(20);

    /** For requests that use up their timeout. */
    private static final Duration SHORT_LIMIT = Duration.ofMillis(100);

    private static SSLContext original;
    private static MongoServer server;

    @BeforeAll
    static void startServer(@TempDir Path directory) throws IOException, GeneralSecurityException {
        assertThat(ServiceLoader.load(DnsClientProvider.class)).singleElement().isInstanceOf(TestDns.Records.class);
        assertThat(ServiceLoader.load(InetAddressResolverProvider.class))
                .singleElement()
                .isInstanceOf(TestDns.Addresses.class);
        TestCertificates certificates = TestCertificates.createFor("ip:127.0.0.1,dns:" + HOST);
        original = SSLContext.getDefault();
        SSLContext.setDefault(trusting(certificates));

        // the key file of a replica set also turns on the login
        Path key = Files.writeString(directory.resolve("key"), "forTestsOnly");
        Files.setPosixFilePermissions(key, PosixFilePermissions.fromString("r--------"));
        server = MongoServer.startWithTls(
                certificates, "--keyFile=" + key, "--setParameter=scramSHA256IterationCount=5000");
        server.admin(user("root", "'root'"));
        try (MongoClient root = MongoClients.create(url("root"))) {
            Stream.of(
                            """
                            {createRole: 'noStreams', roles: [], privileges: [{resource: {db: 'polylock', collection: ''},
                             actions: ['find', 'insert', 'update', 'listIndexes', 'createIndex']}]}""",
                            user("writer", "{role: 'readWrite', db: 'polylock'}"),
                            user("reader", "{role: 'read', db: 'polylock'}"),
                            user("poller", "'noStreams'"))
                    .forEach(command -> root.getDatabase("admin").runCommand(Document.parse(command)));
        }
    }

    @AfterAll
    static void stopServer() {
        SSLContext.setDefault(original);
        server.close();
    }

    @Test
    void theRoleReadWriteSufficesForANewCollectionAndAllFeatures() {
        String url = url("writer") + "&collection=created";
        try (LockBackend holder = open(url);
                LockBackend waiter = open(url)) {
            LockRequest held = request("signalled");
            long token = TestRequests.token(holder.tryAcquire(held));
            TestRequests.contended(waiter.tryAcquire(request("signalled"))); // a manager also asks before it subscribes
            RecordingSignalListener signals = new RecordingSignalListener();
            ReleaseSignals.Subscription subscription =
                    waiter.feature(ReleaseSignals.class).orElseThrow().watch(held.name(), signals, LIMIT);
            assertThat(waiter.tryAcquire(request("signalled"))).isInstanceOf(Acquisition.Contended.class);
            assertThat(holder.renew(held)).isEqualTo(Ownership.HELD);
            assertThat(holder.release(held)).isEqualTo(Ownership.HELD);

            assertThat(signals.awaitRelease()).as("a release signal").isTrue();
            subscription.close();
            assertThat(TestRequests.token(waiter.tryAcquire(request("signalled"))))
                    .isGreaterThan(token);
        }
        try (LockManager operator = manager(url)) {
            assertThat(operator.holder("signalled")).isPresent();
            assertThat(operator.revoke("signalled")).isPresent();
            assertThat(operator.holder("signalled")).isEmpty();
        }
    }

    @Test
    void aNarrowRoleSufficesToRefuseACappedCollection() {
        try (MongoClient root = MongoClients.create(url("root"))) {
            root.getDatabase("polylock").runCommand(Document.parse("{create: 'capped', capped: true, size: 4096}"));
        }

        try (LockBackend backend = open(url("poller") + "&collection=capped")) {
            assertThat(TestRequests.failure(() -> backend.tryAcquire(request("a"))))
                    .hasMessageContaining("is capped");
        }
    }

    @Test
    void aWrongPasswordIsRefused() {
        assertRefused(url("writer").replace(PASSWORD, PASSWORD + "-wrong"), "check the user, the password");
    }

    @Test
    void aWrongAuthSourceIsRefused() {
        assertRefused(url("writer").replace("&authSource=admin", ""), "authSource");
    }

    @Test
    void aClientWithoutALoginIsRefused() {
        assertRefused(server.url() + "&tls=true", "log in as a user with the role readWrite");
    }

    /** The first collection lacks its index, and the second one has it. */
    @Test
    void aUserWhoCanOnlyReadIsRefused() {
        assertRefused(url("reader") + "&collection=missing", "role readWrite");

        try (LockBackend writer = open(url("writer"))) {
            TestRequests.token(writer.tryAcquire(request("existing")));
        }
        assertRefused(url("reader"), "role readWrite");
    }

    @Test
    void aUserWithoutTheRightToChangeStreamsWaitsAndGetsTheLock() throws Exception {
        try (LockBackend holder = open(url("poller"));
                LockManager manager = manager(url("poller"));
                LogCapture log = LogCapture.of(Level.ALL)) {
            LockRequest held = request("polled");
            TestRequests.token(holder.tryAcquire(held));
            LockBackendException refused = TestRequests.failure(() -> holder.feature(ReleaseSignals.class)
                    .orElseThrow()
                    .watch(held.name(), new RecordingSignalListener(), LIMIT));
            assertThat(refused.outcome()).isEqualTo(Outcome.REFUSED);

            CompletableFuture<Lease> waiting = manager.lock("polled").acquireAsync(LIMIT);
            Eventually.until(LIMIT, () -> log.messages().stream().anyMatch(line -> line.contains("is polled instead")));
            assertThat(waiting).isNotDone();
            assertThat(holder.release(held)).isEqualTo(Ownership.HELD);

            assertThat(waiting.get(LIMIT.toSeconds(), TimeUnit.SECONDS).release())
                    .isEqualTo(ReleaseOutcome.RELEASED);
        }
    }

    @Test
    void anUntrustedCertificateIsNamed() {
        MongoClientSettings settings = MongoClientSettings.builder()
                .applyConnectionString(new ConnectionString(url("writer")))
                .applyToSslSettings(tls -> tls.context(original))
                .build();
        try (MongoClient client = MongoClients.create(settings);
                LockBackend backend = MongoLockBackend.of(client.getDatabase("polylock"))) {
            assertNeverSent(backend, "PKIX path building failed");
        }
    }

    @Test
    void aCertificateForAnotherHostIsNamed() {
        try (LockBackend backend = open(url("writer").replace("127.0.0.1", "other.polylock.test"))) {
            assertNeverSent(backend, "No subject alternative DNS name matching other.polylock.test");
        }
    }

    /** Such a URL implies TLS. */
    @Test
    void aSeedListFromDnsLeadsToTheServer() {
        TestDns.add("_mongodb._tcp.cluster.polylock.test", "SRV", "0 0 " + server.port() + " " + HOST + ".");
        TestDns.add("cluster.polylock.test", "TXT", "authSource=admin&replicaSet=polylock");

        try (LockBackend found = open(srvUrl("cluster.polylock.test") + "?collection=seeded");
                LockBackend direct = open(url("writer") + "&collection=seeded")) {
            TestRequests.token(found.tryAcquire(request("seeded")));

            assertThat(direct.tryAcquire(request("seeded"))).isInstanceOf(Acquisition.Contended.class);
        }
    }

    @Test
    void aMissingSrvRecordIsNamed() {
        try (LockBackend backend = open(srvUrl("missing.polylock.test"))) {
            assertNeverSent(backend, "Failed looking up SRV record for '_mongodb._tcp.missing.polylock.test'");
        }
    }

    @Test
    void aFailingNameServerIsNamed() {
        LockBackendException failure = TestRequests.failure(
                () -> open(srvUrl("cluster." + TestDns.BROKEN)).close());

        assertThat(failure.outcome()).isEqualTo(Outcome.NOT_APPLIED);
        assertThat(failure).hasMessageContainingAll("DNS lookup", TestDns.BROKEN);
        assertThat(printed(failure)).doesNotContain(PASSWORD);
    }

    private static void assertRefused(String url, String remedy) {
        try (LockBackend backend = open(url)) {
            LockRequest request = request("refused");
            for (Runnable call : List.<Runnable>of(
                    () -> backend.tryAcquire(request), () -> backend.renew(request), () -> backend.release(request))) {
                LockBackendException failure = TestRequests.failure(call);

                assertThat(failure.outcome()).as(printed(failure)).isEqualTo(Outcome.REFUSED);
                assertThat(failure).hasMessageContaining(remedy);
                assertThat(printed(failure))
                        .doesNotContain(PASSWORD, request.owner().value());
            }
        }
    }

    /** The driver knows the cause only after its first attempt to connect, which runs in the background. */
    private static void assertNeverSent(LockBackend backend, String cause) {
        LockRequest request = request("unsent").withAnswerWithin(SHORT_LIMIT);
        Eventually.until(LIMIT, () -> {
            LockBackendException failure = TestRequests.failure(() -> backend.tryAcquire(request));

            assertThat(failure.outcome()).isNotEqualTo(Outcome.UNKNOWN);
            assertThat(printed(failure))
                    .doesNotContain(PASSWORD, request.owner().value());
            return String.valueOf(failure.getMessage()).contains(cause);
        });
    }

    /** The messages of a failure and of all its causes. */
    private static String printed(Throwable failure) {
        StringWriter text = new StringWriter();
        failure.printStackTrace(new PrintWriter(text));
        return text.toString();
    }

    private static LockRequest request(String name) {
        return TestRequests.fresh(name).withAnswerWithin(LIMIT);
    }

    private static LockBackend open(String url) {
        return new MongoLockBackendFactory().open(BackendUrl.parse(url));
    }

    private static LockManager manager(String url) {
        return LockManager.open(url, ManagerOptions.DEFAULTS.withAnswerWithin(LIMIT));
    }

    private static String url(String user) {
        return server.url().replace("//", "//" + user + ":" + PASSWORD + "@") + "&tls=true&authSource=admin";
    }

    private static String srvUrl(String host) {
        return "mongodb+srv://writer:" + PASSWORD + "@" + host + "/polylock";
    }

    private static String user(String name, String role) {
        return "{createUser: '%s', pwd: '%s', roles: [%s]}".formatted(name, PASSWORD, role);
    }

    private static SSLContext trusting(TestCertificates certificates) throws IOException, GeneralSecurityException {
        TrustManagerFactory trust = TrustManagerFactory.getInstance(TrustManagerFactory.getDefaultAlgorithm());
        trust.init(KeyStore.getInstance(certificates.trustStore().toFile(), TestCertificates.PASSWORD.toCharArray()));
        SSLContext context = SSLContext.getInstance("TLS");
        context.init(null, trust.getTrustManagers(), null);
        return context;
    }
}

// SPDX-License-Identifier: Apache-2.0
package io.polylock.jdbc.internal.mysql;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;

import io.polylock.jdbc.Firewall;
import io.polylock.jdbc.Outages;
import io.polylock.jdbc.Pool;
import io.polylock.servers.TestCertificates;
import io.polylock.spi.LockBackend;
import java.io.IOException;
import java.nio.file.Path;
import java.sql.DriverManager;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Switchovers, silent servers and TLS. */
@Tag("mysql")
class MySqlOutagesIT {

    private static final TestCertificates CERTIFICATES = TestCertificates.createFor("dns:elsewhere.invalid");
    private static final Path CERTIFICATE = CERTIFICATES.trustStore().resolveSibling("server.crt");

    @RegisterExtension
    static final Database DATABASE =
            new Database("ssl-cert=" + CERTIFICATE, "ssl-key=" + CERTIFICATE.resolveSibling("server.key"));

    @RegisterExtension
    static final Database WITHOUT_TLS = new Database("loose-skip-ssl", "loose-tls-version=");

    @ParameterizedTest
    @EnumSource(Pool.class)
    void aSwitchoverBehindOneAddressCostsOneRequest(Pool pool) throws IOException {
        Firewall firewall = DATABASE.closeLater(new Firewall(DATABASE.server().url()));
        LockBackend backend = DATABASE.closeLater(pool.open(firewall.url(), 5)).backend();

        DATABASE.execute("SET GLOBAL read_only = ON");
        firewall.leadTo(WITHOUT_TLS.server().url());

        Outages.theSecondRequestReachesTheNewPrimary(backend);
    }

    @ParameterizedTest
    @EnumSource(Pool.class)
    void aSilentServerWithTlsCostsOneTimeLimit(Pool pool) {
        Outages.aSilentServerCostsOneTimeLimit(
                pool, withTls(DATABASE, "REQUIRED", "trust"), DATABASE.server()::pause, DATABASE.server()::resume);
    }

    @Test
    void aRequestThatWasNotSentIsNotApplied() throws Exception {
        Outages.aRequestThatWasNotSentIsNotApplied(DATABASE.server().url());
    }

    @Test
    void failuresOfTlsAndOfTheLoginAreRefusedAlsoWithAutoReconnect() {
        String trusted = DATABASE.server().url().startsWith("jdbc:mariadb:")
                ? "&serverSslCert=" + CERTIFICATE
                : "&trustCertificateKeyStoreUrl="
                        + CERTIFICATES.trustStore().toUri() + "&trustCertificateKeyStorePassword="
                        + TestCertificates.PASSWORD.replace(" ", "%20");
        Map.of(
                        withTls(DATABASE, "VERIFY_CA", "verify-ca"),
                        "has a certificate that is not trusted",
                        withTls(DATABASE, "VERIFY_IDENTITY", "verify-full") + trusted,
                        "not for this host name",
                        withTls(WITHOUT_TLS, "REQUIRED", "trust"),
                        "does not offer TLS",
                        DATABASE.server().urlWithPassword("hush"),
                        "user name or password")
                .entrySet()
                .stream()
                .map(each -> CompletableFuture.runAsync(
                        () -> Outages.isRefused(each.getKey() + "&autoReconnect=true", each.getValue()),
                        task -> new Thread(task).start()))
                .toList()
                .forEach(CompletableFuture::join);
    }

    @Test
    void aRefusalIsFoundBehindTheErrorOfAutoReconnect() {
        String url = DATABASE.server().urlWithPassword("hush") + "&autoReconnect=true&maxReconnects=1";

        assertThat(MySqlErrors.loginRefusal(catchThrowable(() -> DriverManager.getConnection(url))))
                .contains("refused the user name or password");
    }

    private static String withTls(Database database, String ofConnectorJ, String ofMariaDb) {
        return database.server()
                .url()
                .replace("sslMode=DISABLED", "sslMode=" + ofConnectorJ)
                .replace("sslMode=disable", "sslMode=" + ofMariaDb);
    }
}

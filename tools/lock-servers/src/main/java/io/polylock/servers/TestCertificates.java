// SPDX-License-Identifier: Apache-2.0
package io.polylock.servers;

import static java.nio.charset.StandardCharsets.US_ASCII;

import java.io.IOException;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.Key;
import java.security.KeyStore;
import java.security.cert.Certificate;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import javax.net.ssl.KeyManagerFactory;
import javax.net.ssl.SSLContext;

/**
 * Creates self-signed certificates and keys for a server and a client by the {@code keytool} of the JDK. The files are
 * deleted when this JVM ends. Thread-safe.
 */
public final class TestCertificates {

    /** The password of all stores and keys. */
    public static final String PASSWORD = "for tests only";

    private static final String SERVER = "server";
    private static final String CLIENT = "client";

    private final Path directory;

    private TestCertificates(Path directory) {
        this.directory = directory;
    }

    /** Creates certificates for a server on 127.0.0.1. */
    public static TestCertificates create() {
        return createFor("ip:127.0.0.1,dns:localhost");
    }

    /** Creates certificates for a server with another name, such as {@code dns:elsewhere.invalid}. */
    public static TestCertificates createFor(String serverName) {
        try {
            TestCertificates certificates = new TestCertificates(TemporaryDirectory.create("polylock-certificates-"));
            certificates.generate(SERVER, "-ext", "SAN=" + serverName);
            certificates.generate(CLIENT);
            certificates.writePem(SERVER);
            certificates.writePem(CLIENT);
            certificates.writeTrustStore();
            return certificates;
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        } catch (GeneralSecurityException e) {
            throw new IllegalStateException("Java cannot read the output of keytool", e);
        }
    }

    /** The store with the certificate of the server, for clients. */
    public Path trustStore() {
        return directory.resolve("trust.p12");
    }

    /** The store with the certificate and key of the client. */
    public Path clientKeyStore() {
        return store(CLIENT);
    }

    /** The lines for redis.conf. The server does not ask clients for a certificate. */
    List<String> configLines() {
        return List.of(
                "tls-cert-file " + RedisProcess.quoted(certificate(SERVER).toString()),
                "tls-key-file " + RedisProcess.quoted(key(SERVER).toString()),
                "tls-ca-cert-file " + RedisProcess.quoted(certificate(CLIENT).toString()),
                "tls-auth-clients no");
    }

    /** The options for mongod. The server also accepts connections without TLS. */
    List<String> mongoOptions() {
        return List.of(
                "--tlsMode=allowTLS",
                "--tlsCertificateKeyFile=" + certificateWithKey(SERVER),
                "--tlsCAFile=" + certificate(CLIENT),
                "--tlsAllowConnectionsWithoutCertificates");
    }

    /** Creates an unbound server socket with the certificate of the server. */
    ServerSocket serverSocket() throws IOException {
        try {
            KeyManagerFactory keys = KeyManagerFactory.getInstance(KeyManagerFactory.getDefaultAlgorithm());
            keys.init(load(SERVER), PASSWORD.toCharArray());
            SSLContext context = SSLContext.getInstance("TLS");
            context.init(keys.getKeyManagers(), null, null);
            return context.getServerSocketFactory().createServerSocket();
        } catch (GeneralSecurityException e) {
            throw new IllegalStateException("Java cannot read the output of keytool", e);
        }
    }

    private void generate(String who, String... more) throws IOException {
        List<String> command = new ArrayList<>(List.of(
                Path.of(System.getProperty("java.home"), "bin", "keytool").toString(),
                "-genkeypair",
                "-keystore",
                store(who).toString(),
                "-storetype",
                "PKCS12",
                "-storepass",
                PASSWORD,
                "-alias",
                who,
                "-keyalg",
                "EC",
                "-groupname",
                "secp256r1",
                "-dname",
                "CN=polylock test " + who,
                "-startdate",
                "-1d",
                "-validity",
                "30"));
        command.addAll(List.of(more));
        var _ = Command.run(command, directory);
    }

    private void writePem(String who) throws IOException, GeneralSecurityException {
        KeyStore store = load(who);
        Certificate certificate = store.getCertificate(who);
        Key key = store.getKey(who, PASSWORD.toCharArray());
        Files.writeString(certificate(who), pem("CERTIFICATE", certificate.getEncoded()));
        Files.writeString(key(who), pem("PRIVATE KEY", key.getEncoded()));
        Files.writeString(certificateWithKey(who), Files.readString(certificate(who)) + Files.readString(key(who)));
    }

    private void writeTrustStore() throws IOException, GeneralSecurityException {
        KeyStore trust = KeyStore.getInstance("PKCS12");
        trust.load(null, null);
        trust.setCertificateEntry(SERVER, load(SERVER).getCertificate(SERVER));
        try (OutputStream out = Files.newOutputStream(trustStore())) {
            trust.store(out, PASSWORD.toCharArray());
        }
    }

    private KeyStore load(String who) throws IOException, GeneralSecurityException {
        return KeyStore.getInstance(store(who).toFile(), PASSWORD.toCharArray());
    }

    private static String pem(String what, byte[] content) {
        String lines = Base64.getMimeEncoder(64, "\n".getBytes(US_ASCII)).encodeToString(content);
        return "-----BEGIN " + what + "-----\n" + lines + "\n-----END " + what + "-----\n";
    }

    private Path store(String who) {
        return directory.resolve(who + ".p12");
    }

    private Path certificate(String who) {
        return directory.resolve(who + ".crt");
    }

    private Path certificateWithKey(String who) {
        return directory.resolve(who + ".pem");
    }

    private Path key(String who) {
        return directory.resolve(who + ".key");
    }
}

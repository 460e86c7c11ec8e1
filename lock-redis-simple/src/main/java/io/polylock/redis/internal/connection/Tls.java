// SPDX-License-Identifier: Apache-2.0
package io.polylock.redis.internal.connection;

import io.polylock.redis.internal.script.TlsErrors;
import io.polylock.spi.BackendUrl;
import io.polylock.spi.Deadline;
import java.io.File;
import java.io.IOException;
import java.io.InputStream;
import java.net.Socket;
import java.net.SocketException;
import java.net.SocketTimeoutException;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.util.Collections;
import java.util.HexFormat;
import java.util.Optional;
import javax.net.ssl.KeyManager;
import javax.net.ssl.KeyManagerFactory;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLException;
import javax.net.ssl.SSLParameters;
import javax.net.ssl.SSLSocket;
import javax.net.ssl.SSLSocketFactory;
import javax.net.ssl.TrustManager;
import javax.net.ssl.TrustManagerFactory;
import org.jspecify.annotations.Nullable;

/**
 * Encrypts connections. The trust store and the key store are read with the first connection, and again after a failed one, because
 * certificates may be renewed while the application runs. Thread-safe.
 */
public final class Tls {

    private static final int ALERT = 21;
    private static final int HANDSHAKE = 22;
    private static final int MAJOR_VERSION = 3;

    /** The shortest valid first message of a TLS client. Any TLS server answers it with a handshake message or an alert. */
    private static final byte[] CLIENT_HELLO =
            HexFormat.of().parseHex("160301002d" + "010000290303" + "5a".repeat(32) + "00" + "0002002f" + "0100");

    private final Optional<Store> trustStore;
    private final Optional<Store> keyStore;
    private final Optional<SSLSocketFactory> sockets;
    private final Check check;
    private volatile Optional<SSLSocketFactory> factory;

    /** What is checked in the certificate of a server. */
    public enum Check {
        AUTHORITY,
        AUTHORITY_AND_HOST
    }

    /** A PKCS12 or JKS file with certificates or keys. */
    public record Store(String path, Optional<String> password) {

        private char @Nullable [] passwordChars() {
            return password.map(String::toCharArray).orElse(null);
        }

        @Override
        public String toString() {
            return path;
        }
    }

    /**
     * Creates the settings without reading a file.
     *
     * @param trustStore the trusted certificates; if empty, the trust store of the JVM
     * @param keyStore the client certificate and its key, for servers that require one
     * @param sockets if present, it replaces both stores
     */
    public Tls(Optional<Store> trustStore, Optional<Store> keyStore, Optional<SSLSocketFactory> sockets, Check check) {
        this.check = check;
        this.trustStore = trustStore;
        this.keyStore = keyStore;
        this.sockets = sockets;
        this.factory = sockets;
    }

    /**
     * Performs the handshake on a connection, and checks the certificate of the server.
     *
     * @return an encrypted socket. Closing the given one closes both without a message to the server
     */
    Socket encrypt(DeadlineSocket socket, BackendUrl.Host server) throws IOException {
        SSLSocketFactory current = factory.isPresent() ? factory.get() : readStores();
        SSLSocket secured = (SSLSocket) current.createSocket(socket, server.name(), socket.getPort(), true);
        if (check == Check.AUTHORITY_AND_HOST) {
            SSLParameters parameters = secured.getSSLParameters();
            parameters.setEndpointIdentificationAlgorithm("HTTPS");
            secured.setSSLParameters(parameters);
        }
        try {
            secured.startHandshake();
        } catch (SocketTimeoutException e) {
            throw new SSLException("the handshake did not end in time", e);
        } catch (SocketException e) {
            throw TlsErrors.closedInHandshake(e);
        }
        factory = Optional.of(current);
        return secured;
    }

    /**
     * Whether a port expects TLS. The handshake is not completed: loading Java's TLS classes for it could take longer than the
     * deadline allows.
     */
    static boolean isExpected(BackendUrl.Host server, Deadline deadline) {
        try (DeadlineSocket socket = DeadlineSocket.connect(server, deadline)) {
            socket.getOutputStream().write(CLIENT_HELLO);
            InputStream in = socket.getInputStream();
            int type = in.read();
            return (type == ALERT || type == HANDSHAKE) && in.read() == MAJOR_VERSION;
        } catch (IOException _) {
            return false;
        }
    }

    /** Makes the next connection read the stores again. */
    void reload() {
        factory = sockets;
    }

    private SSLSocketFactory readStores() throws IOException {
        TrustManager[] trust = trustStore.isPresent() ? trustManagers(trustStore.get()) : null;
        KeyManager[] keys = keyStore.isPresent() ? keyManagers(keyStore.get()) : null;
        try {
            SSLContext context = SSLContext.getInstance("TLS");
            context.init(keys, trust, null);
            return context.getSocketFactory();
        } catch (GeneralSecurityException e) {
            throw new IOException("TLS is not available: " + e.getMessage(), e);
        }
    }

    private static TrustManager[] trustManagers(Store store) throws IOException {
        KeyStore loaded = load("trust store", store);
        try {
            if (Collections.list(loaded.aliases()).isEmpty()) {
                throw new IOException("the trust store " + store + " has no certificate that can be read"
                        + (store.password.isPresent() ? "" : " without its password"));
            }
            TrustManagerFactory managers = TrustManagerFactory.getInstance(TrustManagerFactory.getDefaultAlgorithm());
            managers.init(loaded);
            return managers.getTrustManagers();
        } catch (GeneralSecurityException _) {
            throw unreadable("trust store", store);
        }
    }

    private static KeyManager[] keyManagers(Store store) throws IOException {
        KeyStore loaded = load("key store", store);
        try {
            KeyManagerFactory managers = KeyManagerFactory.getInstance(KeyManagerFactory.getDefaultAlgorithm());
            managers.init(loaded, store.passwordChars());
            for (String alias : Collections.list(loaded.aliases())) {
                if (loaded.isKeyEntry(alias)) {
                    return managers.getKeyManagers();
                }
            }
        } catch (GeneralSecurityException _) {
            throw unreadable("key store", store);
        }
        throw new IOException("the key store " + store + " has no key");
    }

    private static KeyStore load(String what, Store store) throws IOException {
        File file = new File(store.path);
        if (!file.isFile()) {
            throw new IOException("the " + what + " " + store + " does not exist");
        }
        try {
            return KeyStore.getInstance(file, store.passwordChars());
        } catch (GeneralSecurityException | IOException _) {
            throw unreadable(what, store);
        }
    }

    /** Has no cause, because for a wrong password Java reports an error about padding. */
    private static IOException unreadable(String what, Store store) {
        return new IOException("the " + what + " " + store + " cannot be read: the password is wrong, or the file"
                + " is not a PKCS12 or JKS store");
    }
}

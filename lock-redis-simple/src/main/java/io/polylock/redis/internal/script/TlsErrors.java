// SPDX-License-Identifier: Apache-2.0
package io.polylock.redis.internal.script;

import io.polylock.redissupport.internal.ConnectionErrors;
import java.net.SocketTimeoutException;
import java.util.Optional;
import javax.net.ssl.SSLException;

/** Explains why a TLS handshake on a socket failed. {@link ConnectionErrors} has the reasons that do not depend on the client. */
public final class TlsErrors {

    private static final String URL_WITHOUT_TLS = "; for a port without TLS the URL must begin with redis, or valkey";

    private TlsErrors() {}

    /** The reason why a connection failed, or empty if it was not TLS. */
    public static Optional<String> reason(Throwable failure) {
        return RedisErrors.find(failure, SSLException.class).map(TlsErrors::sentence);
    }

    /**
     * The connection ended during the handshake. The server may have sent an alert with the reason, but closed the connection
     * before the client read it.
     */
    public static SSLException closedInHandshake(Throwable failure) {
        return new SSLException(
                "the server closed the connection; it may require a valid client certificate (option keyStore)",
                failure);
    }

    /** Returns whether the server answered without TLS. */
    static boolean isWithoutTls(Throwable failure) {
        return RedisErrors.find(failure, SSLException.class)
                .filter(found ->
                        String.valueOf(found.getMessage()).startsWith("Unsupported or unrecognized SSL message"))
                .isPresent();
    }

    private static String sentence(SSLException failure) {
        if (RedisErrors.find(failure, SocketTimeoutException.class).isPresent()) {
            return "no answer to the TLS handshake in time" + URL_WITHOUT_TLS;
        }

        if (isWithoutTls(failure)) {
            return "its port does not speak TLS" + URL_WITHOUT_TLS;
        }
        String message = String.valueOf(failure.getMessage());
        return ConnectionErrors.reason(RedisErrors.causes(failure), message).orElse("TLS failed: " + message);
    }
}

// SPDX-License-Identifier: Apache-2.0
package io.polylock.redissupport.internal;

import io.polylock.engine.internal.support.Causes;
import java.net.SocketTimeoutException;
import java.net.UnknownHostException;
import java.security.cert.CertPathBuilderException;
import java.security.cert.CertPathValidatorException;
import java.security.cert.CertificateException;
import java.security.cert.CertificateExpiredException;
import java.security.cert.CertificateNotYetValidException;
import java.util.Optional;
import java.util.concurrent.TimeoutException;
import java.util.regex.Pattern;

/** Explains to the operator of a server why the JDK could not connect to it, whichever client has tried. */
public final class ConnectionErrors {

    /** The alerts by which a server refuses the certificate of a client, or its absence. */
    private static final Pattern REFUSED_CLIENT =
            Pattern.compile("alert.*(certificate|unknown_ca|access_denied|handshake_failure)");

    private static final String OTHER_HOST = "; use a name that it contains, or verifyHost=false in the URL"
            + " (sslVerificationMode CA_ONLY in a configuration of Redisson), which lets every holder of a certificate"
            + " of the same authority pose as this server";

    private ConnectionErrors() {}

    /**
     * Returns empty if the reason is not known.
     *
     * @param text the message of the root cause, without secrets
     */
    public static Optional<String> reason(Causes causes, String text) {
        if (causes.has(UnknownHostException.class)) {
            return Optional.of("the host is unknown");
        }
        if (causes.has(SocketTimeoutException.class) || causes.has(TimeoutException.class)) {
            return Optional.of("no answer in time");
        }
        if (causes.has(CertificateExpiredException.class) || causes.has(CertificateNotYetValidException.class)) {
            return Optional.of("its certificate has expired or is not valid yet: " + text);
        }
        if (causes.has(CertPathBuilderException.class) || causes.has(CertPathValidatorException.class)) {
            return Optional.of("its certificate is not signed by a trusted authority (option trustStore)");
        }
        if (causes.has(CertificateException.class)) {
            // the check of the host throws this class itself, and the other checks throw subclasses
            boolean isForAnotherHost = causes.root().getClass() == CertificateException.class;
            return Optional.of("its certificate is "
                    + (isForAnotherHost ? "for another host: " + text + OTHER_HOST : "invalid: " + text));
        }
        String refusal = "it refused the TLS handshake, and may require a valid client certificate (option keyStore): ";
        return REFUSED_CLIENT.matcher(text).find() ? Optional.of(refusal + text) : Optional.empty();
    }
}

// SPDX-License-Identifier: Apache-2.0
package io.polylock.tck.cli;

import io.polylock.LockBackendException;
import io.polylock.LockManager;
import io.polylock.spi.Acquisition;
import io.polylock.spi.BackendUrl;
import io.polylock.spi.LockBackend;
import io.polylock.spi.LockName;
import io.polylock.spi.LockRequest;
import io.polylock.spi.OwnerToken;
import java.time.Duration;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.jspecify.annotations.Nullable;

/** The store at a URL, and the backend that opens it. Immutable. */
final class TestedStore {

    private static final Duration TTL = Duration.ofSeconds(10);
    private static final Duration ANSWER_WITHIN = Duration.ofSeconds(5);
    private static final Duration PATIENCE = Duration.ofSeconds(20);

    private final String text;
    private final BackendUrl url;
    private final ClassLoader loader;
    private final AdditionalClassPath additional;
    private final Optional<String> wrongPasswordUrl;

    private TestedStore(
            String text,
            BackendUrl url,
            ClassLoader loader,
            AdditionalClassPath additional,
            Optional<String> wrongPasswordUrl) {
        this.text = text;
        this.url = url;
        this.loader = loader;
        this.additional = additional;
        this.wrongPasswordUrl = wrongPasswordUrl;
    }

    /**
     * Finds the backend for a URL, by the context class loader of the thread or by that of this class.
     *
     * @param additional the additional class path, for child JVMs
     * @throws IllegalArgumentException if the URL is wrong, or if not exactly one backend opens it
     * @throws LockBackendException if the backend cannot be opened for another reason
     */
    static TestedStore find(String text, AdditionalClassPath additional) {
        BackendUrl url = BackendUrl.parse(text);
        try {
            LockManager.open(text).close(); // reports a wrong URL with the usual message
            return new TestedStore(
                    text, url, Thread.currentThread().getContextClassLoader(), additional, Optional.empty());
        } catch (IllegalArgumentException wrong) {
            throw new IllegalArgumentException(
                    SecretFilter.of(text, url).hide(String.valueOf(wrong.getMessage())), wrong);
        } catch (RuntimeException | LinkageError broken) {
            throw unusable(text, url, broken);
        }
    }

    /** The URL as given; may contain a password. */
    String url() {
        return text;
    }

    /** The class path for child JVMs that need the backend. */
    String classPath() {
        return additional.forChildJvms();
    }

    String scheme() {
        return url.scheme();
    }

    /** Opens a URL as the library does. Any thread finds the backends and drivers on the additional class path. */
    LockBackend open(String otherUrl) {
        Thread thread = Thread.currentThread();
        ClassLoader before = thread.getContextClassLoader();
        thread.setContextClassLoader(loader);
        try {
            return LockBackend.open(BackendUrl.parse(otherUrl));
        } finally {
            thread.setContextClassLoader(before);
        }
    }

    /** Returns the same store, on which the test kit may also log in by this URL with a wrong password. */
    TestedStore allowingFailedLogins(String otherUrl) {
        return new TestedStore(text, url, loader, additional, Optional.of(otherUrl));
    }

    /** Opens a client with a wrong password; empty unless {@link #allowingFailedLogins} was called. */
    Optional<LockBackend> openWithWrongPassword() {
        return wrongPasswordUrl.map(this::open);
    }

    SecretFilter secrets() {
        return SecretFilter.of(text, url);
    }

    /**
     * Acquires and releases a lock with a random name, to check that the store answers. Ignores wrong answers, because
     * the rules report them in detail.
     *
     * @return the class name of the backend
     * @throws LockBackendException if the store does not answer or rejects the request
     */
    String probe() throws InterruptedException {
        FutureTask<String> look = new FutureTask<>(this::look);
        Thread thread = new Thread(look, "polylock-tck-probe");
        thread.setDaemon(true);
        thread.start();
        try {
            return look.get(PATIENCE.toNanos(), TimeUnit.NANOSECONDS);
        } catch (TimeoutException e) {
            throw unusable(text, url, new TimeoutException("no answer within " + PATIENCE.toSeconds() + " s"));
        } catch (ExecutionException e) {
            throw unusable(text, url, e.getCause());
        }
    }

    private String look() {
        LockRequest request = new LockRequest(
                new LockName("tck/" + UUID.randomUUID()), OwnerToken.random(), "kit", TTL, ANSWER_WITHIN);
        try (LockBackend backend = open(text)) {
            try {
                if (backend.tryAcquire(request) instanceof Acquisition.Granted) {
                    backend.release(request);
                }
            } catch (LockBackendException unreachable) {
                throw unreachable;
            } catch (RuntimeException wrong) {
                // the rules report this in detail
            }
            return backend.getClass().getName();
        }
    }

    /** Creates an exception with a one-line message without secrets. */
    private static LockBackendException unusable(String text, BackendUrl url, @Nullable Throwable cause) {
        String reason = cause instanceof LockBackendException ? String.valueOf(cause.getMessage()) : "" + cause;
        return new LockBackendException(
                LockBackendException.Outcome.UNKNOWN,
                "cannot use " + url + ": " + SecretFilter.of(text, url).hide(reason));
    }

    /** The URL without secrets. */
    @Override
    public String toString() {
        return url.toString();
    }
}

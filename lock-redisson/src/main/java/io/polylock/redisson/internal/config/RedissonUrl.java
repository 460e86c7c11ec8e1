// SPDX-License-Identifier: Apache-2.0
package io.polylock.redisson.internal.config;

import io.polylock.redissupport.internal.UrlOptions;
import io.polylock.spi.BackendUrl;
import io.polylock.spi.support.Retention;
import java.io.File;
import java.io.IOException;
import java.net.MalformedURLException;
import java.net.URL;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.time.Duration;
import java.util.HashSet;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.redisson.client.codec.StringCodec;
import org.redisson.config.Config;
import org.redisson.config.ConstantDelay;
import org.redisson.config.SingleServerConfig;
import org.redisson.config.SslVerificationMode;

/**
 * The configuration in the URL of a Redisson client.
 *
 * @param config that of a client which connects with its first request
 * @param withoutPasswords the URL for messages
 */
public record RedissonUrl(Config config, String withoutPasswords) {

    private static final int DEFAULT_PORT = 6_379;
    private static final int DEFAULT_CONNECT_MILLIS = 2_000;

    /** One connection is enough for all subscriptions. Redisson's default is 5 subscriptions per connection. */
    private static final int SUBSCRIPTIONS_PER_CONNECTION = 100_000;

    /** Redisson replaces a broken connection and repairs it too. The superfluous connection is closed after this time. */
    private static final int IDLE_MILLIS = 3_000;

    /** Characters of a path that may be a connection string with a password, so it must not be quoted. */
    private static final Pattern MAYBE_PASSWORD = Pattern.compile("[@=,]");

    private static final Duration TIMER_TICK = Duration.ofMillis(20);
    private static final int NETTY_THREADS = 2;
    private static final Set<String> OPTIONS = Set.of("pool", "clientName", "connectTimeout");

    /** The options of the backend, which a URL with a file has too. */
    private static final Set<String> OF_BACKEND = Stream.concat(
                    Stream.of(Retention.OPTION), UrlOptions.DATA_LOSS.stream())
            .collect(Collectors.toUnmodifiableSet());

    /**
     * Parses a URL whose scheme is {@code redisson} or {@code redissons}.
     *
     * @throws IllegalArgumentException if the URL is invalid; the message has the reason and no password
     */
    public static RedissonUrl parse(BackendUrl url) {
        if (url.hosts().isEmpty()) {
            return new RedissonUrl(withDefaults(fromFile(url)), url.toString());
        }
        BackendUrl.Host host = host(url);
        int database = new UrlOptions(url).database(url.path(), UrlOptions.LARGEST_DATABASE);
        return new RedissonUrl(
                withDefaults(fromOptions(url, host, database)), url.scheme() + "://" + host + "/" + database);
    }

    /** Locks need no codec, and the default one loads Kryo. */
    private static Config withDefaults(Config config) {
        return config.setLazyInitialization(true).setCodec(StringCodec.INSTANCE);
    }

    private static boolean hasTls(BackendUrl url) {
        return url.scheme().equals("redissons");
    }

    private static Config fromFile(BackendUrl url) {
        if (hasTls(url) || url.path().isBlank()) {
            throw new IllegalArgumentException("a " + url.scheme() + " URL must be " + url.scheme()
                    + "://host:port/database" + (hasTls(url) ? "" : " or redisson:file.yaml"));
        }
        url.requireOptions(OF_BACKEND);
        File file = new File(url.path());
        if (!file.isFile()) {
            throw new IllegalArgumentException("a redisson URL must name a file of Redisson's configuration, and there"
                    + " is none" + (MAYBE_PASSWORD.matcher(url.path()).find() ? "" : " at " + file.getAbsolutePath()));
        }
        return RedissonConfigFile.read(file);
    }

    private static BackendUrl.Host host(BackendUrl url) {
        if (url.hosts().size() > 1) {
            throw new IllegalArgumentException("a " + url.scheme() + " URL must name one host, because several need"
                    + " Redisson's configuration in a file (redisson:file.yaml): " + url);
        }
        BackendUrl.Host host = url.hosts().getFirst();
        return new BackendUrl.Host(host.name(), OptionalInt.of(host.port().orElse(DEFAULT_PORT)));
    }

    private static Config fromOptions(BackendUrl url, BackendUrl.Host host, int database) {
        UrlOptions options = new UrlOptions(url);
        Set<String> known = new HashSet<>(OPTIONS);
        known.addAll(OF_BACKEND);
        if (hasTls(url)) {
            known.addAll(UrlOptions.TLS);
            known.add(UrlOptions.VERIFY_HOST);
        }
        url.requireOptions(known);
        Optional<String> password = url.password().filter(given -> !given.isEmpty());
        options.requirePasswordOf(url.user(), password, "a user must give a password");
        Config config = new Config().setNettyThreads(NETTY_THREADS);
        SingleServerConfig server = config.useSingleServer()
                .setAddress((hasTls(url) ? "rediss" : "redis") + "://" + host)
                .setDatabase(database)
                .setConnectionPoolSize(options.pool())
                .setConnectionMinimumIdleSize(1)
                .setIdleConnectionTimeout(IDLE_MILLIS)
                .setSubscriptionConnectionPoolSize(1)
                .setSubscriptionConnectionMinimumIdleSize(1)
                .setSubscriptionsPerConnection(SUBSCRIPTIONS_PER_CONNECTION)
                .setRetryAttempts(0)
                .setRetryDelay(
                        new ConstantDelay(TIMER_TICK)) // Redisson derives the resolution of its timer from it: one half
                .setConnectTimeout(options.connectMillis().orElse(DEFAULT_CONNECT_MILLIS));
        url.user().ifPresent(config::setUsername);
        password.ifPresent(config::setPassword);
        options.clientName().ifPresent(server::setClientName);
        store(options, "trustStore").ifPresent(config::setSslTruststore);
        options.text("trustStorePassword").ifPresent(config::setSslTruststorePassword);
        store(options, "keyStore").ifPresent(config::setSslKeystore);
        options.text("keyStorePassword").ifPresent(config::setSslKeystorePassword);
        if (!options.verifiesHost()) {
            config.setSslVerificationMode(SslVerificationMode.CA_ONLY);
        }
        return config;
    }

    private static Optional<URL> store(UrlOptions options, String name) {
        return options.store(name).map(path -> {
            File file = new File(path);
            if (!isReadable(file, options.text(name + "Password"))) {
                throw new IllegalArgumentException("option '" + name
                        + "' must name a file of PKCS12 or JKS that its password opens, and " + file + " is none");
            }
            try {
                return file.toURI().toURL();
            } catch (MalformedURLException e) {
                throw new IllegalArgumentException("option '" + name + "' must name a file", e);
            }
        });
    }

    /** Checks a trust store or key store now, because Redisson would report an unreadable one only as a closed channel. */
    private static boolean isReadable(File store, Optional<String> password) {
        try {
            // a PKCS12 file that is opened without its password looks empty
            return KeyStore.getInstance(store, password.map(String::toCharArray).orElse(null))
                            .size()
                    > 0;
        } catch (IOException | GeneralSecurityException | IllegalArgumentException _) {
            return false;
        }
    }
}

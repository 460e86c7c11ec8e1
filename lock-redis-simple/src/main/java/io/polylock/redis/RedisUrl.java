// SPDX-License-Identifier: Apache-2.0
package io.polylock.redis;

import io.polylock.redis.internal.connection.ConnectionSettings;
import io.polylock.redis.internal.connection.CredentialsSource;
import io.polylock.redis.internal.connection.Handshake;
import io.polylock.redis.internal.connection.Tls;
import io.polylock.redissupport.internal.RedisRetention;
import io.polylock.redissupport.internal.UrlOptions;
import io.polylock.spi.BackendUrl;
import io.polylock.spi.BackendUrl.Host;
import io.polylock.spi.support.BackendThreads;
import io.polylock.spi.support.Retention;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Set;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import javax.net.ssl.SSLSocketFactory;
import redis.clients.jedis.RedisCredentials;

/**
 * Reads the parts of the URL of a Redis backend. Each method throws {@link IllegalArgumentException} if its part breaks a rule; the message
 * says which, and shows no password. Immutable.
 */
final class RedisUrl {

    private static final Set<String> OPTIONS =
            Set.of("prefix", "pool", "clientName", "connectTimeout", "replicas", "replicasWithin", Retention.OPTION);
    private static final Set<String> ENCRYPTED = Set.of("rediss", "valkeys");
    private static final Set<String> SENTINEL_OPTIONS = Set.of("sentinelUser", "sentinelPassword");

    private final BackendUrl url;
    private final BackendThreads threads;
    private final Logins logins;
    private final UrlOptions given;
    private final DeploymentMode deployment;

    private final List<Host> hosts;
    private final ConnectionSettings settings;

    /** The application's replacements for the logins in a URL. */
    record Logins(Optional<Supplier<RedisCredentials>> servers, Optional<Supplier<RedisCredentials>> sentinels) {

        static final Logins NONE = new Logins(Optional.empty(), Optional.empty());
    }

    /** Takes a URL with a supported scheme, and checks the names of its options, its hosts and the settings of its connections. */
    RedisUrl(BackendUrl url, Optional<SSLSocketFactory> sockets, Logins logins, BackendThreads threads) {
        this.url = url;
        this.threads = threads;
        this.logins = logins;
        this.given = new UrlOptions(url);
        this.deployment = DeploymentMode.of(url.scheme());
        Set<String> known = new HashSet<>(OPTIONS);
        known.addAll(UrlOptions.DATA_LOSS);
        if (deployment == DeploymentMode.SENTINEL) {
            known.addAll(SENTINEL_OPTIONS);
        }
        if (sockets.isPresent() && !isEncrypted()) {
            throw new IllegalArgumentException("a socket factory for TLS needs a URL with TLS, such as rediss://host");
        }
        if (isEncrypted()) {
            known.add(UrlOptions.VERIFY_HOST);
        }
        if (isEncrypted() && sockets.isEmpty()) {
            known.addAll(UrlOptions.TLS);
        }
        url.requireOptions(known);

        this.hosts = readHosts();
        this.settings = new ConnectionSettings(
                handshake(), given.pool(), given.connectMillis().map(Duration::ofMillis), tls(sockets));
    }

    /** All supported schemes. */
    static Set<String> schemes() {
        return Stream.of("redis", "rediss", "valkey", "valkeys")
                .flatMap(name -> Stream.of(DeploymentMode.values()).map(deployment -> name + deployment.suffix()))
                .collect(Collectors.toUnmodifiableSet());
    }

    UrlOptions given() {
        return given;
    }

    DeploymentMode deployment() {
        return deployment;
    }

    /** The settings for connections to the servers that keep the locks. */
    ConnectionSettings settings() {
        return settings;
    }

    /** The settings for connections to the sentinels. The watch of each one may also ask all others. */
    ConnectionSettings sentinelSettings() {
        Handshake handshake = new Handshake(
                given.text("sentinelUser"),
                given.text("sentinelPassword"),
                0,
                given.clientName(),
                logins.sentinels().map(provider -> new CredentialsSource(threads, provider)));
        return new ConnectionSettings(handshake, hosts.size(), settings.connectTimeout(), settings.tls());
    }

    Retention retention() {
        return RedisRetention.in(url);
    }

    /** The name of the backend in messages. It has neither logins nor options. */
    String name() {
        String servers = (isEncrypted() ? "rediss" : "redis") + deployment.suffix() + "://"
                + hosts.stream().map(Host::toString).collect(Collectors.joining(","));
        return switch (deployment) {
            case SINGLE_SERVER -> servers + "/" + database();
            case SENTINEL -> servers + "/" + service() + "/" + database();
            case CLUSTER -> servers;
        };
    }

    private String form() {
        return switch (deployment) {
            case SINGLE_SERVER -> url.scheme() + "://host:port/database";
            case SENTINEL -> url.scheme() + "://host:port,host:port/service/database";
            case CLUSTER -> url.scheme() + "://host:port,host:port";
        };
    }

    private IllegalArgumentException misformed() {
        return new IllegalArgumentException("a " + url.scheme() + " URL must be " + form());
    }

    /** The servers or sentinels, each with its port. Exactly one in {@link DeploymentMode#SINGLE_SERVER}. */
    List<Host> hosts() {
        return hosts;
    }

    private List<Host> readHosts() {
        if (url.hosts().isEmpty()) {
            throw misformed();
        }
        if (deployment == DeploymentMode.SINGLE_SERVER && url.hosts().size() > 1) {
            throw new IllegalArgumentException("a " + url.scheme() + " URL must name one host; several hosts are"
                    + " sentinels (" + url.scheme() + "+sentinel), a cluster (" + url.scheme()
                    + "+cluster) or a quorum: " + url);
        }
        return url.hosts().stream()
                .map(host -> new Host(host.name(), OptionalInt.of(host.port().orElse(deployment.defaultPort()))))
                .toList();
    }

    /** The name of the master in the configuration of the sentinels, or an empty text without sentinels. */
    String service() {
        if (deployment != DeploymentMode.SENTINEL) {
            return "";
        }
        String first = url.path().split("/", 2)[0];
        if (first.isEmpty()) {
            throw misformed();
        }
        return first;
    }

    RedisOptions options() {
        RedisOptions defaults = RedisOptions.DEFAULTS;
        int replicas = given.text("replicas")
                .map(text -> UrlOptions.number("option 'replicas'", text, 0, RedisOptions.MOST_REPLICAS))
                .orElse(defaults.replicas());
        Duration within = given.text("replicasWithin")
                .map(text -> UrlOptions.number(
                        "option 'replicasWithin', in ms,", text, 1, (int) RedisOptions.LONGEST_WAIT.toMillis()))
                .map(Duration::ofMillis)
                .orElse(defaults.replicasWithin());
        return new RedisOptions(given.text("prefix").orElse(defaults.prefix()), replicas, within);
    }

    private int database() {
        String text = deployment == DeploymentMode.SENTINEL
                ? url.path().substring(service().length()).replaceFirst("^/", "")
                : url.path();
        return given.database(text, deployment == DeploymentMode.CLUSTER ? 0 : UrlOptions.LARGEST_DATABASE);
    }

    private Handshake handshake() {
        given.requirePasswordOf(url.user(), url.password(), "a user must give a password");
        given.requirePasswordOf(
                given.text("sentinelUser"),
                given.text("sentinelPassword"),
                "a sentinelUser must give a sentinelPassword");
        return new Handshake(
                url.user(),
                url.password(),
                database(),
                given.clientName(),
                logins.servers().map(provider -> new CredentialsSource(threads, provider)));
    }

    private boolean isEncrypted() {
        return ENCRYPTED.stream().anyMatch(name -> url.scheme().equals(name + deployment.suffix()));
    }

    private Optional<Tls> tls(Optional<SSLSocketFactory> sockets) {
        Tls.Check check = given.verifiesHost() ? Tls.Check.AUTHORITY_AND_HOST : Tls.Check.AUTHORITY;
        return isEncrypted()
                ? Optional.of(new Tls(store("trustStore"), store("keyStore"), sockets, check))
                : Optional.empty();
    }

    private Optional<Tls.Store> store(String name) {
        return given.store(name).map(path -> new Tls.Store(path, given.text(name + "Password")));
    }
}

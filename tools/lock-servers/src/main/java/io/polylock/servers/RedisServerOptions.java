// SPDX-License-Identifier: Apache-2.0
package io.polylock.servers;

import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

/**
 * Options of a {@link RedisServer}.
 *
 * @param password the password of the default user; not empty and without control characters
 * @param configLines lines of {@code redis.conf}, such as {@code maxmemory 10mb}; they override the defaults
 * @param user the user in {@link RedisServer#url()}, if not the default user
 * @param certificates the certificates for TLS, which gets its own port
 */
public record RedisServerOptions(
        Optional<String> password,
        List<String> configLines,
        Optional<RedisUser> user,
        Optional<TestCertificates> certificates) {

    /** The options without a password or further lines. */
    public static final RedisServerOptions DEFAULTS = new RedisServerOptions(Optional.empty(), List.of());

    // Directives that the launcher needs. With other values it could not find the server.
    private static final Set<String> RESERVED =
            Set.of("bind", "daemonize", "dir", "include", "logfile", "port", "requirepass", "tls-port");

    /** Creates options without a user and without TLS. */
    public RedisServerOptions(Optional<String> password, List<String> configLines) {
        this(password, configLines, Optional.empty(), Optional.empty());
    }

    public RedisServerOptions {
        configLines = List.copyOf(configLines);
        password.ifPresent(RedisServerOptions::checkPassword);
        configLines.forEach(RedisServerOptions::checkLine);
    }

    public RedisServerOptions withPassword(String newPassword) {
        return new RedisServerOptions(Optional.of(newPassword), configLines, user, certificates);
    }

    /** Creates a user on the server, and puts it into {@link RedisServer#url()}. */
    public RedisServerOptions withUser(RedisUser newUser) {
        return new RedisServerOptions(password, configLines, Optional.of(newUser), certificates);
    }

    /** Makes {@link RedisServer#url()} a URL for TLS. */
    public RedisServerOptions withTls(TestCertificates newCertificates) {
        return new RedisServerOptions(password, configLines, user, Optional.of(newCertificates));
    }

    public RedisServerOptions withConfigLine(String line) {
        return new RedisServerOptions(
                password, Stream.concat(configLines.stream(), Stream.of(line)).toList(), user, certificates);
    }

    /** Restores the defaults of Redis that the launchers change to make tests fast. Sentinels and node timeouts stay as they are. */
    public RedisServerOptions withDefaultsOfRedis() {
        return withConfigLine("save 3600 1")
                .withConfigLine("save 300 100")
                .withConfigLine("save 60 10000")
                .withConfigLine("repl-diskless-sync-delay 5")
                .withConfigLine("cluster-require-full-coverage yes")
                .withConfigLine("cluster-replica-validity-factor 10");
    }

    /** Keeps all acknowledged data for {@link RedisServer#restart()}. Flushes nothing, unless a line sets {@code appendfsync}. */
    public RedisServerOptions withAppendOnlyFile() {
        // With the default, everysec, Redis may answer up to two seconds before it writes. Written data survives
        // SIGKILL without a flush.
        List<String> lines =
                Stream.concat(Stream.of("appendfsync no"), configLines.stream()).toList();
        return new RedisServerOptions(password, lines, user, certificates).withConfigLine("appendonly yes");
    }

    /** Returns true if the process is a sentinel. */
    boolean isSentinel() {
        return configLines.stream().anyMatch(line -> line.startsWith("sentinel "));
    }

    private static void checkPassword(String password) {
        if (password.isEmpty() || hasControlCharacters(password)) {
            throw new IllegalArgumentException("password must be neither empty nor contain control characters");
        }
    }

    private static void checkLine(String line) {
        if (hasControlCharacters(line)) {
            throw new IllegalArgumentException("a config line must not contain control characters but was: " + line);
        }
        String directive = line.strip().split(" ", 2)[0].toLowerCase(Locale.ROOT);
        if (RESERVED.contains(directive)) {
            throw new IllegalArgumentException(
                    "a config line must not set " + directive + ", which the launcher sets, but was: " + line);
        }
    }

    private static boolean hasControlCharacters(String text) {
        return text.chars().anyMatch(Character::isISOControl);
    }
}

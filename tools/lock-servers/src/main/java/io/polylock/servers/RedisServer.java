// SPDX-License-Identifier: Apache-2.0
package io.polylock.servers;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.net.URLEncoder;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import java.util.function.IntSupplier;

/**
 * Starts a real Redis server for this JVM, on a free port of 127.0.0.1. Tests can pause, kill and restart it.
 *
 * <p>The server and its files are gone after {@link #close()}, or when the JVM ends, also if it is killed. Every method
 * returns when its effect is complete, also if the thread is interrupted. Thread-safe.
 */
public final class RedisServer implements LockServer {

    private static final Duration LIMIT = Duration.ofSeconds(10);

    private final RedisServerOptions options;
    private final Optional<ClockPreload> clock;
    private final ServerLifecycle<RedisProcess> lifecycle;

    private RedisServer(RedisServerOptions options, Optional<ClockPreload> clock, IntSupplier ports) {
        this.options = options;
        this.clock = clock;
        this.lifecycle = new ServerLifecycle<>(
                "redis-server", ports, (at, offset) -> RedisProcess.start(at, options, clock, offset));
    }

    /**
     * Returns the server for the tests. This is the one at the URL in the system property {@code polylock.redis.url} or
     * the environment variable {@code POLYLOCK_REDIS_URL}. Otherwise it is a container if {@code polylock.servers} or
     * {@code POLYLOCK_SERVERS} is {@code docker}, or else a new server.
     *
     * @throws IllegalArgumentException if a setting is wrong
     * @throws IllegalStateException as for {@link #start()}, or if Docker does not start it
     */
    public static LockServer forTests() {
        return ExternalServer.redis().or(DockerServer::redis).orElseGet(RedisServer::start);
    }

    /**
     * Starts a server with {@link RedisServerOptions#DEFAULTS}.
     *
     * @throws IllegalStateException if the server does not start; the message has its log, or says what to install or
     *     set
     */
    public static RedisServer start() {
        return start(RedisServerOptions.DEFAULTS);
    }

    /**
     * Starts a server.
     *
     * @throws IllegalStateException if the server does not start; the message has its log, or says what to install or
     *     set
     */
    public static RedisServer start(RedisServerOptions options) {
        return start(portsFor(options), options, Optional.empty());
    }

    /** Finds ports for a server with these options. */
    static IntSupplier portsFor(RedisServerOptions options) {
        return options.certificates().isPresent() ? LocalPort::findFreeWithCompanion : LocalPort::findFree;
    }

    /**
     * Starts a server on the first of these ports that is free.
     *
     * @param clock the library that moves its clock, if needed
     */
    static RedisServer start(IntSupplier ports, RedisServerOptions options, Optional<ClockPreload> clock) {
        return new RedisServer(options, clock, ports);
    }

    /** The address of the server. */
    public String host() {
        return LocalPort.HOST;
    }

    /** The port without TLS. It never changes. */
    public int port() {
        return lifecycle.port();
    }

    @Override
    public String url() {
        return urlAt(options.certificates().isPresent() ? LocalPort.companion(port()) : port());
    }

    /** The URL of this server with another port, such as that of a proxy. */
    String urlAt(int otherPort) {
        String name = options.user().map(RedisUser::name).orElse("");
        String userInfo = options.user()
                .map(RedisUser::password)
                .orElse(options.password())
                .map(password -> encoded(name) + ":" + encoded(password) + "@")
                .orElse("");
        String authority = userInfo + LocalPort.HOST + ":" + otherPort;
        return options.certificates()
                .map(certificates -> "rediss://" + authority + "?trustStore="
                        + encoded(certificates.trustStore().toString()) + "&trustStorePassword="
                        + encoded(TestCertificates.PASSWORD))
                .orElse("redis://" + authority);
    }

    private static String encoded(String text) {
        // URLEncoder writes a space as a plus, which is only correct in forms
        return URLEncoder.encode(text, UTF_8).replace("+", "%20");
    }

    /**
     * The pid of the server. It changes with {@link #restart()} and {@link #restartEmpty()}.
     *
     * @throws IllegalStateException if the server is killed or closed
     */
    public long pid() {
        return lifecycle.pid();
    }

    /**
     * Stops the process (SIGSTOP). The operating system still accepts connections, but no request is answered, and keys
     * go on expiring. Does nothing if the server is paused.
     *
     * @throws IllegalStateException if the server is killed or closed
     */
    public void pause() {
        lifecycle.withProcess(ServerProcess::pause);
    }

    /**
     * Continues the process (SIGCONT), which then answers the requests that have arrived. Does nothing if the server is
     * not paused.
     *
     * @throws IllegalStateException if the server is killed or closed
     */
    public void resume() {
        lifecycle.withProcess(ServerProcess::resume);
    }

    /**
     * Kills the process (SIGKILL), also a paused one. The server then refuses connections. Its files stay until {@link
     * #restartEmpty()} or {@link #close()}. Does nothing if the server is killed.
     *
     * @throws IllegalStateException if the server is closed
     */
    public void kill() {
        lifecycle.kill();
    }

    /**
     * Starts a killed server again, on the same port. It has all acknowledged data if it was started with {@link
     * RedisServerOptions#withAppendOnlyFile()}, and no data otherwise.
     *
     * @throws IllegalStateException if the server is not killed, or does not start; it is then still killed
     */
    public void restart() {
        lifecycle.restart();
    }

    /**
     * Starts a killed server again, on the same port and without data.
     *
     * @throws IllegalStateException if the server is not killed, or does not start; it is then still killed
     */
    public void restartEmpty() {
        lifecycle.restartEmpty();
    }

    @Override
    public void close() {
        lifecycle.close();
    }

    /** Returns true if the server is neither killed nor closed nor paused. */
    public boolean isRunning() {
        return lifecycle.isRunning();
    }

    ServerLifecycle<RedisProcess> lifecycle() {
        return lifecycle;
    }

    /**
     * Sends one command as the default user, and returns the strings and numbers of its answer in order.
     *
     * @throws IllegalStateException if the server answers with an error
     */
    public List<String> ask(String... words) {
        try (RedisConnection connection = connect()) {
            return connection.ask(words);
        }
    }

    /**
     * Waits until this master has a replica, and each replica has acknowledged a write. The Redisson backend counts no other.
     *
     * @throws IllegalStateException if that takes too long
     */
    public void awaitAcknowledgingReplicas() {
        BooleanSupplier acknowledged = () -> {
            ask("PUBLISH", "first", "write");
            String replication = ask("INFO", "replication").getFirst();
            // A replica can acknowledge its snapshot before the master has noticed that it was sent.
            return replication.contains("state=online")
                    && !replication.contains("state=wait_bgsave")
                    && !replication.contains(",offset=0,");
        };
        if (!Await.slowlyWithin(LIMIT.multipliedBy(3), acknowledged)) {
            throw new IllegalStateException("a replica of " + this + " has acknowledged nothing");
        }
    }

    /** Opens a connection of the default user. */
    RedisConnection connect() {
        RedisConnection connection = new RedisConnection(port(), LIMIT);
        try {
            options.password().ifPresent(password -> connection.ask("AUTH", password));
            return connection;
        } catch (RuntimeException e) {
            connection.close();
            throw e;
        }
    }

    /** Closes all servers, also if closing one of them fails. */
    static void closeAll(Collection<RedisServer> servers) {
        RuntimeException failure = null;
        for (RedisServer server : servers) {
            try {
                server.close();
            } catch (RuntimeException e) {
                if (failure == null) {
                    failure = e;
                } else {
                    failure.addSuppressed(e);
                }
            }
        }
        if (failure != null) {
            throw failure;
        }
    }

    /** The options that the server was started with. */
    RedisServerOptions options() {
        return options;
    }

    /** Returns true if {@link ServerLifecycle#jumpClock} works. */
    boolean hasMovableClock() {
        return clock.isPresent();
    }

    /** The directory with the files of the running server. */
    Path directory() {
        return lifecycle.directory();
    }

    @Override
    public String toString() {
        return lifecycle.toString();
    }
}

// SPDX-License-Identifier: Apache-2.0
package io.polylock.servers;

import io.polylock.spi.Fencing;
import io.polylock.spi.LockBackend;
import io.polylock.spi.LockName;
import io.polylock.tck.FaultInjector;
import io.polylock.tck.FaultProxy;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/**
 * Implements all faults of the test kit for a Redis server that this JVM has started. Moving the clock is offered if
 * there are a C compiler and a dynamically linked redis-server on the PATH.
 */
public final class RedisFaults implements FaultInjector {

    /** The options of a server that supports every fault. */
    static final RedisServerOptions OPTIONS = enabling(RedisServerOptions.DEFAULTS);

    private static final String AGE = """
            local left = redis.call('pttl', KEYS[1])
            if left < 0 then
              return redis.error_reply('there is no lock with a TTL')
            end
            return redis.call('pexpire', KEYS[1], left - ARGV[1])
            """;

    private final RedisServer server;
    private final RedisBackendUnderTest backend;
    private final RedisAdmin admin;
    private final RedisRefusals refusals;
    private final FaultInjector connectionFaults;

    private RedisFaults(RedisServer server, RedisBackendUnderTest backend) {
        this.server = server;
        this.backend = backend;
        this.connectionFaults =
                FaultProxy.faults(() -> ServerProxy.to(server).faults(), port -> backend.open(server.urlAt(port)));
        this.admin = new RedisAdmin(server);
        this.refusals = new RedisRefusals(admin, server.options().user().orElse(RedisUser.DEFAULT));
    }

    /**
     * Returns the server for the tests, like {@link RedisServer#forTests()}. A server that this JVM starts supports
     * every fault.
     *
     * @throws IllegalArgumentException if a setting is wrong
     * @throws IllegalStateException as for {@link RedisServer#start()}
     */
    public static LockServer serverForTests() {
        return ExternalServer.redis()
                .or(DockerServer::redis)
                .orElseGet(() -> RedisServer.start(LocalPort::findFree, OPTIONS, ClockPreload.find()));
    }

    /**
     * Starts a server with these options that supports every fault.
     *
     * @throws IllegalStateException as for {@link RedisServer#start()}
     */
    public static RedisServer serverWith(RedisServerOptions options) {
        return RedisServer.start(RedisServer.portsFor(options), enabling(options), ClockPreload.find());
    }

    private static RedisServerOptions enabling(RedisServerOptions options) {
        return RedisRefusals.enabling(options.withAppendOnlyFile());
    }

    /**
     * Creates the faults for a server of {@link #serverForTests()} or {@link #serverWith}. Offers no fault for a server
     * that this JVM has not started, because others may use it.
     */
    public static FaultInjector on(LockServer server, RedisBackendUnderTest backend) {
        if (!(server instanceof RedisServer own)) {
            return FaultInjector.NONE;
        }
        if (!own.options().configLines().containsAll(OPTIONS.configLines())) {
            throw new IllegalArgumentException(own + " is not one of serverForTests()");
        }
        return new RedisFaults(own, backend);
    }

    @Override
    public void pause() {
        server.pause();
    }

    @Override
    public void resume() {
        server.resume();
    }

    @Override
    public void kill() {
        server.kill();
    }

    @Override
    public void restart() {
        server.kill();
        server.restart();
    }

    @Override
    public void restartEmpty() {
        server.kill();
        server.restartEmpty();
    }

    @Override
    public void forget() {
        admin.ask("FLUSHALL", "SYNC");
    }

    @Override
    public void jumpClock(Duration offset) {
        if (server.hasMovableClock()) {
            server.lifecycle().jumpClock(offset);
            // Valkey reads the wall clock at most once a millisecond, so it may not have seen the jump before that.
            boolean _ = Await.within(Duration.ofMillis(2), () -> false);
        } else {
            FaultInjector.super.jumpClock(offset);
        }
    }

    @Override
    public void age(LockName name, Duration by) {
        admin.ask("EVAL", AGE, "1", backend.lockKey(name), Long.toString(by.toMillis()));
    }

    /** Values that another program may write to the key of the lock, and of its fencing counter if the backend has one. */
    @Override
    public List<Intervention> foreignValues() {
        List<Intervention> values = new ArrayList<>(List.of(
                atLock("a string without a TTL", "SET", "foreign"),
                atLock("an empty string", "SET", ""),
                atLock("a string of another program, with a TTL", "SET", "foreign", "PX", "60000"),
                atLock("a list", "RPUSH", "foreign"),
                atLock("a hash", "HSET", "foreign", "1")));
        try (LockBackend client = backend.open(server.url())) {
            if (client.feature(Fencing.class).isPresent()) {
                values.addAll(List.of(
                        atCounter("a fencing counter beyond 2^53", "SET", backend.counter("9007199254740993")),
                        atCounter("a fencing counter that is not a number", "SET", backend.counter("many")),
                        atCounter("a list instead of the fencing counter", "RPUSH", "foreign")));
            }
        }
        return values;
    }

    @Override
    public void flushScripts() {
        admin.ask("SCRIPT", "FLUSH", "SYNC");
    }

    @Override
    public List<Intervention> refusals() {
        return refusals.all();
    }

    @Override
    public Way openWay() {
        return connectionFaults.openWay();
    }

    @Override
    public Pool exhaustPool() {
        return backend.exhaust(server.url());
    }

    @Override
    public void heal() {
        connectionFaults.heal();
        server.lifecycle().heal();
        refusals.end();
    }

    private Intervention atLock(String what, String command, String... arguments) {
        return new Intervention(what, name -> put(command, backend.lockKey(name), arguments));
    }

    private Intervention atCounter(String what, String command, String... arguments) {
        return new Intervention(what, name -> put(command, backend.counterKey(name), arguments));
    }

    /** Replaces the value of a key. */
    private void put(String command, String key, String... arguments) {
        List<String> words = new ArrayList<>(List.of(command, key));
        words.addAll(List.of(arguments));
        admin.ask("DEL", key);
        admin.ask(words.toArray(String[]::new));
    }
}

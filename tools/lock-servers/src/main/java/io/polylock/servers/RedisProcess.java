// SPDX-License-Identifier: Apache-2.0
package io.polylock.servers;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;
import redis.clients.jedis.exceptions.JedisConnectionException;

/** A redis-server process. */
final class RedisProcess implements SingleProcess {

    private static final Duration PROBE_TIMEOUT = Duration.ofMillis(500);

    private final int port;
    private final RedisServerOptions options;
    private final String binary;
    private final Supervisor supervisor;

    private RedisProcess(int port, RedisServerOptions options, String binary, Supervisor supervisor) {
        this.port = port;
        this.options = options;
        this.binary = binary;
        this.supervisor = supervisor;
    }

    /**
     * Starts redis-server. It may not be ready when this method returns, or may have ended with an error.
     *
     * @param preload the library that moves its clock, if needed
     * @param offset the initial offset of the clock
     */
    static RedisProcess start(int port, RedisServerOptions options, Optional<ClockPreload> preload, Duration offset) {
        try {
            Path directory = Files.createTempDirectory("polylock-redis-");
            Path config = Files.write(directory.resolve("redis.conf"), configLines(port, directory, options));
            Path clock = Supervisor.clockFile(directory);
            preload.ifPresent(used -> ClockPreload.create(clock, offset));
            String binary = preload.map(ClockPreload::binary).orElseGet(RedisBinary::command);
            List<String> command =
                    new ArrayList<>(preload.map(used -> used.command(clock)).orElse(List.of(binary)));
            command.add(config.toString());
            if (options.isSentinel()) {
                command.add("--sentinel");
            }
            return new RedisProcess(port, options, binary, Supervisor.start(SUPERVISE, directory, command));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private static List<String> configLines(int port, Path directory, RedisServerOptions options) {
        List<String> lines = new ArrayList<>(
                List.of("bind " + LocalPort.HOST, "port " + port, "dir " + quoted(directory.toString())));
        if (!options.isSentinel()) {
            lines.addAll(List.of("save \"\"", "appendonly no", "repl-diskless-sync-delay 0"));
        }
        options.password().ifPresent(password -> lines.add("requirepass " + quoted(password)));
        options.certificates().ifPresent(certificates -> {
            lines.add("tls-port " + LocalPort.companion(port));
            lines.addAll(certificates.configLines());
        });
        options.user()
                .ifPresent(user -> lines.add("user " + user.name() + " "
                        + user.definition().stream().map(RedisProcess::quoted).collect(Collectors.joining(" "))));
        lines.addAll(options.configLines());
        return lines;
    }

    /** Quotes a value for redis.conf. */
    static String quoted(String value) {
        return '"' + value.replace("\\", "\\\\").replace("\"", "\\\"") + '"';
    }

    @Override
    public Supervisor supervisor() {
        return supervisor;
    }

    /** Compares the pid in the answer, because the Redis of another program may have taken the port first. */
    @Override
    public boolean isReady() {
        try (RedisConnection connection = new RedisConnection(port, PROBE_TIMEOUT)) {
            options.password().ifPresent(password -> connection.ask("AUTH", password));
            List<String> info =
                    connection.ask("INFO").stream().flatMap(String::lines).toList();
            return info.contains("process_id:" + supervisor.pid()) && !info.contains("loading:1");
        } catch (JedisConnectionException | IllegalStateException notReady) {
            return false;
        }
    }

    @Override
    public String toString() {
        return "redis-server (" + binary + ")";
    }
}

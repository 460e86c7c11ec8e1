// SPDX-License-Identifier: Apache-2.0
package io.polylock.servers;

import io.polylock.tck.FaultInjector.Intervention;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

/** Puts a Redis server into states in which it answers, but rejects the requests of a lock. Not thread-safe. */
final class RedisRefusals {

    /**
     * The delay for loading a key: with all keys of {@link #FILL} the server loads for two minutes. {@link #end} ends
     * that at once.
     */
    private static final String LOADING_MICROS = "20000";

    private static final String FILL = """
            for i = 1, 6000 do
              redis.call('set', i, string.rep('x', 1024))
            end
            """;

    /** Redis 6 lacks the settings that keep it loading, and does not apply min-replicas-to-write to scripts. */
    private static final Set<String> NOT_IN_VERSION_6 = Set.of("still loading", "too few replicas");

    private static final String FILLED_DATABASE = "15";
    private static final String PORT_OF_NOBODY = "1";

    private final RedisAdmin admin;
    private final RedisUser client;
    private Optional<Path> obstacle = Optional.empty();
    private Optional<RedisConnection> reload = Optional.empty();

    RedisRefusals(RedisAdmin admin, RedisUser client) {
        this.admin = admin;
        this.client = client;
    }

    /** Adds the options that a server needs for these states. */
    static RedisServerOptions enabling(RedisServerOptions options) {
        if (RedisBinary.isVersion6()) {
            return RedisAdmin.permitting(options);
        }
        return RedisAdmin.permitting(options)
                .withConfigLine("enable-debug-command yes")
                // while it loads, the server answers clients after so many bytes: about one key
                .withConfigLine("loading-process-events-interval-bytes 1024")
                .withConfigLine("rdbcompression no");
    }

    List<Intervention> all() {
        return Stream.of(
                        state("a read-only replica", this::becomeReplica),
                        state("a replica without a connection to its master", this::becomeDisconnectedReplica),
                        state("too few replicas", () -> admin.configure("min-replicas-to-write", "1")),
                        state("out of memory", () -> admin.configure("maxmemory", "1")),
                        state("unable to save its data", this::failToSave),
                        state("still loading", this::load),
                        state("a user without permission", () -> setUser(List.of("-@all", "+@connection"))),
                        state("a password that the client does not have", this::requirePassword))
                .filter(state -> !(NOT_IN_VERSION_6.contains(state.what()) && RedisBinary.isVersion6()))
                .toList();
    }

    /** Ends all states. */
    void end() {
        admin.configure("key-load-delay", "0");
        admin.awaitInfo("persistence", "loading:0");
        if (reload.isPresent()) {
            reload.get().close();
            reload = Optional.empty();
            try (RedisConnection connection = admin.open()) {
                connection.ask("SELECT", FILLED_DATABASE);
                connection.ask("FLUSHDB");
            }
            delete(snapshot()); // the state "unable to save its data" creates a directory with this name
        }
        admin.ask("REPLICAOF", "NO", "ONE");
        admin.configure("replica-serve-stale-data", "yes");
        admin.configure("min-replicas-to-write", "0");
        admin.configure("maxmemory", "0");
        admin.configure("save", "");
        removeObstacle();
        setUser(client.definition());
    }

    private void setUser(List<String> words) {
        List<String> command = new ArrayList<>(List.of("ACL", "SETUSER", client.name()));
        command.addAll(words);
        admin.ask(command.toArray(String[]::new));
    }

    private static Intervention state(String what, Runnable bringAbout) {
        return new Intervention(what, name -> bringAbout.run());
    }

    private void becomeReplica() {
        admin.ask("REPLICAOF", LocalPort.HOST, PORT_OF_NOBODY);
    }

    private void becomeDisconnectedReplica() {
        admin.configure("replica-serve-stale-data", "no");
        becomeReplica();
    }

    /**
     * Creates a directory with the name of the snapshot, so that the server cannot rename its temporary file to it.
     * File permissions would not stop a server that runs as root.
     */
    private void failToSave() {
        try {
            obstacle = Optional.of(Files.createDirectory(snapshot()));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        admin.configure("save", "3600 1");
        admin.ask("BGSAVE");
        // without this, the status below could be that of an earlier snapshot
        admin.awaitInfo("persistence", "rdb_bgsave_in_progress:0");
        admin.awaitInfo("persistence", "rdb_last_bgsave_status:err");
    }

    private void removeObstacle() {
        obstacle.ifPresent(RedisRefusals::delete);
        obstacle = Optional.empty();
    }

    private Path snapshot() {
        return admin.server().directory().resolve("dump.rdb");
    }

    private static void delete(Path file) {
        try {
            Files.deleteIfExists(file);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /**
     * Starts a reload on a connection that stays open, because the server answers DEBUG RELOAD only after it. Other
     * clients get an error meanwhile.
     */
    private void load() {
        RedisConnection connection = admin.open();
        reload = Optional.of(connection);
        connection.ask("SELECT", FILLED_DATABASE);
        connection.ask("EVAL", FILL, "0");
        connection.ask("CONFIG", "SET", "key-load-delay", LOADING_MICROS);
        connection.send("DEBUG", "RELOAD");
        admin.awaitInfo("persistence", "loading:1");
    }

    private void requirePassword() {
        setUser(List.of("resetpass", ">unknown-to-clients"));
        // an open connection stays authenticated
        admin.ask("CLIENT", "KILL", "USER", client.name());
    }
}

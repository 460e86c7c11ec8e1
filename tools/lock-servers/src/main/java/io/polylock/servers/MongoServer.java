// SPDX-License-Identifier: Apache-2.0
package io.polylock.servers;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Starts a real MongoDB server for this JVM, on a free port of 127.0.0.1. Tests can pause, kill and restart it.
 *
 * <p>The server is {@code bin/mongod} in the setting {@code POLYLOCK_MONGODB_HOME}, or else {@code mongod} on the PATH.
 * The caller supplies the driver, {@code org.mongodb:mongodb-driver-sync}. Clients use the database {@code polylock}
 * without a login. The server and its files are gone after {@link #close()}, or when the JVM ends, also if it is
 * killed. Thread-safe.
 */
public final class MongoServer implements LockServer {

    private enum Role {
        STANDALONE,
        ONLY_MEMBER,
        MEMBER,
        ROUTER
    }

    private static final List<String> REPLICATION = replication(MongoAdmin.REPLICA_SET);

    private final Role role;
    private final Optional<ClockPreload> clock;
    private final ServerLifecycle<MongoProcess> lifecycle;
    private final MongoAdmin admin;

    private MongoServer(Role role, Optional<ClockPreload> clock, List<String> options) {
        Path program = role == Role.ROUTER ? routerProgram() : MongoProcess.findProgram();
        this.role = role;
        this.clock = clock;
        this.lifecycle = new ServerLifecycle<>(
                "MongoDB",
                LocalPort::findFree,
                (at, offset) -> MongoProcess.start(at, program, options, clock, offset));
        this.admin = new MongoAdmin(LocalPort.HOST + ":" + lifecycle.port());
    }

    /**
     * Returns the server for the tests. This is the one at the URL in the system property {@code polylock.mongodb.url}
     * or the environment variable {@code POLYLOCK_MONGODB_URL}. Otherwise it is a container if {@code
     * polylock.servers} or {@code POLYLOCK_SERVERS} is {@code docker}, or else a new server.
     *
     * @throws IllegalArgumentException if a setting is wrong
     * @throws IllegalStateException as for {@link #start}, or if Docker does not start it
     */
    public static LockServer forTests() {
        return ExternalServer.mongoDb().or(DockerServer::mongoDb).orElseGet(MongoServer::start);
    }

    /**
     * Starts a replica set of one node, and returns when it accepts writes.
     *
     * @param serverOptions further options of the command line, such as {@code --setParameter=enableTestCommands=1}
     * @throws IllegalStateException if the server does not start; the message has its log, or says what to install or
     *     set
     */
    public static MongoServer start(String... serverOptions) {
        return start(Role.ONLY_MEMBER, Optional.empty(), serverOptions);
    }

    /**
     * Starts a replica set of one node that also accepts TLS on its port. It asks clients for no certificate.
     *
     * @param serverOptions as for {@link #start}
     * @throws IllegalStateException as for {@link #start}
     */
    public static MongoServer startWithTls(TestCertificates certificates, String... serverOptions) {
        return start(Stream.concat(certificates.mongoOptions().stream(), Stream.of(serverOptions))
                .toArray(String[]::new));
    }

    /**
     * Starts a server that belongs to no replica set, and therefore has no change streams.
     *
     * @param serverOptions as for {@link #start}
     * @throws IllegalStateException as for {@link #start}
     */
    public static MongoServer standalone(String... serverOptions) {
        return start(Role.STANDALONE, Optional.empty(), serverOptions);
    }

    /**
     * Starts a node for the replica set {@link MongoAdmin#REPLICA_SET}, which the caller initiates. Its restarts do not
     * wait for an election.
     */
    static MongoServer member(String... serverOptions) {
        return start(Role.MEMBER, Optional.empty(), serverOptions);
    }

    /** Starts the only node of a replica set in a sharded cluster, and returns when it accepts writes. */
    static MongoServer ofCluster(String replicaSet, String clusterRole) {
        List<String> options = new ArrayList<>(replication(replicaSet));
        options.add(clusterRole);
        MongoServer server = new MongoServer(Role.MEMBER, Optional.empty(), options);
        try {
            server.admin.initiate(replicaSet, server.admin.address());
            server.admin.awaitPrimary();
            return server;
        } catch (RuntimeException e) {
            server.close();
            throw e;
        }
    }

    /** Starts a {@code mongos} whose clock can be moved if there is a C compiler. */
    static MongoServer router(String configServers) {
        return new MongoServer(
                Role.ROUTER, ClockPreload.forMongoDb(routerProgram()), List.of("--configdb=" + configServers));
    }

    private static Path routerProgram() {
        return MongoProcess.findProgram().resolveSibling("mongos");
    }

    private static List<String> replication(String replicaSet) {
        return List.of("--replSet=" + replicaSet, "--oplogSize=64");
    }

    /** Starts a replica set of one node whose clock can be moved if there is a C compiler. */
    static MongoServer startWithMovableClock(String... serverOptions) {
        return start(Role.ONLY_MEMBER, ClockPreload.forMongoDb(MongoProcess.findProgram()), serverOptions);
    }

    private static MongoServer start(Role role, Optional<ClockPreload> clock, String[] serverOptions) {
        List<String> options = new ArrayList<>(role == Role.STANDALONE ? List.of() : REPLICATION);
        options.addAll(List.of(serverOptions));
        MongoServer server = new MongoServer(role, clock, options);
        try {
            server.initiate();
            return server;
        } catch (RuntimeException | LinkageError e) {
            server.close();
            throw e;
        }
    }

    private void initiate() {
        if (role == Role.ONLY_MEMBER) {
            admin.initiate(admin.address());
        }
        awaitElection();
    }

    /** Waits until the only node of a replica set accepts writes. */
    void awaitElection() {
        if (role == Role.ONLY_MEMBER) {
            admin.awaitPrimary();
        }
    }

    /** The port of the server. It never changes. */
    public int port() {
        return lifecycle.port();
    }

    /** The URL of the database {@code polylock}. It ends with the option {@code directConnection=true}. */
    @Override
    public String url() {
        return admin.url();
    }

    /** The URL of a server at a port, such as that of a proxy. */
    static String urlAt(int port) {
        return new MongoAdmin(LocalPort.HOST + ":" + port).url();
    }

    /**
     * Runs a command in the database {@code admin}, without a login and without TLS.
     *
     * @param json the command, such as {@code {replSetStepDown: 10, force: true}}
     * @return the answer as JSON
     * @throws IllegalStateException if the command fails, or has no answer within a minute
     */
    public String admin(String json) {
        return admin.run(json).toJson();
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
     * Stops the server (SIGSTOP). The operating system still accepts connections, but no request is answered, and
     * leases go on expiring. Does nothing if the server is paused.
     *
     * @throws IllegalStateException if the server is killed or closed
     */
    public void pause() {
        lifecycle.withProcess(ServerProcess::pause);
    }

    /**
     * Continues the server (SIGCONT), which then answers the requests that have arrived. Does nothing if the server is
     * not paused.
     *
     * @throws IllegalStateException if the server is killed or closed
     */
    public void resume() {
        lifecycle.withProcess(ServerProcess::resume);
    }

    /**
     * Kills the server, also a paused one. It then refuses connections. Its files stay until {@link #restartEmpty()} or
     * {@link #close()}. Does nothing if the server is killed.
     *
     * @throws IllegalStateException if the server is closed
     */
    public void kill() {
        lifecycle.kill();
    }

    /**
     * Starts a killed server again, on the same port and with all data in its journal, and returns when it accepts
     * writes.
     *
     * @throws IllegalStateException if the server is not killed, or does not start
     */
    public void restart() {
        lifecycle.restart();
        awaitElection();
    }

    /**
     * Starts a killed server again, on the same port and without data, and returns when it accepts writes.
     *
     * @throws IllegalStateException if the server is not killed, or does not start
     */
    public void restartEmpty() {
        lifecycle.restartEmpty();
        initiate();
    }

    @Override
    public void close() {
        lifecycle.close();
    }

    ServerLifecycle<MongoProcess> lifecycle() {
        return lifecycle;
    }

    MongoAdmin admin() {
        return admin;
    }

    /** Returns true if {@link ServerLifecycle#jumpClock} works. */
    boolean hasMovableClock() {
        return clock.isPresent();
    }

    @Override
    public String toString() {
        return lifecycle.toString();
    }
}

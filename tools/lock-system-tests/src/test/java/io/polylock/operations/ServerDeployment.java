// SPDX-License-Identifier: Apache-2.0
package io.polylock.operations;

import io.polylock.servers.RedisServer;
import java.time.Duration;
import java.util.stream.Stream;

/**
 * One Redis server that restarts. The late client starts before that, because a manager that has never seen the former server cannot
 * tell the restarted one from a new one, and grants at once.
 */
final class ServerDeployment implements Deployment {

    private static final Duration AGE_OF_SNAPSHOT = Duration.ofSeconds(1);
    private static final Duration DOWNTIME = Duration.ofSeconds(1);

    private final RedisServer server = RedisServer.start(RedisClients.SERVER_OPTIONS);
    private final String scheme;

    ServerDeployment(String scheme) {
        this.scheme = scheme;
    }

    void restartEmpty(Trial trial) {
        openClient(trial);
        crash();
        server.restartEmpty();
    }

    void restartFromSnapshot(Trial trial) {
        openClient(trial);
        server.ask("SAVE");
        Trial.take(AGE_OF_SNAPSHOT);
        crash();
        server.restart();
    }

    private static void openClient(Trial trial) {
        trial.openClient();
        trial.awaitGrants();
        trial.markStart();
    }

    private void crash() {
        server.kill();
        Trial.take(DOWNTIME);
    }

    @Override
    public String url() {
        return RedisClients.url(scheme, server.port());
    }

    @Override
    public int clientConnections() {
        return RedisClients.connections(Stream.of(server));
    }

    @Override
    public void close() {
        server.close();
    }
}

// SPDX-License-Identifier: Apache-2.0
package io.polylock.operations;

import io.polylock.servers.PgBouncer;
import io.polylock.servers.PostgresServer;
import java.time.Duration;

/** PostgreSQL behind PgBouncer, and the restart that the manual of PgBouncer describes. */
final class PgBouncerDeployment implements Deployment {

    /** The default of PgBouncer. */
    private static final int POOL_SIZE = 20;

    private final PostgresServer server = PostgresServer.start();
    private final PgBouncer proxy = PgBouncer.start(server, POOL_SIZE);
    private final Address address = new Address(proxy.port());

    PgBouncerDeployment() {
        DatabaseDeployment.createTable(url());
    }

    void restartBehindPause(Trial trial) {
        proxy.pause();
        trial.openClient();
        server.kill();
        Trial.take(Duration.ofSeconds(5));
        server.restart();
        proxy.resume();
    }

    @Override
    public String url() {
        return proxy.urlAt(address.port());
    }

    @Override
    public int clientConnections() {
        return address.connections();
    }

    @Override
    public void close() {
        try (server;
                proxy) {
            address.close();
        }
    }
}

// SPDX-License-Identifier: Apache-2.0
package io.polylock.jdbc.internal.postgresql;

import static org.assertj.core.api.Assertions.assertThat;

import io.polylock.LockManager;
import io.polylock.jdbc.Outages;
import io.polylock.servers.PostgresServer;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.util.Properties;
import javax.net.SocketFactory;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** A URL whose options tell a socket factory where the server is, as for Google Cloud SQL. */
@Tag("gate")
class SocketFactoryIT {

    /** Ignores the address of the URL. */
    public static final class ToInstance extends SocketFactory {

        private final Properties options;

        public ToInstance(Properties options) {
            this.options = options;
        }

        @Override
        public Socket createSocket() throws IOException {
            String port = options.getProperty("instancePort");
            if (port == null) {
                throw new IOException("the socket factory did not get its option");
            }
            return new Socket(InetAddress.getLoopbackAddress(), Integer.parseInt(port));
        }

        @Override
        public Socket createSocket(String host, int port) throws IOException {
            return createSocket();
        }

        @Override
        public Socket createSocket(String host, int port, InetAddress local, int localPort) throws IOException {
            return createSocket();
        }

        @Override
        public Socket createSocket(InetAddress host, int port) throws IOException {
            return createSocket();
        }

        @Override
        public Socket createSocket(InetAddress host, int port, InetAddress local, int localPort) throws IOException {
            return createSocket();
        }
    }

    @Test
    void theFactoryGetsOptionsThatTheDriverDoesNotKnow() throws SQLException, InterruptedException {
        try (PostgresServer server = PostgresServer.start();
                Admin admin = Admin.of(server)) {
            String url = server.url().replaceFirst("//[^/]*", "//") + "&socketFactory=" + ToInstance.class.getName()
                    + "&instancePort=" + server.port() + "&principal=shop@example.com";
            DriverManager.getConnection(url).close();

            try (LockManager manager = LockManager.open(url + "&polylock.createTable=true")) {
                manager.lock("a").acquire(Outages.PATIENCE).close();

                assertThat(admin.number("SELECT count(*) FROM pg_stat_activity WHERE application_name = 'polylock'"))
                        .isPositive();
            }
        }
    }
}

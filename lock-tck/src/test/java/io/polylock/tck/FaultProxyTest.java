// SPDX-License-Identifier: Apache-2.0
package io.polylock.tck;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

class FaultProxyTest {

    private static final int CLIENTS = 40;
    private static final int READ_MILLIS = 30_000;

    private final LineServer server = LineServer.start();
    private final FaultProxy proxy = FaultProxy.to("127.0.0.1", server.port());
    private final ExecutorService clients = Executors.newCachedThreadPool();

    @AfterEach
    void stop() {
        proxy.close();
        server.close();
        clients.shutdownNow();
    }

    @Test
    void aCutSparesTheConnectionsThatReplaceTheBrokenOnes() throws Exception {
        List<Future<Socket>> replacements = new ArrayList<>();
        for (int i = 0; i < CLIENTS; i++) {
            Socket first = connect();
            replacements.add(clients.submit(() -> connectAfterEndOf(first)));
        }

        proxy.cut();

        for (Future<Socket> replacement : replacements) {
            try (Socket socket = replacement.get()) {
                socket.getOutputStream().write((LineServer.LOGIN + "\n").getBytes(UTF_8));
                assertReceives(socket, "WELCOME");
            }
        }
    }

    private Socket connectAfterEndOf(Socket first) throws IOException {
        try (first) {
            assertThat(first.getInputStream().read()).isNegative();
        } catch (IOException reset) {
            // the usual end of a connection that was cut
        }
        return connect();
    }

    private Socket connect() throws IOException {
        Socket socket = new Socket(InetAddress.getLoopbackAddress(), proxy.port());
        socket.setSoTimeout(READ_MILLIS);
        assertReceives(socket, LineServer.GREETING);
        return socket;
    }

    private static void assertReceives(Socket socket, String line) throws IOException {
        byte[] expected = (line + System.lineSeparator()).getBytes(UTF_8);
        assertThat(socket.getInputStream().readNBytes(expected.length)).isEqualTo(expected);
    }
}

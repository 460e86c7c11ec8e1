// SPDX-License-Identifier: Apache-2.0
package io.polylock.redisson;

import static io.polylock.servers.testing.TestRequests.fresh;
import static io.polylock.servers.testing.TestRequests.granted;
import static io.polylock.servers.testing.TestRequests.token;
import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;

import io.polylock.servers.LogCapture;
import io.polylock.servers.RedisServer;
import io.polylock.servers.RedisServerOptions;
import io.polylock.spi.LockBackend;
import io.polylock.tck.FaultProxy;
import io.polylock.tck.RequestReader;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Function;
import java.util.logging.Level;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Redisson reports a proxy that closes the connection at a command like a server that is slow to answer it. */
@Tag("gate")
@Timeout(60)
class CommandProbeIT {

    private final RedisServer master = RedisServer.start();
    private final RedisServer replica = RedisServer.start(
            RedisServerOptions.DEFAULTS.withConfigLine("replicaof " + master.host() + " " + master.port()));

    @AfterEach
    void stop() {
        replica.close();
        master.close();
    }

    @ParameterizedTest
    @ValueSource(strings = {"INFO", "WAIT"})
    void aSlowAnswerIsNoRefusal(String command) throws IOException {
        List<String> warnings = warningsBehind(request -> {
            if (request.contains("\n" + command + "\r")) {
                LockSupport.parkNanos(Duration.ofMillis(500).toNanos());
            }
            return RequestReader.Kind.UPKEEP;
        });

        assertThat(warnings).isEmpty();
    }

    @ParameterizedTest
    @CsvSource({"INFO, permit INFO", "WAIT, does not permit WAIT"})
    void aProxyThatClosesTheConnectionGetsLocksWithAWarning(String command, String warning) throws IOException {
        List<String> warnings = warningsBehind(request ->
                request.contains("\n" + command + "\r") ? RequestReader.Kind.END : RequestReader.Kind.UPKEEP);

        assertThat(warnings).singleElement().asString().contains(warning);
    }

    private List<String> warningsBehind(Function<String, RequestReader.Kind> filter) throws IOException {
        master.awaitAcknowledgingReplicas();
        RequestReader reader = (in, copy) -> {
            byte[] bytes = new byte[16_384];
            int length = in.read(bytes);
            if (length < 0) {
                return RequestReader.Kind.END;
            }
            copy.write(bytes, 0, length);
            return filter.apply(new String(bytes, 0, length, ISO_8859_1));
        };
        try (FaultProxy proxy = FaultProxy.on(
                        new ServerSocket(), () -> new InetSocketAddress(master.host(), master.port()), () -> reader);
                LogCapture warnings = LogCapture.of(Level.WARNING);
                LockBackend backend = RedissonFixture.openPatiently("redis://127.0.0.1:" + proxy.port())) {
            granted(backend, fresh("first"));
            token(backend.tryAcquire(fresh("second")));
            return warnings.messages();
        }
    }
}

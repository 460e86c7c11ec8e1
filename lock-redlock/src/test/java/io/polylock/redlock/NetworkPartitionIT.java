// SPDX-License-Identifier: Apache-2.0
package io.polylock.redlock;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.polylock.servers.RedisServer;
import io.polylock.spi.LockBackend;
import io.polylock.spi.LockName;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import redis.clients.jedis.RedisClient;

/**
 * A client in a network namespace of its own is disconnected from some of five Redis servers, and another client is not. Needs
 * root on Linux. The namespace has no name, so it ends with the client's process, and with it the virtual network link.
 */
@Tag("root")
@Tag("long")
class NetworkPartitionIT {

    /** In a range that is reserved for network tests. */
    private static final String NETWORK = "198.18.77.";

    private static final String LINK = "polylock0";
    private static final String UNUSED_MAC_ADDRESS = "02:00:00:00:00:01";
    private static final long SECONDS = 30;

    private final QuorumFixture quorum = QuorumFixture.start(5);
    private Process client;
    private BufferedReader answers;

    private static String address(int node) {
        return NETWORK + (node + 1);
    }

    @BeforeEach
    void connect() throws Exception {
        String nodes = IntStream.range(0, 5)
                .mapToObj(i -> address(i) + ":" + quorum.server(i).port())
                .collect(Collectors.joining(","));
        client = new ProcessBuilder(
                        "unshare",
                        "--net",
                        Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                        "-cp",
                        System.getProperty("java.class.path"),
                        RemoteClient.class.getName(),
                        "redlock://" + nodes)
                .redirectError(ProcessBuilder.Redirect.INHERIT)
                .start();
        answers = new BufferedReader(new InputStreamReader(client.getInputStream(), UTF_8));
        assertThat(answer()).isEqualTo(RemoteClient.READY); // so its namespace exists
        run("ip", "link", "add", LINK, "type", "veth", "peer", "name", "eth0", "netns", "" + client.pid());
        for (int i = 0; i < 5; i++) {
            run("ip", "address", "add", address(i) + "/24", "dev", LINK);
        }
        run("ip", "link", "set", LINK, "up");
        runInNamespace("ip", "address", "add", NETWORK + "99/24", "dev", "eth0");
        runInNamespace("ip", "link", "set", "eth0", "up");
        for (int i = 0; i < 5; i++) {
            RedisServer server = quorum.server(i);
            try (RedisClient admin = RedisClient.create(server.host(), server.port())) {
                admin.configSet("protected-mode", "no");
                admin.configSet("bind", server.host() + " " + address(i));
            }
        }
    }

    /** Connects all nodes again, because the namespace exists until its connections have sent their data. */
    @AfterEach
    void stop() throws Exception {
        try {
            runInNamespace("ip", "neighbour", "flush", "dev", "eth0", "nud", "permanent");
        } finally {
            client.destroyForcibly();
            quorum.close();
        }
        long start = System.nanoTime();
        while (client.isAlive() || Files.exists(Path.of("/sys/class/net", LINK))) {
            assertThat(System.nanoTime() - start)
                    .as("until the namespace has ended")
                    .isLessThan(TimeUnit.SECONDS.toNanos(SECONDS));
            LockSupport.parkNanos(1_000_000);
        }
    }

    @Test
    void aClientNeedsThreeOfFiveNodesAndDoesNotAffectOtherClients() throws Exception {
        try (LockBackend other = quorum.open()) {
            assertThat(cycle("all")).isEqualTo(RemoteClient.DONE);
            assertThat(RemoteClient.cycle(other, new LockName("all"))).isEqualTo(RemoteClient.DONE);

            disconnect(0);
            disconnect(3);
            for (int i = 0; i < 10; i++) {
                assertThat(cycle("three of five")).isEqualTo(RemoteClient.DONE);
                assertThat(RemoteClient.cycle(other, new LockName("three of five")))
                        .isEqualTo(RemoteClient.DONE);
            }

            disconnect(4);
            for (int i = 0; i < 3; i++) {
                assertThat(cycle("two of five")).isEqualTo(RemoteClient.UNAVAILABLE);
                assertThat(RemoteClient.cycle(other, new LockName("two of five")))
                        .isEqualTo(RemoteClient.DONE);
            }
        }
    }

    /** Sends all packets for a node to an address that does not exist. */
    private void disconnect(int node) throws Exception {
        runInNamespace(
                "ip",
                "neighbour",
                "replace",
                address(node),
                "lladdr",
                UNUSED_MAC_ADDRESS,
                "dev",
                "eth0",
                "nud",
                "permanent");
    }

    private String cycle(String name) throws Exception {
        client.getOutputStream().write((name + "\n").getBytes(UTF_8));
        client.getOutputStream().flush();
        return answer();
    }

    private String answer() throws InterruptedException, ExecutionException, TimeoutException {
        return CompletableFuture.supplyAsync(() -> {
                    try {
                        return String.valueOf(answers.readLine());
                    } catch (IOException e) {
                        return e.toString();
                    }
                })
                .get(SECONDS, TimeUnit.SECONDS);
    }

    private void runInNamespace(String... command) throws Exception {
        List<String> whole = new ArrayList<>(List.of("nsenter", "--net", "--target", "" + client.pid()));
        whole.addAll(List.of(command));
        run(whole.toArray(String[]::new));
    }

    private static void run(String... command) throws Exception {
        Process process = new ProcessBuilder(command)
                .redirectOutput(ProcessBuilder.Redirect.DISCARD)
                .redirectError(ProcessBuilder.Redirect.INHERIT)
                .start();
        assertThat(process.waitFor(SECONDS, TimeUnit.SECONDS)).isTrue();
        assertThat(process.exitValue()).as(String.join(" ", command)).isZero();
    }
}

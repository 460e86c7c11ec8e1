// SPDX-License-Identifier: Apache-2.0
package io.polylock.servers;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.ServerSocket;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.PrimitiveIterator;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

@Tag("tools")
class RedisServerIT {

    private static final Duration LIMIT = Duration.ofSeconds(20);
    private static final Duration SILENCE = Duration.ofMillis(300);
    private static final String URL_PROPERTY = "polylock.redis.url";
    private static final String BINARY_PROPERTY = "polylock.redis.binary";

    private static RedisConnection open(RedisServer server) {
        return new RedisConnection(server.port(), LIMIT);
    }

    private static String ask(RedisServer server, String command) {
        try (RedisConnection connection = open(server)) {
            return String.join(" ", connection.ask(command.split(" ", -1)));
        }
    }

    @AfterEach
    void forgetSettings() {
        System.clearProperty(URL_PROPERTY);
        System.clearProperty(BINARY_PROPERTY);
    }

    @Nested
    class Start {

        @Test
        void returnsAServerThatAnswersAtItsUrl() {
            try (RedisServer server = RedisServer.start()) {
                assertThat(server.url()).isEqualTo("redis://127.0.0.1:" + server.port());
                assertThat(ask(server, "PING")).isEqualTo("PONG");
                assertThat(ProcessState.of(server.pid())).isEqualTo(ProcessState.RUNNING);
            }
        }

        @Test
        void keepsNothingOnDiskByDefault() {
            try (RedisServer server = RedisServer.start();
                    RedisConnection connection = open(server)) {
                assertThat(connection.ask("CONFIG", "GET", "save")).containsExactly("save", "");
                assertThat(connection.ask("CONFIG", "GET", "appendonly")).containsExactly("appendonly", "no");
            }
        }

        @Test
        void asksForThePasswordThatItsUrlHolds() {
            String password = "s3cret: \"p@ss\\w/rd\" +%é";
            try (RedisServer server = RedisServer.start(RedisServerOptions.DEFAULTS.withPassword(password))) {
                assertThatThrownBy(() -> ask(server, "PING")).hasMessageContaining("NOAUTH");
                assertThat(URI.create(server.url()).getUserInfo()).isEqualTo(":" + password);
                assertThat(URI.create(server.url()).getPort()).isEqualTo(server.port());
            }
        }

        @Test
        void appliesConfigLines() {
            RedisServerOptions options = RedisServerOptions.DEFAULTS.withConfigLine("rename-command PING HELLO-THERE");
            try (RedisServer server = RedisServer.start(options)) {
                assertThat(ask(server, "HELLO-THERE")).isEqualTo("PONG");
            }
        }

        @Test
        void takesAnotherPortWhenItsOwnWasTaken() {
            try (RedisServer other = RedisServer.start()) {
                PrimitiveIterator.OfInt ports =
                        IntStream.of(other.port(), LocalPort.findFree()).iterator();
                try (RedisServer server =
                        RedisServer.start(ports::nextInt, RedisServerOptions.DEFAULTS, Optional.empty())) {
                    assertThat(server.port()).isNotEqualTo(other.port());
                    assertThat(ask(server, "PING")).isEqualTo("PONG");
                }
            }
        }

        @Test
        void startsFiveServersAtOnce() throws Exception {
            ExecutorService threads = Executors.newFixedThreadPool(5);
            try {
                List<Future<RedisServer>> starts = Stream.generate(() -> threads.submit(() -> RedisServer.start()))
                        .limit(5)
                        .toList();
                for (Future<RedisServer> start : starts) {
                    ask(start.get(), "SET only-on " + start.get().port());
                }
                for (Future<RedisServer> start : starts) {
                    try (RedisServer server = start.get()) {
                        assertThat(ask(server, "GET only-on")).isEqualTo(Integer.toString(server.port()));
                    }
                }
            } finally {
                threads.shutdownNow();
            }
        }

        @Test
        void isNotCutShortByAnInterrupt() {
            Thread.currentThread().interrupt();
            try (RedisServer server = RedisServer.start()) {
                assertThat(Thread.interrupted()).as("interrupt flag").isTrue();
                assertThat(ask(server, "PING")).isEqualTo("PONG");
            }
        }

        @Test
        void failsAtOnceAndShowsTheLog() {
            RedisServerOptions options = RedisServerOptions.DEFAULTS.withConfigLine("no-such-directive 1");
            long startNanos = System.nanoTime();

            assertThatThrownBy(() -> RedisServer.start(options))
                    .isInstanceOf(IllegalStateException.class)
                    .hasMessageContainingAll("ended before it was ready", "no-such-directive");
            assertThat(Duration.ofNanos(System.nanoTime() - startNanos)).isLessThan(Duration.ofSeconds(5));
        }
    }

    @Nested
    class Pause {

        @Test
        void holdsBackAnswersUntilResumed() {
            try (RedisServer server = RedisServer.start();
                    RedisConnection connection = open(server)) {
                server.pause();
                connection.send("PING");
                CompletableFuture<List<String>> answer = CompletableFuture.supplyAsync(connection::answer);
                assertThat(Await.within(SILENCE, answer::isDone)).isFalse();

                server.resume();
                assertThat(answer.join()).containsExactly("PONG");
            }
        }

        @Test
        void returnsOnceTheProcessIsStoppedAndResumeOnceItRuns() {
            try (RedisServer server = RedisServer.start()) {
                for (int round = 0; round < 50; round++) {
                    server.pause();
                    assertThat(ProcessState.of(server.pid())).isEqualTo(ProcessState.STOPPED);
                    server.resume();
                    assertThat(ProcessState.of(server.pid())).isEqualTo(ProcessState.RUNNING);
                }
            }
        }

        @Test
        void changesNothingTheSecondTime() {
            try (RedisServer server = RedisServer.start()) {
                server.pause();
                server.pause();
                server.resume();
                server.resume();
                assertThat(ask(server, "PING")).isEqualTo("PONG");
            }
        }

        @Test
        void saysAtOnceThatTheServerHasCrashed() {
            try (RedisServer server = RedisServer.start()) {
                crash(server);
                long startNanos = System.nanoTime();
                assertThatThrownBy(server::pause).hasMessageContaining("is ENDED, not STOPPED");
                assertThat(Duration.ofNanos(System.nanoTime() - startNanos)).isLessThan(Duration.ofSeconds(5));
            }
        }
    }

    @Nested
    class Kill {

        @Test
        void endsTheProcessAndRefusesClients() {
            try (RedisServer server = RedisServer.start()) {
                long pid = server.pid();
                Path directory = server.directory();

                server.kill();

                assertThat(ProcessHandle.of(pid)).isEmpty();
                assertThatThrownBy(() -> open(server)).hasMessageStartingWith("Failed to connect");
                server.restartEmpty();
                assertThat(directory).doesNotExist();
            }
        }

        @Test
        void isFollowedByAServerWithTheSameDataWhoseKeysWentOnExpiring() {
            try (RedisServer server = RedisServer.start(RedisServerOptions.DEFAULTS.withAppendOnlyFile())) {
                long pid = server.pid();
                for (int round = 1; round <= 3; round++) {
                    for (int key = 0; key < 100; key++) {
                        ask(server, "SET " + round + ":" + key + " value PX 60000");
                    }
                    ask(server, "SET short value PX 100");
                    server.kill();
                    long killedNanos = System.nanoTime();
                    assertThat(Await.within(LIMIT, () -> System.nanoTime() - killedNanos > 100_000_000))
                            .isTrue();

                    server.restart();

                    assertThat(server.pid()).isNotEqualTo(pid);
                    assertThat(ask(server, "EXISTS short")).isEqualTo("0");
                    assertThat(ask(server, "DBSIZE")).isEqualTo(Integer.toString(100 * round));
                    assertThat(Long.parseLong(ask(server, "PTTL " + round + ":99")))
                            .isBetween(30_000L, 59_900L);
                }
            }
        }

        @Test
        void isFollowedByAnEmptyServerIfNothingWasOnDisk() throws IOException {
            try (RedisServer server = RedisServer.start()) {
                ask(server, "SET key value");
                server.kill();
                server.restart();
                assertThat(ask(server, "EXISTS key")).isEqualTo("0");
                assertThatThrownBy(server::restart).hasMessageContaining("is STARTED, not KILLED");
            }
        }

        @Test
        void staysKilledIfThePortWasTakenMeanwhile() throws IOException {
            try (RedisServer server = RedisServer.start(RedisServerOptions.DEFAULTS.withAppendOnlyFile())) {
                ask(server, "SET key value");
                server.kill();
                try (ServerSocket other = new ServerSocket()) {
                    other.bind(LocalPort.address(server.port()));
                    assertThatThrownBy(server::restart).hasMessageContaining("ddress");
                    assertThatThrownBy(server::pid).hasMessageContaining("is KILLED");
                }
                server.restart();
                assertThat(ask(server, "EXISTS key")).isEqualTo("1");
            }
        }

        @ParameterizedTest
        @EnumSource(Condition.class)
        void isFollowedByAnEmptyServerOnTheSamePort(Condition condition) {
            try (RedisServer server = RedisServer.start()) {
                int port = server.port();
                long pid = server.pid();
                assertThat(ask(server, "SET key value")).isEqualTo("OK");
                assertThat(ask(server, "EXISTS key")).isEqualTo("1");
                condition.bringAbout(server);

                server.kill();
                server.restartEmpty();

                assertThat(server.port()).isEqualTo(port);
                assertThat(server.pid()).isNotEqualTo(pid);
                assertThat(ask(server, "EXISTS key")).isEqualTo("0");
            }
        }

        @Test
        void isEmptyAlsoAfterPersistence() {
            try (RedisServer server = RedisServer.start(RedisServerOptions.DEFAULTS.withConfigLine("appendonly yes"))) {
                assertThat(ask(server, "SET key value")).isEqualTo("OK");
                assertThat(ask(server, "SAVE")).isEqualTo("OK");

                server.kill();
                server.restartEmpty();

                assertThat(ask(server, "EXISTS key")).isEqualTo("0");
            }
        }

        @Test
        void keepsThePassword() {
            try (RedisServer server = RedisServer.start(RedisServerOptions.DEFAULTS.withPassword("secret"))) {
                server.kill();
                server.restartEmpty();
                assertThat(ask(server, "AUTH secret")).isEqualTo("OK");
                assertThatThrownBy(() -> ask(server, "PING")).hasMessageContaining("NOAUTH");
            }
        }

        @Test
        void leavesNoOtherFaultThanRestart() {
            try (RedisServer server = RedisServer.start()) {
                assertThatThrownBy(server::restartEmpty).hasMessageContaining("is STARTED, not KILLED");
                server.kill();
                server.kill();
                assertThatThrownBy(server::pause).hasMessageContaining("is KILLED");
                assertThatThrownBy(server::resume).hasMessageContaining("is KILLED");
                assertThatThrownBy(server::pid).hasMessageContaining("is KILLED");
            }
        }
    }

    @Nested
    class Close {

        @ParameterizedTest
        @EnumSource(Condition.class)
        void leavesNeitherProcessNorFilesNorListener(Condition condition) {
            RedisServer server = RedisServer.start();
            long pid = server.pid();
            Path directory = server.directory();
            assertThat(directory).isNotEmptyDirectory();
            condition.bringAbout(server);

            server.close();

            assertThat(ProcessHandle.of(pid)).isEmpty();
            assertThat(directory).doesNotExist();
            assertThatThrownBy(() -> open(server)).hasMessageStartingWith("Failed to connect");
        }

        @Test
        void leavesNoFilesOfAKilledServer() {
            RedisServer server = RedisServer.start();
            Path directory = server.directory();
            server.kill();
            assertThat(directory).isNotEmptyDirectory();
            server.close();
            assertThat(directory).doesNotExist();
        }

        @Test
        void isFinal() {
            RedisServer server = RedisServer.start();
            server.close();
            server.close();
            assertThatThrownBy(server::pause).hasMessageContaining("is CLOSED");
            assertThatThrownBy(server::kill).hasMessageContaining("is CLOSED");
            assertThatThrownBy(server::restartEmpty).hasMessageContaining("is CLOSED, not KILLED");
        }

        @Test
        void stillWorksAfterASignalToTheWholeProcessGroup() throws IOException {
            RedisServer server = RedisServer.start();
            Path directory = server.directory();
            ProcessHandle guard =
                    ProcessHandle.of(server.pid()).orElseThrow().parent().orElseThrow();

            guard.destroy();

            assertThat(ask(server, "PING")).isEqualTo("PONG");
            server.close();
            assertThat(directory).doesNotExist();
        }
    }

    @Nested
    class TheEndOfTheJvm {

        @TempDir
        private Path temporary;

        @ParameterizedTest
        @ValueSource(strings = {"running", "paused", "restarted"})
        void leavesNothingWhenKilled(String server) throws IOException {
            leavesNothing(server, ChildJvm::kill);
        }

        @ParameterizedTest
        @ValueSource(strings = {"running", "paused"})
        void leavesNothingWhenOrderly(String server) throws IOException {
            leavesNothing(server, ChildJvm::closeInput);
        }

        private void leavesNothing(String server, Consumer<ChildJvm> ending) throws IOException {
            try (ChildJvm jvm = ServerStarter.start(server, List.of("-Djava.io.tmpdir=" + temporary), Map.of())) {
                long pid = Long.parseLong(ServerStarter.printedLine(jvm));
                assertThat(ProcessState.of(pid))
                        .isEqualTo(server.equals("paused") ? ProcessState.STOPPED : ProcessState.RUNNING);
                assertThat(names(temporary)).hasSize(2);

                ending.accept(jvm);

                assertThat(Await.within(LIMIT, () -> ProcessState.of(pid) == ProcessState.ENDED))
                        .as("redis-server %d ended", pid)
                        .isTrue();
                Await.within(LIMIT, () -> names(temporary).isEmpty());
                assertThat(names(temporary)).isEmpty();
            }
        }

        @Test
        void isNotNeededAfterAFailedStart() throws IOException {
            try (ChildJvm jvm = ServerStarter.start("broken", List.of("-Djava.io.tmpdir=" + temporary), Map.of())) {
                assertThat(ServerStarter.printedLine(jvm)).isEqualTo("refused");
                assertThat(names(temporary)).singleElement().asString().contains("binary");
            }
        }
    }

    @Nested
    class Settings {

        private static final String URL = "redis://:secret@redis.example:6379/3";

        @Test
        void chooseAnExternalServer() {
            System.setProperty(URL_PROPERTY, URL);
            try (LockServer server = RedisServer.forTests()) {
                assertThat(server).isNotInstanceOf(RedisServer.class);
                assertThat(server.url()).isEqualTo(URL);
            }
        }

        @Test
        void chooseAnExternalServerByTheEnvironment() throws IOException {
            assertThat(urlInChild(List.of(), Map.of("POLYLOCK_REDIS_URL", URL))).isEqualTo(URL);
        }

        @Test
        void arePropertiesFirst() throws IOException {
            String other = "rediss://other.example";
            assertThat(urlInChild(List.of("-D" + URL_PROPERTY + "=" + other), Map.of("POLYLOCK_REDIS_URL", URL)))
                    .isEqualTo(other);
        }

        @Test
        void startAServerWhenBlank() throws IOException {
            assertThat(urlInChild(List.of("-D" + URL_PROPERTY + "="), Map.of("POLYLOCK_REDIS_URL", " ")))
                    .startsWith("redis://127.0.0.1:");
        }

        @Test
        void mustBeDockerOrNothing() {
            System.setProperty("polylock.servers", "podman");
            try {
                assertThatThrownBy(RedisServer::forTests)
                        .isInstanceOf(IllegalArgumentException.class)
                        .hasMessage("POLYLOCK_SERVERS (system property polylock.servers) must be docker, or not set,"
                                + " but was podman");
            } finally {
                System.clearProperty("polylock.servers");
            }
        }

        @Test
        void areRefusedWithoutShowingThePassword() throws IOException {
            System.setProperty(URL_PROPERTY, "http://:secret@redis.example");
            assertThatThrownBy(RedisServer::forTests)
                    .isInstanceOf(IllegalArgumentException.class)
                    .hasMessageContainingAll("POLYLOCK_REDIS_URL", URL_PROPERTY)
                    .hasMessageNotContaining("secret");
        }

        @Test
        void chooseAnotherBinary(@TempDir Path directory) throws IOException {
            Path started = directory.resolve("started");
            Path binary = Files.writeString(
                    directory.resolve("my redis"),
                    "#!/bin/sh\ntouch '%s'\nexec '%s' \"$@\"\n".formatted(started, RedisBinary.command()));
            Files.setPosixFilePermissions(binary, PosixFilePermissions.fromString("rwx------"));
            System.setProperty(BINARY_PROPERTY, binary.toString());

            try (RedisServer server = RedisServer.start()) {
                assertThat(started).exists();
                assertThat(ask(server, "PING")).isEqualTo("PONG");
            }
        }

        @Test
        void nameTheBinaryThatIsMissing() throws IOException {
            System.setProperty(BINARY_PROPERTY, "no-such-redis-server");
            assertThatThrownBy(RedisServer::start)
                    .isInstanceOf(IllegalStateException.class)
                    .hasMessageContainingAll("no-such-redis-server", "ended before it was ready");
        }

        private static String urlInChild(List<String> jvmOptions, Map<String, String> environment) throws IOException {
            try (ChildJvm jvm = ServerStarter.start("url", jvmOptions, environment)) {
                return ServerStarter.printedLine(jvm);
            }
        }
    }

    /** The states of a server before the test kills or closes it. */
    enum Condition {
        RUNNING,
        PAUSED,
        CRASHED;

        void bringAbout(RedisServer server) {
            switch (this) {
                case RUNNING -> {}
                case PAUSED -> server.pause();
                case CRASHED -> crash(server);
            }
        }
    }

    private static void crash(RedisServer server) {
        long pid = server.pid();
        ProcessHandle.of(pid).orElseThrow().destroyForcibly();
        assertThat(Await.within(LIMIT, () -> ProcessState.of(pid) == ProcessState.ENDED))
                .isTrue();
    }

    private static List<String> names(Path directory) {
        try (Stream<Path> entries = Files.list(directory)) {
            return entries.map(entry -> entry.getFileName().toString()).toList();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}

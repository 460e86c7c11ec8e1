// SPDX-License-Identifier: Apache-2.0
package io.polylock.servers;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.ServerSocket;
import java.net.SocketTimeoutException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.PrimitiveIterator;
import java.util.Properties;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

@Tag("tools")
class PostgresServerIT {

    private static final Duration LIMIT = Duration.ofSeconds(20);
    private static final int SILENCE_MILLIS = 300;
    private static final String URL_PROPERTY = "polylock.postgres.url";
    private static final String HOME_PROPERTY = "polylock.postgres.home";

    private static Connection open(LockServer server) throws SQLException {
        return DriverManager.getConnection(server.url());
    }

    private static String ask(Connection connection, String sql) throws SQLException {
        try (Statement statement = connection.createStatement()) {
            if (!statement.execute(sql)) {
                return "";
            }
            try (ResultSet rows = statement.getResultSet()) {
                return rows.next() ? rows.getString(1) : "";
            }
        }
    }

    private static String ask(LockServer server, String sql) throws SQLException {
        try (Connection connection = open(server)) {
            return ask(connection, sql);
        }
    }

    private final Properties settings = new Properties();

    @BeforeEach
    void rememberSettings() {
        settings.putAll(System.getProperties());
    }

    /** Clears the settings, but keeps those that the build was started with. */
    @AfterEach
    void forgetSettings() {
        System.setProperties(settings);
    }

    @Nested
    class Start {

        @Test
        void returnsAServerThatAnswersAtItsUrl() throws SQLException {
            try (PostgresServer server = PostgresServer.start()) {
                assertThat(server.url())
                        .isEqualTo("jdbc:postgresql://127.0.0.1:" + server.port() + "/polylock?user=polylock");
                assertThat(ask(server, "SELECT 1")).isEqualTo("1");
                assertThat(ProcessState.of(server.pid())).isEqualTo(ProcessState.RUNNING);
            }
        }

        @Test
        void givesItsClientsAnOrdinaryRoleThatMayCreateTables() throws SQLException {
            try (PostgresServer server = PostgresServer.start()) {
                ask(server, "CREATE TABLE mine (a int)");
                assertThat(ask(server, "SELECT count(*) FROM public.mine")).isEqualTo("0");
                assertThat(ask(server, "SELECT rolsuper FROM pg_roles WHERE rolname = current_user"))
                        .isEqualTo("f");
                assertThat(ask(server, "SHOW server_encoding")).isEqualTo("UTF8");
            }
        }

        @Test
        void letsNobodyElseBeSuperuser() throws SQLException {
            try (PostgresServer server = PostgresServer.start();
                    Connection admin = server.connectAsAdmin()) {
                assertThat(ask(admin, "SELECT rolsuper FROM pg_roles WHERE rolname = current_user"))
                        .isEqualTo("t");
                String url = server.url().replace("user=polylock", "user=postgres");
                assertThatThrownBy(() -> DriverManager.getConnection(url + "&password=guessed")
                                .close())
                        .hasMessageContaining("password authentication failed");
            }
        }

        @Test
        void opensNoSocketButThatOfThePort() throws SQLException {
            try (PostgresServer server = PostgresServer.start();
                    Connection admin = server.connectAsAdmin()) {
                assertThat(ask(admin, "SHOW unix_socket_directories")).isEmpty();
                assertThat(ask(admin, "SHOW listen_addresses")).isEqualTo("127.0.0.1");
            }
        }

        @Test
        void appliesSettings() throws SQLException {
            PostgresServerOptions options =
                    PostgresServerOptions.DEFAULTS.with("max_connections=20").with("lock_timeout=1234");
            try (PostgresServer server = PostgresServer.start(options)) {
                assertThat(ask(server, "SHOW max_connections")).isEqualTo("20");
                assertThat(ask(server, "SHOW lock_timeout")).isEqualTo("1234ms");
            }
        }

        @Test
        void refusesSettingsOfItsOwn() {
            assertThatThrownBy(() -> PostgresServerOptions.DEFAULTS.with("Port = 1"))
                    .isInstanceOf(IllegalArgumentException.class)
                    .hasMessageContaining("must not be port");
            assertThatThrownBy(() -> PostgresServerOptions.DEFAULTS.with("port"))
                    .isInstanceOf(IllegalArgumentException.class)
                    .hasMessageContaining("name=value");
        }

        @Test
        void takesAnotherPortWhenItsOwnWasTaken() throws SQLException {
            try (PostgresServer other = PostgresServer.start()) {
                PrimitiveIterator.OfInt ports =
                        IntStream.of(other.port(), LocalPort.findFree()).iterator();
                try (PostgresServer server = PostgresServer.start(
                        ports::nextInt, PostgresServerOptions.DEFAULTS, PostgresHome.find(), Optional.empty())) {
                    assertThat(server.port()).isNotEqualTo(other.port());
                    assertThat(ask(server, "SELECT 1")).isEqualTo("1");
                }
            }
        }

        @Test
        void isNotCutShortByAnInterrupt() throws SQLException {
            Thread.currentThread().interrupt();
            try (PostgresServer server = PostgresServer.start()) {
                assertThat(Thread.interrupted()).as("interrupt flag").isTrue();
                assertThat(ask(server, "SELECT 1")).isEqualTo("1");
            }
        }

        @Test
        void failsAndShowsTheLog() {
            assertThatThrownBy(() -> PostgresServer.start(PostgresServerOptions.DEFAULTS.with("no_such_setting=1")))
                    .isInstanceOf(IllegalStateException.class)
                    .hasMessageContainingAll("ended before it was ready", "no_such_setting");
        }
    }

    @Nested
    class Pause {

        @Test
        void keepsConnectionsOpenAndAnswersBack() throws SQLException {
            try (PostgresServer server = PostgresServer.start();
                    Connection connection = open(server)) {
                connection.setNetworkTimeout(Runnable::run, SILENCE_MILLIS);
                server.pause();
                assertThatThrownBy(() -> ask(connection, "SELECT 1")).hasCauseInstanceOf(SocketTimeoutException.class);

                server.resume();
                assertThat(ask(server, "SELECT 2")).isEqualTo("2");
            }
        }

        @Test
        void stopsAndContinuesEveryProcess() throws SQLException {
            try (PostgresServer server = PostgresServer.start();
                    Connection first = open(server);
                    Connection second = open(server)) {
                List<Long> processes = List.of(server.pid(), backend(first), backend(second));
                for (int round = 0; round < 20; round++) {
                    server.pause();
                    server.pause();
                    assertThat(processes).allMatch(each -> ProcessState.of(each) == ProcessState.STOPPED);
                    server.resume();
                    server.resume();
                    assertThat(processes).allMatch(each -> ProcessState.of(each) == ProcessState.RUNNING);
                }
            }
        }

        @Test
        void canMeanOneConnectionAlone() throws SQLException {
            try (PostgresServer server = PostgresServer.start();
                    Connection paused = open(server);
                    Connection other = open(server)) {
                server.pause(backend(paused));
                paused.setNetworkTimeout(Runnable::run, SILENCE_MILLIS);
                assertThat(ask(other, "SELECT 1")).isEqualTo("1");
                assertThatThrownBy(() -> ask(paused, "SELECT 1")).hasCauseInstanceOf(SocketTimeoutException.class);
            }
        }

        @Test
        void letsOneConnectionGoOn() throws SQLException {
            try (PostgresServer server = PostgresServer.start();
                    Connection paused = open(server)) {
                long backend = backend(paused);
                server.pause(backend);
                server.resume(backend);
                assertThat(ask(paused, "SELECT 1")).isEqualTo("1");
            }
        }

        @Test
        void isForProcessesOfTheServerAlone() {
            try (PostgresServer server = PostgresServer.start()) {
                long other = ProcessHandle.current().pid();
                assertThatThrownBy(() -> server.pause(other)).isInstanceOf(IllegalArgumentException.class);
            }
        }

        private static long backend(Connection connection) throws SQLException {
            return Long.parseLong(ask(connection, "SELECT pg_backend_pid()"));
        }
    }

    @Nested
    class TerminateBackends {

        @Test
        void endsTheConnectionsOfClientsAndLetsThemConnectAgain() throws SQLException {
            try (PostgresServer server = PostgresServer.start();
                    Connection connection = open(server)) {
                assertThat(ask(connection, "SELECT 1")).isEqualTo("1");

                server.terminateBackends();

                assertThatThrownBy(() -> ask(connection, "SELECT 1")).isInstanceOf(SQLException.class);
                assertThat(ask(server, "SELECT 1")).isEqualTo("1");
            }
        }
    }

    @Nested
    class Kill {

        @Test
        void endsTheProcessesAndRefusesClients() throws SQLException {
            try (PostgresServer server = PostgresServer.start();
                    Connection connection = open(server)) {
                long pid = server.pid();
                long backend = Long.parseLong(ask(connection, "SELECT pg_backend_pid()"));

                server.kill();

                assertThat(ProcessState.of(pid)).isEqualTo(ProcessState.ENDED);
                assertThat(ProcessState.of(backend)).isEqualTo(ProcessState.ENDED);
                assertThatThrownBy(() -> open(server)).hasMessageContaining("refused");
                assertThatThrownBy(() -> ask(connection, "SELECT 1")).isInstanceOf(SQLException.class);
            }
        }

        @Test
        void doesNotWaitForWhatIsPaused() throws IOException {
            try (PostgresServer server = PostgresServer.start()) {
                Path log = server.directory().resolve("log");
                server.pause();
                server.kill();
                // the postmaster logs this if it has waited in vain
                assertThat(Files.readString(log)).doesNotContain("issuing SIGKILL");
            }
        }

        @Test
        void isFollowedByAServerWithAllThatWasCommitted() throws SQLException {
            try (PostgresServer server = PostgresServer.start()) {
                ask(server, "CREATE TABLE kept (round int)");
                for (int round = 1; round <= 3; round++) {
                    long pid = server.pid();
                    ask(server, "INSERT INTO kept VALUES (" + round + ")");
                    server.kill();
                    server.restart();
                    assertThat(server.pid()).isNotEqualTo(pid);
                    assertThat(ask(server, "SELECT max(round) FROM kept")).isEqualTo(Integer.toString(round));
                }
            }
        }

        @ParameterizedTest
        @EnumSource(Condition.class)
        void isFollowedByAnEmptyServerOnTheSamePort(Condition condition) throws SQLException {
            try (PostgresServer server = PostgresServer.start()) {
                int port = server.port();
                Path directory = server.directory();
                ask(server, "CREATE TABLE gone (a int)");
                condition.bringAbout(server);

                server.kill();
                server.restartEmpty();

                assertThat(directory).doesNotExist();
                assertThat(server.port()).isEqualTo(port);
                assertThat(ask(server, "SELECT to_regclass('gone')")).isNull();
            }
        }

        @Test
        void staysKilledIfThePortWasTakenMeanwhile() throws IOException, SQLException {
            try (PostgresServer server = PostgresServer.start()) {
                ask(server, "CREATE TABLE kept (a int)");
                server.kill();
                try (ServerSocket other = new ServerSocket()) {
                    other.bind(LocalPort.address(server.port()));
                    assertThatThrownBy(server::restart).hasMessageContaining("on port " + server.port());
                    assertThatThrownBy(server::pid).hasMessageContaining("is KILLED");
                }
                server.restart();
                assertThat(ask(server, "SELECT count(*) FROM kept")).isEqualTo("0");
            }
        }

        @Test
        void leavesNoOtherFaultThanRestart() {
            try (PostgresServer server = PostgresServer.start()) {
                assertThatThrownBy(server::restart).hasMessageContaining("is STARTED, not KILLED");
                assertThatThrownBy(server::restartEmpty).hasMessageContaining("is STARTED, not KILLED");
                server.kill();
                server.kill();
                assertThatThrownBy(server::pause).hasMessageContaining("is KILLED");
                assertThatThrownBy(server::resume).hasMessageContaining("is KILLED");
            }
        }
    }

    @Nested
    class Close {

        @ParameterizedTest
        @EnumSource(Condition.class)
        void leavesNeitherProcessesNorFilesNorListener(Condition condition) throws SQLException {
            PostgresServer server = PostgresServer.start();
            try (Connection connection = open(server)) {
                long pid = server.pid();
                long backend = Long.parseLong(ask(connection, "SELECT pg_backend_pid()"));
                Path directory = server.directory();
                assertThat(directory).isNotEmptyDirectory();
                condition.bringAbout(server);

                server.close();

                assertThat(ProcessState.of(pid)).isEqualTo(ProcessState.ENDED);
                assertThat(Await.within(LIMIT, () -> ProcessState.of(backend) == ProcessState.ENDED))
                        .isTrue();
                assertThat(directory).doesNotExist();
                assertThatThrownBy(() -> open(server)).hasMessageContaining("refused");
            }
        }

        @Test
        void leavesNoFilesOfAKilledServer() {
            PostgresServer server = PostgresServer.start();
            Path directory = server.directory();
            server.kill();
            server.close();
            assertThat(directory).doesNotExist();
        }

        @Test
        void isFinal() {
            PostgresServer server = PostgresServer.start();
            server.close();
            server.close();
            assertThatThrownBy(server::pause).hasMessageContaining("is CLOSED");
            assertThatThrownBy(server::kill).hasMessageContaining("is CLOSED");
            assertThatThrownBy(server::restart).hasMessageContaining("is CLOSED, not KILLED");
        }

        @Test
        void leavesNoSharedMemoryInTheKernel() throws IOException {
            Path segments = Path.of("/proc/sysvipc/shm");
            assumeTrue(Files.exists(segments));
            try (PostgresServer server = PostgresServer.start()) {
                long pid = server.pid();
                assertThat(creators(segments)).contains(pid);
                server.kill();
                assertThat(creators(segments)).doesNotContain(pid);
            }
        }

        private static List<Long> creators(Path segments) throws IOException {
            return Files.readAllLines(segments).stream()
                    .skip(1)
                    .map(line -> Long.valueOf(line.strip().split("\\s+", -1)[4]))
                    .toList();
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
            // the account of the server must be able to read the directory
            Files.setPosixFilePermissions(temporary, PosixFilePermissions.fromString("rwxr-xr-x"));
            try (ChildJvm jvm =
                    ServerStarter.start("postgres-" + server, List.of("-Djava.io.tmpdir=" + temporary), Map.of())) {
                long pid = Long.parseLong(ServerStarter.printedLine(jvm));
                List<Long> processes = Stream.concat(
                                Stream.of(pid),
                                ProcessHandle.of(pid).orElseThrow().children().map(ProcessHandle::pid))
                        .toList();
                assertThat(processes).hasSizeGreaterThan(2);
                assertThat(ProcessState.of(pid))
                        .isEqualTo(server.equals("paused") ? ProcessState.STOPPED : ProcessState.RUNNING);
                assertThat(names(temporary)).isNotEmpty();

                ending.accept(jvm);

                assertThat(Await.within(
                                LIMIT,
                                () -> processes.stream().allMatch(each -> ProcessState.of(each) == ProcessState.ENDED)))
                        .as("all of %s ended", processes)
                        .isTrue();
                Await.within(LIMIT, () -> names(temporary).isEmpty());
                assertThat(names(temporary)).isEmpty();
            }
        }
    }

    @Nested
    class Settings {

        private static final String URL = "jdbc:postgresql://db.example/locks?user=me&password=secret";

        @Test
        void chooseAnExternalServer() {
            System.setProperty(URL_PROPERTY, URL);
            try (LockServer server = PostgresServer.forTests()) {
                assertThat(server).isNotInstanceOf(PostgresServer.class);
                assertThat(server.url()).isEqualTo(URL);
                assertThat(server.toString()).doesNotContain("secret");
            }
        }

        @Test
        void areRefusedWithoutShowingThePassword() {
            System.setProperty(URL_PROPERTY, "postgres://me:secret@db.example");
            assertThatThrownBy(PostgresServer::forTests)
                    .isInstanceOf(IllegalArgumentException.class)
                    .hasMessageContainingAll("POLYLOCK_POSTGRES_URL", URL_PROPERTY, "jdbc:postgresql:")
                    .hasMessageNotContaining("secret");
        }

        @Test
        void chooseOtherPrograms(@TempDir Path directory) throws IOException, SQLException {
            Files.setPosixFilePermissions(directory, PosixFilePermissions.fromString("rwxr-xr-x"));
            Path real = PostgresHome.find();
            Path bin = Files.createDirectory(directory.resolve("bin"));
            for (String program : List.of("initdb", "postgres")) {
                Path script = Files.writeString(
                        bin.resolve(program),
                        "#!/bin/sh\nexec '%s' \"$@\"\n".formatted(PostgresHome.program(real, program)));
                Files.setPosixFilePermissions(script, PosixFilePermissions.fromString("rwxr-xr-x"));
            }
            System.setProperty(HOME_PROPERTY, directory.toString());

            assertThat(PostgresHome.find()).isEqualTo(directory);
            try (PostgresServer server = PostgresServer.start()) {
                assertThat(ask(server, "SELECT 1")).isEqualTo("1");
            }
        }

        @Test
        void nameTheProgramThatIsMissing(@TempDir Path directory) {
            System.setProperty(HOME_PROPERTY, directory.toString());
            assertThatThrownBy(PostgresServer::start)
                    .isInstanceOf(IllegalStateException.class)
                    .hasMessageContaining(
                            directory.resolve("bin").resolve("initdb").toString());
        }
    }

    /** The states of a server before the test kills or closes it. */
    enum Condition {
        RUNNING,
        PAUSED,
        /** One child has crashed, and PostgreSQL restarts the others. */
        CRASHED;

        void bringAbout(PostgresServer server) {
            switch (this) {
                case RUNNING -> {}
                case PAUSED -> server.pause();
                case CRASHED ->
                    ProcessHandle.of(server.pid())
                            .orElseThrow()
                            .children()
                            .findAny()
                            .orElseThrow()
                            .destroyForcibly();
            }
        }
    }

    private static List<String> names(Path directory) {
        try (Stream<Path> entries = Files.list(directory)) {
            return entries.map(entry -> entry.getFileName().toString()).toList();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}

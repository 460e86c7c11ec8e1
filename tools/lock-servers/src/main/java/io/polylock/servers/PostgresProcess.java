// SPDX-License-Identifier: Apache-2.0
package io.polylock.servers;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.BooleanSupplier;
import java.util.stream.LongStream;

/** The processes of one PostgreSQL server: the postmaster and its children, one for each connection. */
final class PostgresProcess implements ServerProcess {

    /*
     * The shell stops the postmaster before it lists the children, so that no child starts or ends meanwhile.
     *
     * The children are killed by SIGKILL, which also ends stopped ones. The postmaster gets SIGQUIT, because after
     * SIGKILL its shared memory would stay in the kernel.
     */
    private static final String SUPERVISE = """
            cd "$directory" || exit
            children() {
              cat "/proc/$pid/task/$pid/children" 2>/dev/null ||
                ps -A -o ppid= -o pid= | while read -r parent child; do
                  [ "$parent" != "$pid" ] || echo "$child"
                done
            }
            each() {
              signal=$1
              shift
              for child in "$@"; do kill -s "$signal" "$child"; done
            }
            end() {
              [ "$pid" ] || return 0
              kill -s STOP "$pid"
              each KILL $(children)
              kill -s QUIT "$pid"
              kill -s CONT "$pid"
              wait "$pid"
              pid=
            }
            start "$@"
            while read -r order only; do
              case $order in
                START) start "$@" ;;
                END) end; echo ended ;;
                INT) kill -s INT "$pid"; wait "$pid"; pid=; echo ended ;;
                STOP) kill -s STOP "$pid"; each STOP $(children); echo stopped ;;
                CONT) each CONT $(children); kill -s CONT "$pid"; echo continued ;;
                ONE-*) for child in $(children); do
                    [ "$child" != "$only" ] || kill -s "${order#ONE-}" "$child"
                  done
                  echo signalled ;;
              esac
            done
            end
            cd /
            # a child that SIGKILL has not ended yet may still make a file
            for attempt in 1 2 3 4 5; do
              rm -rf "$directory" && break
              sleep 1
            done
            """;

    private static final Duration LIMIT = Duration.ofSeconds(10);
    private static final int STATUS_LINE = 7;
    private static final Set<String> ANSWERING = Set.of("ready", "standby");

    /*
     * Keeps all files in the directory: no socket or named shared memory elsewhere. Does not flush to the disk, because
     * written files survive SIGKILL.
     */
    private static final List<String> SETTINGS = List.of(
            "unix_socket_directories=",
            "dynamic_shared_memory_type=mmap",
            "max_connections=200",
            "shared_buffers=32MB",
            "fsync=off",
            "full_page_writes=off");

    private final Path home;
    private final Supervisor supervisor;

    private PostgresProcess(Path home, Supervisor supervisor) {
        this.home = home;
        this.supervisor = supervisor;
    }

    /**
     * Starts PostgreSQL. It may not be ready when this method returns, or may have ended with an error.
     *
     * @param preload the library that moves its clock, if needed
     * @param offset the initial offset of the clock
     */
    static PostgresProcess start(
            int port,
            PostgresTemplate template,
            PostgresServerOptions options,
            Optional<ClockPreload> preload,
            Duration offset) {
        try {
            Path directory = Files.createTempDirectory("polylock-postgres-");
            ServerAccount account = ServerAccount.giveOwnership(directory);
            List<String> server = new ArrayList<>();
            if (preload.isPresent()) {
                Path clock = Supervisor.clockFile(directory);
                ClockPreload.create(clock, offset);
                var _ = ServerAccount.giveOwnership(clock);
                server.addAll(preload.get().command(clock));
            } else {
                server.add(PostgresHome.program(template.home(), "postgres").toString());
            }
            server.addAll(
                    List.of("-D", data(directory).toString(), "-h", LocalPort.HOST, "-p", Integer.toString(port)));
            SETTINGS.forEach(setting -> server.addAll(List.of("-c", setting)));
            options.settings().forEach(setting -> server.addAll(List.of("-c", setting)));
            template.copyInto(directory, account);
            if (options.isStandby()) {
                markAsStandby(directory);
            }
            return new PostgresProcess(
                    template.home(), Supervisor.start(SUPERVISE, directory, account.commandAsAccount(server)));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Makes the server in a directory a standby from its next start on. */
    static void markAsStandby(Path directory) {
        try {
            var _ = ServerAccount.giveOwnership(Files.createFile(data(directory).resolve("standby.signal")));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private static Path data(Path directory) {
        return directory.resolve(PostgresTemplate.DATA);
    }

    @Override
    public Supervisor supervisor() {
        return supervisor;
    }

    @Override
    public boolean isReady() {
        try {
            List<String> lines =
                    Files.readAllLines(data(supervisor.directory()).resolve("postmaster.pid"), StandardCharsets.UTF_8);
            return lines.size() > STATUS_LINE
                    && lines.getFirst().equals(Long.toString(supervisor.pid()))
                    && ANSWERING.contains(lines.get(STATUS_LINE).strip());
        } catch (NoSuchFileException notYet) {
            return false;
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    @Override
    public void pause() {
        signalUntil("STOP", ProcessState.STOPPED);
    }

    @Override
    public void resume() {
        signalUntil("CONT", ProcessState.RUNNING);
    }

    /** Stops the process of one connection. */
    void pause(long backend) {
        signalUntil("ONE-STOP", backend, ProcessState.STOPPED);
    }

    /** Continues the process of one connection. */
    void resume(long backend) {
        signalUntil("ONE-CONT", backend, ProcessState.RUNNING);
    }

    @Override
    public void kill() {
        long[] processes = processes().toArray();
        supervisor.order("END");
        // the shell cannot wait for grandchildren
        await("ended", () -> LongStream.of(processes).allMatch(each -> ProcessState.of(each) == ProcessState.ENDED));
    }

    /** Ends the server in order (fast shutdown), so that its standbys receive all that it has written. */
    void shutDown() {
        supervisor.order("INT");
    }

    /** Repeats the signal, because a child that was starting when the first one was sent has not received it. */
    private void signalUntil(String name, ProcessState expected) {
        await(expected.toString(), () -> {
            supervisor.order(name);
            requireAlive(supervisor.pid());
            return processes().allMatch(each -> isOrEnded(each, expected));
        });
    }

    private void signalUntil(String name, long backend, ProcessState expected) {
        if (processes().skip(1).noneMatch(each -> each == backend)) {
            throw new IllegalArgumentException(backend + " is not a process of " + this);
        }
        supervisor.order(name + " " + backend);
        await(expected.toString(), () -> {
            requireAlive(backend);
            return ProcessState.of(backend) == expected;
        });
    }

    private static boolean isOrEnded(long process, ProcessState expected) {
        ProcessState state = ProcessState.of(process);
        return state == expected || state == ProcessState.ENDED;
    }

    private void requireAlive(long process) {
        if (ProcessState.of(process) == ProcessState.ENDED) {
            throw new IllegalStateException("process " + process + " of " + this + " is ENDED");
        }
    }

    private void await(String what, BooleanSupplier condition) {
        if (!Await.within(LIMIT, condition)) {
            throw new IllegalStateException(this + " is not " + what + " within " + LIMIT);
        }
    }

    /** The pids; that of the postmaster comes first. */
    private LongStream processes() {
        return LongStream.concat(
                LongStream.of(supervisor.pid()),
                ProcessHandle.of(supervisor.pid()).stream()
                        .flatMap(ProcessHandle::children)
                        .mapToLong(ProcessHandle::pid));
    }

    @Override
    public String toString() {
        return "PostgreSQL (" + home + ")";
    }
}

// SPDX-License-Identifier: Apache-2.0
package io.polylock.servers;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/** A process of MariaDB or MySQL. */
final class MySqlProcess implements SingleProcess {

    /** The clients of the test kit need more than the default of 151. */
    static final String MAX_CONNECTIONS = "--max-connections=300";

    /** Writes each commit but does not flush it to the disk, because written files survive SIGKILL. */
    private static final String NO_FLUSH = "--innodb-flush-log-at-trx-commit=2";

    private static final String PID_FILE = "pid";

    /** Prepares the directory of a server, and returns the command that starts it. */
    interface Wrapper {

        Wrapper NONE = (command, directory) -> command;

        List<String> around(List<String> command, Path directory) throws IOException;
    }

    private final MySqlHome home;
    private final Supervisor supervisor;

    private MySqlProcess(MySqlHome home, Supervisor supervisor) {
        this.home = home;
        this.supervisor = supervisor;
    }

    /**
     * Starts the server. It may not be ready when this method returns, or may have ended with an error.
     *
     * @param options further options of the command line
     * @param preload the library that moves its clock, if needed
     * @param offset the initial offset of the clock
     */
    static MySqlProcess start(
            int port,
            MySqlTemplate template,
            List<String> options,
            Wrapper wrapper,
            Optional<ClockPreload> preload,
            Duration offset) {
        try {
            MySqlHome home = template.home();
            Path directory = Files.createTempDirectory("polylock-mysql-");
            Path clock = Supervisor.clockFile(directory);
            preload.ifPresent(used -> ClockPreload.create(clock, offset));
            List<String> command = new ArrayList<>(preload.map(used -> used.command(clock))
                    .orElse(List.of(home.server().toString())));
            command.addAll(home.baseOptions());
            command.addAll(List.of(MAX_CONNECTIONS, NO_FLUSH));
            command.addAll(options);
            // the last value of an option counts, so the caller cannot change these
            command.addAll(List.of(
                    "--bind-address=" + LocalPort.HOST,
                    "--port=" + port,
                    "--socket=",
                    "--datadir=" + template.copyInto(directory),
                    "--tmpdir=" + directory,
                    "--pid-file=" + directory.resolve(PID_FILE)));
            return new MySqlProcess(home, Supervisor.start(SUPERVISE, directory, wrapper.around(command, directory)));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    @Override
    public Supervisor supervisor() {
        return supervisor;
    }

    /** Compares the pid first, because the log may still be that of the process before a restart. */
    @Override
    public boolean isReady() {
        try {
            String pid =
                    Files.readString(supervisor.directory().resolve(PID_FILE)).strip();
            return pid.equals(Long.toString(supervisor.pid()))
                    && supervisor.log().contains("ready for connections");
        } catch (NoSuchFileException notYet) {
            return false;
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** MySQL needs seconds to recover after SIGKILL, and more on a busy machine. */
    @Override
    public Duration startLimit() {
        return Duration.ofSeconds(60);
    }

    @Override
    public String toString() {
        return home.product() + " (" + home.server() + ")";
    }
}

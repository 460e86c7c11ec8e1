// SPDX-License-Identifier: Apache-2.0
package io.polylock.servers;

import java.io.File;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/** A process of {@code mongod} or {@code mongos}. */
final class MongoProcess implements SingleProcess {

    /** Keeps the memory and the files of a server small. */
    static final List<String> SMALL =
            List.of("--wiredTigerCacheSizeGB=0.25", "--setParameter=diagnosticDataCollectionEnabled=false");

    private static final String PROGRAM = "mongod";

    private final Path program;
    private final Supervisor supervisor;

    private MongoProcess(Path program, Supervisor supervisor) {
        this.program = program;
        this.supervisor = supervisor;
    }

    /**
     * The {@code mongod} in the setting {@code POLYLOCK_MONGODB_HOME}, or else the one on the PATH.
     *
     * @throws IllegalStateException if there is none
     */
    static Path findProgram() {
        Optional<String> home = Setting.MONGODB_HOME.value();
        return home.map(directory -> Stream.of(Path.of(directory, "bin")))
                .orElseGet(
                        () -> Stream.of(System.getenv().getOrDefault("PATH", "").split(File.pathSeparator, -1))
                                .map(Path::of))
                .map(directory -> directory.resolve(PROGRAM).toAbsolutePath())
                .filter(Files::isExecutable)
                .findFirst()
                .orElseThrow(() -> new IllegalStateException("There is no mongod "
                        + home.map(directory -> "in " + Path.of(directory, "bin"))
                                .orElse("on the PATH")
                        + ", so install MongoDB, for example the package mongodb of conda-forge, and set "
                        + Setting.MONGODB_HOME + " to the directory above its bin."));
    }

    /**
     * Starts the server. It may not be ready when this method returns, or may have ended with an error.
     *
     * @param options further options of the command line
     * @param preload the library that moves its clock, if needed
     * @param offset the initial offset of the clock
     */
    static MongoProcess start(
            int port, Path program, List<String> options, Optional<ClockPreload> preload, Duration offset) {
        try {
            Path directory = Files.createTempDirectory("polylock-mongodb-");
            Path clock = Supervisor.clockFile(directory);
            preload.ifPresent(used -> ClockPreload.create(clock, offset));
            List<String> command =
                    new ArrayList<>(preload.map(used -> used.command(clock)).orElse(List.of(program.toString())));
            command.addAll(List.of("--bind_ip=" + LocalPort.HOST, "--port=" + port, "--nounixsocket", "--quiet"));
            if (program.endsWith(PROGRAM)) {
                command.add("--dbpath=" + Files.createDirectory(directory.resolve("data")));
                command.addAll(SMALL);
            }
            command.addAll(options);
            return new MongoProcess(program, Supervisor.start(SUPERVISE, directory, command));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    @Override
    public Supervisor supervisor() {
        return supervisor;
    }

    /** Also looks for the pid, because the log may still be that of the process before a restart. A router logs none. */
    @Override
    public boolean isReady() {
        if (!Files.exists(supervisor.directory().resolve("log"))) {
            return false;
        }
        String log = supervisor.log();
        boolean isCurrent = !program.endsWith(PROGRAM) || log.contains("\"pid\":" + supervisor.pid() + ",");
        return isCurrent && log.contains("Waiting for connections");
    }

    /** The recovery after SIGKILL takes seconds, and more on a busy machine. */
    @Override
    public Duration startLimit() {
        return Duration.ofSeconds(90);
    }

    @Override
    public String toString() {
        return "MongoDB (" + program + ")";
    }
}

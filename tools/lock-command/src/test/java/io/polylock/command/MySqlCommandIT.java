// SPDX-License-Identifier: Apache-2.0
package io.polylock.command;

import static org.assertj.core.api.Assertions.assertThat;

import io.polylock.command.InstalledCommand.Result;
import io.polylock.servers.MySqlServer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.DriverManager;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Follows the messages of a new installation until it works on MySQL or MariaDB. */
@Tag("mysql")
@Tag("tools")
class MySqlCommandIT {

    @TempDir
    private Path directory;

    @Test
    void aDriverAndATableAreEnough() throws Exception {
        try (MySqlServer server = MySqlServer.start("--innodb-flush-log-at-trx-commit=1");
                InstalledCommand command =
                        new InstalledCommand(directory, server.urlWithPassword(MySqlServer.PASSWORD))) {
            Path drivers = directory.toRealPath().resolve("drivers");
            Result noDriver = command.script(
                            "cp \"$polylock\" \"$polylock.jar\" . && \"$(pwd -P)/polylock\" run job true")
                    .result();
            assertThat(noDriver.code()).isEqualTo(ExitCodes.RUN_FAILED);
            assertThat(noDriver.err())
                    .hasLineCount(1)
                    .contains("put the jar of ", "into the directory " + drivers + ";");

            Files.copy(driverOf(server), Files.createDirectory(drivers).resolve("driver.jar"));
            Result noTable = command.script("./polylock run job true").result();
            assertThat(noTable.code()).isEqualTo(ExitCodes.RUN_FAILED);
            assertThat(noTable.err())
                    .startsWith("polylock: ")
                    .contains("has no table")
                    .doesNotContain(MySqlServer.PASSWORD);

            server.execute(noTable.err().split("\n", 2)[1].strip());
            Result used = command.script("""
                            env > outside
                            ./polylock run job sh -c '
                                env > inside
                                echo "token $POLYLOCK_TOKEN"
                                POLYLOCK_DRIVERS=drivers "$polylock" ls
                                ./polylock release --force job'
                            """).result();
            String token = used.out().lines().findFirst().orElseThrow().substring("token ".length());
            assertThat(used.out()).containsPattern("job +\\S+ +" + token + " ").contains("lock 'job' is free now");
            assertThat(Files.readAllLines(directory.resolve("inside")))
                    .filteredOn(line -> !line.matches("(POLYLOCK_(NAME|TOKEN|PERMIT|RUN)|_|SHLVL)=.*"))
                    .isSubsetOf(Files.readAllLines(directory.resolve("outside")));
        }
    }

    private static Path driverOf(MySqlServer server) throws Exception {
        return Path.of(DriverManager.getDriver(server.url())
                .getClass()
                .getProtectionDomain()
                .getCodeSource()
                .getLocation()
                .toURI());
    }
}

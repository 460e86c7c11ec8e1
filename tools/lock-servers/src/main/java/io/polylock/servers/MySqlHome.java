// SPDX-License-Identifier: Apache-2.0
package io.polylock.servers;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

/**
 * An installation of MariaDB or MySQL. It finds the programs and knows the options that differ between the products.
 *
 * @param directory the directory above {@code bin}
 * @param server the program of the server
 */
record MySqlHome(Path directory, Path server) {

    private static final String MARIADB = "mariadbd";
    private static final String MYSQL = "mysqld";
    private static final List<String> PROGRAM_DIRECTORIES = List.of("bin", "sbin", "libexec", "scripts");

    /**
     * The installation in the setting {@code POLYLOCK_MYSQL_HOME}, or else MariaDB from its Maven artifact.
     *
     * @throws IllegalStateException if there is none
     */
    static MySqlHome find() {
        return in(Setting.MYSQL_HOME
                .value()
                .map(Path::of)
                .orElseGet(MariaDbArtifact::home)
                .toAbsolutePath());
    }

    /** The installation in a directory. */
    static MySqlHome in(Path directory) {
        // MariaDB comes first, because it may install mysqld as a link
        return new MySqlHome(directory, program(directory, MARIADB, MYSQL));
    }

    private static Path program(Path directory, String... names) {
        return Stream.of(names)
                .flatMap(name -> PROGRAM_DIRECTORIES.stream()
                        .map(each -> directory.resolve(each).resolve(name)))
                .filter(Files::isRegularFile)
                .findFirst()
                .orElseThrow(() -> new IllegalStateException(Setting.MYSQL_HOME + " is " + directory + ", which has no "
                        + String.join(" or ", names) + " in any of " + PROGRAM_DIRECTORIES));
    }

    boolean isMariaDb() {
        return server.endsWith(MARIADB);
    }

    /** The first options of every command. They keep the configuration files of the machine out, and the files small. */
    List<String> baseOptions() {
        return List.of(
                "--no-defaults",
                "--basedir=" + directory,
                "--skip-name-resolve",
                "--character-set-server=utf8mb4",
                "--innodb-buffer-pool-size=64M",
                isMariaDb() ? "--innodb-log-file-size=32M" : "--innodb-redo-log-capacity=32M",
                "--skip-log-bin",
                // MariaDB would create a key at each start, and MySQL would open a second port
                isMariaDb() ? "--skip-ssl" : "--mysqlx=OFF",
                // without this option, the server refuses to run as root
                "--user=" + System.getProperty("user.name"));
    }

    /** The command that creates a data directory and then runs the statements of a file. */
    List<String> initialisation(Path data, Path statements) {
        List<String> command = new ArrayList<>();
        if (isMariaDb()) {
            command.addAll(
                    List.of("sh", program(directory, "mariadb-install-db").toString()));
            // with --user, the script would change the owner of files of the installation
            baseOptions().stream()
                    .filter(option -> !option.startsWith("--user="))
                    .forEach(command::add);
            command.addAll(List.of(
                    "--force",
                    "--skip-test-db",
                    "--auth-root-authentication-method=normal",
                    "--extra-file=" + statements));
        } else {
            command.add(server.toString());
            command.addAll(baseOptions());
            command.addAll(List.of("--initialize-insecure", "--init-file=" + statements));
        }
        command.add("--datadir=" + data);
        command.add("--tmpdir=" + data.getParent()); // a server that starts deletes the temporary tables in its tmpdir
        return command;
    }

    /** The name of the product. */
    String product() {
        return isMariaDb() ? "MariaDB" : "MySQL";
    }
}

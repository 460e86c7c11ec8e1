// SPDX-License-Identifier: Apache-2.0
package io.polylock.servers;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;

/**
 * An initialised data directory that each new server copies, because the initialisation takes seconds. It has a
 * database with two ordinary users, and an administrator with a random password, because an administrator can write
 * files.
 *
 * @param home the installation
 * @param data the data directory
 * @param adminPassword the password of the administrator
 */
record MySqlTemplate(MySqlHome home, Path data, String adminPassword) {

    /** The name of the database, and of the ordinary user without a password. */
    static final String NAME = "polylock";

    static final String USER_WITH_PASSWORD = "guarded";
    static final String ADMIN = "root";

    /** MariaDB creates further administrators without a password, and manages users only after a flush. */
    private static final String MARIADB_PRELUDE = """
            DELETE FROM mysql.global_priv WHERE user = 'root' AND host <> 'localhost';
            FLUSH PRIVILEGES;
            """;

    @SuppressWarnings("InlineFormatString")
    private static final String ACCOUNTS = """
            ALTER USER root@localhost IDENTIFIED BY '%1$s';
            CREATE USER root IDENTIFIED BY '%1$s';
            GRANT ALL ON *.* TO root WITH GRANT OPTION;
            CREATE DATABASE polylock;
            CREATE USER polylock;
            CREATE USER guarded IDENTIFIED BY '%2$s';
            GRANT ALL ON polylock.* TO polylock, guarded;
            """;

    private static final Map<MySqlHome, MySqlTemplate> BY_HOME = new HashMap<>();

    /** The template for an installation. It is created on first use. */
    static synchronized MySqlTemplate of(MySqlHome home) {
        return BY_HOME.computeIfAbsent(home, MySqlTemplate::make);
    }

    /** Copies the data directory into another directory, and returns the copy. */
    Path copyInto(Path directory) {
        var _ = Command.run(List.of("cp", "-R", data.toString(), directory.toString()), directory);
        return directory.resolve(data.getFileName());
    }

    private static MySqlTemplate make(MySqlHome home) {
        try {
            Path scratch = TemporaryDirectory.create("polylock-mysql-template-");
            Path data = scratch.resolve("data");
            String password = UUID.randomUUID().toString();
            String prelude = home.isMariaDb() ? MARIADB_PRELUDE : "";
            Path accounts = Files.writeString(
                    scratch.resolve("accounts.sql"), prelude + ACCOUNTS.formatted(password, MySqlServer.PASSWORD));
            var _ = Command.run(home.initialisation(data, accounts), scratch);
            Files.deleteIfExists(data.resolve("auto.cnf")); // a replica of MySQL needs a UUID of its own
            return new MySqlTemplate(home, data, password);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Does not show the password. */
    @Override
    public String toString() {
        return "the template " + data;
    }
}

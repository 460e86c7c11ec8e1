// SPDX-License-Identifier: Apache-2.0
package io.polylock.servers;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.security.SecureRandom;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;

/**
 * An initialised data directory that each new server copies, because initdb takes half a second. It has an ordinary
 * role with a database, and a superuser with a random password, because a superuser can run programs.
 *
 * @param home the directory with the programs
 * @param data the data directory
 * @param adminPassword the password of the superuser
 */
record PostgresTemplate(Path home, Path data, String adminPassword) {

    /** The name of the ordinary role and of its database. */
    static final String NAME = "polylock";

    static final String ADMIN = "postgres";

    /** The name of the data directory. */
    static final String DATA = "data";

    private static final String ACCESS = """
            host all polylock 127.0.0.1/32 trust
            host replication replicator 127.0.0.1/32 trust
            host all postgres 127.0.0.1/32 scram-sha-256
            """;

    private static final Map<Path, PostgresTemplate> BY_HOME = new HashMap<>();

    /** The template for a home directory. It is created on first use. */
    static synchronized PostgresTemplate of(Path home) {
        PostgresTemplate template = BY_HOME.get(home);
        if (template == null) {
            template = make(home);
            BY_HOME.put(home, template);
        }
        return template;
    }

    /** Copies the data directory into another directory. */
    void copyInto(Path directory, ServerAccount account) {
        var _ = Command.run(
                account.commandAsAccount(List.of("cp", "-R", data.toString(), directory.toString())), directory);
    }

    private static PostgresTemplate make(Path home) {
        try {
            Path scratch = TemporaryDirectory.create("polylock-postgres-template-");
            ServerAccount account = ServerAccount.giveOwnership(scratch);
            Path data = scratch.resolve(DATA);
            initialise(home, scratch, account);
            Files.writeString(data.resolve("pg_hba.conf"), ACCESS, StandardOpenOption.TRUNCATE_EXISTING);
            byte[] secret = new byte[16];
            new SecureRandom().nextBytes(secret);
            String password = HexFormat.of().formatHex(secret);
            var _ = Command.run(
                    account.commandAsAccount(List.of(
                            PostgresHome.program(home, "postgres").toString(),
                            "--single",
                            "-F",
                            "-D",
                            data.toString(),
                            ADMIN)),
                    scratch,
                    """
                    CREATE ROLE polylock LOGIN;
                    CREATE DATABASE polylock OWNER polylock;
                    SET password_encryption = 'scram-sha-256';
                    ALTER ROLE postgres PASSWORD '%s';
                    """.formatted(password));
            return new PostgresTemplate(home, data, password);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private static void initialise(Path home, Path scratch, ServerAccount account) {
        List<String> command = account.commandAsAccount(List.of(
                PostgresHome.program(home, "initdb").toString(),
                "--pgdata=" + DATA,
                "--username=" + ADMIN,
                "--encoding=UTF8",
                "--locale=C",
                "--auth=trust",
                "--wal-segsize=1",
                "--no-sync"));
        var _ = Command.run(command, scratch);
    }

    /** Does not show the password. */
    @Override
    public String toString() {
        return "the template " + data;
    }
}

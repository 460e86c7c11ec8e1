// SPDX-License-Identifier: Apache-2.0
package io.polylock.servers;

import io.polylock.tck.FaultInjector.Intervention;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

/** Puts a PostgreSQL server into states in which it answers, but rejects the requests of a lock. Not thread-safe. */
final class PostgresRefusals {

    /** Raises the error of a full disk, because no test should fill the disk. */
    private static final String FULL = """
            CREATE FUNCTION public.polylock_full() RETURNS trigger LANGUAGE plpgsql AS $$
              BEGIN RAISE EXCEPTION 'could not extend file: No space left on device' USING ERRCODE = '53100'; END $$;
            CREATE TRIGGER polylock_full BEFORE INSERT OR UPDATE OR DELETE ON public.polylock
              FOR EACH STATEMENT EXECUTE FUNCTION public.polylock_full()
            """;

    private final PostgresServer server;
    private final RefusalStates states;

    PostgresRefusals(PostgresServer server, RefusalStates states) {
        this.server = server;
        this.states = states;
    }

    List<Intervention> all() {
        return List.of(
                new Intervention("a standby", name -> becomeStandby()),
                states.state(
                        "a role with a connection limit of 0",
                        "ALTER ROLE polylock CONNECTION LIMIT 0",
                        "ALTER ROLE polylock CONNECTION LIMIT -1"),
                states.state(
                        "a role without the privilege to log in",
                        "ALTER ROLE polylock NOLOGIN",
                        "ALTER ROLE polylock LOGIN"),
                states.state(
                        "a role without permission",
                        "REVOKE ALL ON public.polylock FROM polylock",
                        "GRANT ALL ON public.polylock TO polylock"),
                states.state(
                        "a missing table",
                        "ALTER TABLE public.polylock RENAME TO polylock_away",
                        "ALTER TABLE public.polylock_away RENAME TO polylock"),
                states.state(
                        "a table with a missing column",
                        "ALTER TABLE public.polylock RENAME owner TO owner_away",
                        "ALTER TABLE public.polylock RENAME owner_away TO owner"),
                states.state("a full disk", FULL, "DROP FUNCTION public.polylock_full CASCADE"));
    }

    private void becomeStandby() {
        Path signal = server.directory().resolve(PostgresTemplate.DATA).resolve("standby.signal");
        server.kill();
        try {
            Path created = Files.createFile(signal);
            var _ = ServerAccount.giveOwnership(created);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        states.atEnd(() -> server.administer("SELECT pg_promote()"));
        server.restart();
    }
}

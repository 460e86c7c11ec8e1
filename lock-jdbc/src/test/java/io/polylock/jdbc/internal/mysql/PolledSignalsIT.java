// SPDX-License-Identifier: Apache-2.0
package io.polylock.jdbc.internal.mysql;

import static io.polylock.servers.testing.Eventually.until;
import static io.polylock.servers.testing.HastyRequests.fresh;
import static io.polylock.servers.testing.TestRequests.contended;
import static io.polylock.servers.testing.TestRequests.token;
import static org.assertj.core.api.Assertions.assertThat;

import io.polylock.jdbc.JdbcLockBackend;
import io.polylock.servers.testing.RecordingSignalListener;
import io.polylock.spi.LockBackend;
import io.polylock.spi.LockName;
import io.polylock.spi.LockRequest;
import io.polylock.spi.ReleaseSignals;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** The poll that stands in for release signals. */
@Tag("mysql")
class PolledSignalsIT {

    @RegisterExtension
    static final Database DATABASE = new Database();

    @Test
    void onlyAClientThatWatchesALockMarksItsRow() {
        token(DATABASE.backend("").tryAcquire(fresh("a")));
        JdbcLockBackend other = DATABASE.backend("");

        contended(other.tryAcquire(fresh("a")));
        assertThat(DATABASE.number("SELECT has_waiters FROM polylock")).isZero();

        watch(other, "a");
        contended(other.tryAcquire(fresh("a")));
        assertThat(DATABASE.number("SELECT has_waiters FROM polylock")).isEqualTo(1);
    }

    @Test
    void aReleaseWakesTheOwnCallsAtOnceUnlessAnotherClientWaits() {
        JdbcLockBackend backend = DATABASE.backend("&polylock.pollInterval=5000");
        List<LockRequest> leases = List.of(fresh("wanted"), fresh("alone"));
        leases.forEach(lease -> token(backend.tryAcquire(lease)));
        DATABASE.execute("UPDATE polylock SET has_waiters = 1 WHERE name = 'wanted'");
        RecordingSignalListener wanted = watch(backend, "wanted");
        RecordingSignalListener alone = watch(backend, "alone");

        leases.forEach(backend::release);

        assertThat(alone.awaitRelease()).isTrue();
        assertThat(wanted.pendingReleases()).isZero();
    }

    @Test
    void aNewLeaseIsNotSignalledIfItsRowHasTheMarkAlready() {
        JdbcLockBackend holder = DATABASE.backend("");
        JdbcLockBackend waiting = DATABASE.backend("");
        token(holder.tryAcquire(fresh("marked")));
        token(holder.tryAcquire(fresh("unmarked")));
        RecordingSignalListener marked = watch(waiting, "marked");
        RecordingSignalListener unmarked = watch(waiting, "unmarked");

        for (int poll = 0; poll < 2; poll++) {
            DATABASE.execute("UPDATE polylock SET token = token + 1, has_waiters = (name = 'marked')");
            assertThat(unmarked.awaitRelease()).isTrue();
        }

        assertThat(marked.pendingReleases()).isZero();
    }

    @Test
    void oneStatementPollsAllWatchedLocks() throws SQLException {
        JdbcLockBackend holder = DATABASE.backend("");
        List<LockRequest> leases =
                IntStream.range(0, 50).mapToObj(i -> fresh("lock " + i)).toList();
        leases.forEach(lease -> token(holder.tryAcquire(lease)));
        JdbcLockBackend waiting = DATABASE.backend("");
        List<RecordingSignalListener> listeners = leases.stream()
                .map(lease -> watch(waiting, lease.name().value()))
                .toList();

        Connection blocker = DATABASE.transaction("LOCK TABLES polylock WRITE");
        until(
                Database.PATIENCE,
                () -> DATABASE.number(
                                "SELECT COUNT(*) FROM information_schema.PROCESSLIST WHERE USER = 'polylock' AND LENGTH(INFO) - LENGTH(REPLACE(INFO, ',', '')) > 50")
                        == 1);
        blocker.close();
        leases.forEach(holder::release);

        assertThat(listeners).allMatch(RecordingSignalListener::awaitRelease);
    }

    private static RecordingSignalListener watch(LockBackend backend, String name) {
        RecordingSignalListener listener = new RecordingSignalListener();
        DATABASE.closeLater(backend.feature(ReleaseSignals.class)
                .orElseThrow()
                .watch(new LockName(name), listener, Database.PATIENCE));
        return listener;
    }
}

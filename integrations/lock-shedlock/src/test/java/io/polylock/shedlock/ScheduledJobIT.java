// SPDX-License-Identifier: Apache-2.0
package io.polylock.shedlock;

import static io.polylock.servers.testing.Eventually.until;
import static org.assertj.core.api.Assertions.assertThat;

import io.polylock.LockManager;
import io.polylock.ManagerOptions;
import io.polylock.servers.ChildJvm;
import io.polylock.servers.PostgresServer;
import io.polylock.servers.RedisServer;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.Statement;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import net.javacrumbs.shedlock.core.LockConfiguration;
import net.javacrumbs.shedlock.core.LockProvider;
import net.javacrumbs.shedlock.core.SimpleLock;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Three processes with the same scheduled jobs. */
@Timeout(120)
@Tag("tools")
class ScheduledJobIT {

    private static final Duration LIMIT = Duration.ofSeconds(30);

    private final RedisServer server = RedisServer.start();
    private final List<Node> nodes = new ArrayList<>();

    private record Node(ChildJvm jvm, BlockingQueue<String> answers) {

        static Node start(String... urls) {
            ChildJvm jvm = ChildJvm.start(
                    ChildJvm.SMALL,
                    JobProcess.class,
                    List.of(urls),
                    process -> process.redirectError(ProcessBuilder.Redirect.INHERIT));
            BlockingQueue<String> answers = new LinkedBlockingQueue<>();
            Thread _ = jvm.read(answers::add, () -> {});
            return new Node(jvm, answers);
        }

        /** Lets the schedule of the process trigger a job, and returns whether it ran. */
        String tick(String job) {
            jvm.send(job);
            try {
                return Optional.ofNullable(answers.poll(LIMIT.toSeconds(), TimeUnit.SECONDS))
                        .orElseThrow(() -> new AssertionError("the process did not answer within " + LIMIT));
            } catch (InterruptedException e) {
                throw new AssertionError(e);
            }
        }
    }

    private void startThreeNodes() {
        Stream.generate(() -> Node.start(server.url())).limit(3).forEach(nodes::add);
    }

    @AfterEach
    void stop() {
        nodes.forEach(node -> node.jvm().close());
        server.close();
    }

    @Test
    void aJobRunsOncePerTickAlthoughTheProcessesAskOneAfterAnother() {
        startThreeNodes();
        // The first request of a process takes longer than the others.
        nodes.forEach(node -> node.tick("warm-up-" + node.jvm().process().pid()));

        for (int tick = 0; tick < 3; tick++) {
            Node first = nodes.get(tick);
            until(LIMIT, () -> first.tick(JobProcess.FAST).equals(JobProcess.RAN));
            assertThat(nodes).allMatch(node -> node.tick(JobProcess.FAST).equals(JobProcess.SKIPPED));
        }
    }

    @Test
    void theJobOfAKilledProcessRunsElsewhere() {
        startThreeNodes();
        Node killed = nodes.get(0);
        Node other = nodes.get(1);
        // The first request of a process takes longer than the others.
        assertThat(other.tick(JobProcess.FAST)).isEqualTo(JobProcess.RAN);

        assertThat(killed.tick(JobProcess.HANGING)).isEqualTo(JobProcess.STARTED);
        killed.jvm().kill();

        assertThat(other.tick(JobProcess.HANGING)).isEqualTo(JobProcess.SKIPPED);
        until(LIMIT, () -> other.tick(JobProcess.HANGING).equals(JobProcess.STARTED));
    }

    @Test
    void aMigratingProcessExcludesThoseWithTheOldAndWithTheNewProvider() throws Exception {
        try (PostgresServer database = PostgresServer.start();
                Connection connection = DriverManager.getConnection(database.url());
                Statement sql = connection.createStatement();
                LockManager locks = LockManager.open(server.url(), ManagerOptions.DEFAULTS.withAnswerWithin(LIMIT))) {
            sql.execute(
                    "CREATE TABLE shedlock (name text PRIMARY KEY, lock_until timestamp, locked_at timestamp, locked_by text)");
            Node migrating = Node.start(server.url(), database.url());
            nodes.add(migrating);
            LockConfiguration job = ProviderRules.job(JobProcess.MIGRATING, Duration.ofHours(1), Duration.ZERO);

            for (LockProvider other :
                    List.of(JobProcess.oldProvider(database.url()), new PolylockLockProvider(locks))) {
                SimpleLock running = other.lock(job).orElseThrow();
                assertThat(migrating.tick(JobProcess.MIGRATING)).isEqualTo(JobProcess.SKIPPED);
                running.unlock();

                assertThat(migrating.tick(JobProcess.MIGRATING)).isEqualTo(JobProcess.STARTED);
                assertThat(other.lock(job)).isEmpty();
                assertThat(migrating.tick("end")).isEqualTo(JobProcess.RAN);
            }
        }
    }
}

// SPDX-License-Identifier: Apache-2.0
package io.polylock.operations;

import static org.assertj.core.api.Assertions.assertThat;

import io.polylock.LockManager;
import io.polylock.LockMode;
import io.polylock.servers.RedisServer;
import io.polylock.spi.BackendUrl;
import io.polylock.spi.LockBackend;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Shows that each measure of a trial notices a faulty backend, on a real Redis server that the procedure leaves alone. */
@Tag("failover")
class MeasuresIT {

    private static final Expected EXPECTED = Expected.noHarm(4);

    @Test
    @Execution(ExecutionMode.CONCURRENT)
    void aCorrectBackendPasses() {
        assertThat(violations(Defect.NONE, 1, Defect.NONE)).isEmpty();
    }

    @ParameterizedTest
    @Execution(ExecutionMode.CONCURRENT)
    @CsvSource({
        "FALLING_TOKENS, 1, NONE, tokens out of order",
        "NO_RENEWALS, 1, NO_RENEWALS, leases lost",
        "NO_GRANTS, 5, NONE, no grant for",
        "NO_RELEASES, 1, NONE, free locks refused",
        "FALSE_UNKNOWNS, 15, NONE, undos dropped",
        "NONE, 1, NO_CLOSE, connections left"
    })
    void aFaultyBackendFails(Defect during, int seconds, Defect afterwards, String measure) {
        assertThat(violations(during, seconds, afterwards)).anyMatch(violation -> violation.startsWith(measure));
    }

    /** Each trial has two defects, because it takes long to see that a mode starves. */
    @ParameterizedTest
    @Execution(ExecutionMode.CONCURRENT)
    @CsvSource({"OLD_READ_TOKENS, outdated readers, NO_HOLD_BACK, WRITE", "UNSEEN_READERS, overlaps, NO_READS, READ"})
    void faultyReadLeasesFail(Defect during, String measure, Defect afterwards, LockMode starved) {
        assertThat(violations(during, 5, afterwards))
                .anyMatch(violation -> violation.startsWith(measure))
                .anyMatch(violation -> violation.startsWith("starved") && violation.contains(starved + " of"));
    }

    @Test
    @Execution(ExecutionMode.CONCURRENT)
    void overlapsAreNeverExpected() {
        Result result = run(Defect.SHORT_TTL, 6, Defect.NONE);

        assertThat(EXPECTED.violations(result)).anyMatch(violation -> violation.startsWith("overlaps"));
        assertThat(EXPECTED.losingReleases(60).violations(result))
                .anyMatch(violation -> violation.startsWith("overlaps"));
    }

    @Test
    @Execution(ExecutionMode.CONCURRENT)
    void failedTriesAreExpectedOnlyIfThereMayBeAnOutage() {
        Result result = run(Defect.NO_GRANTS, 1, Defect.NONE);

        assertThat(EXPECTED.violations(result)).noneMatch(violation -> violation.startsWith("tries failed"));
        assertThat(EXPECTED.with(Expected.Tries.MAY_TIME_OUT).violations(result))
                .anyMatch(violation -> violation.startsWith("tries failed"));
    }

    private static List<String> violations(Defect during, int seconds, Defect afterwards) {
        return EXPECTED.violations(run(during, seconds, afterwards));
    }

    private static Result run(Defect during, int seconds, Defect afterwards) {
        AtomicReference<Defect> defect = new AtomicReference<>(Defect.NONE);
        List<LockBackend> backends = new ArrayList<>();
        Row<OneServer> row = new Row<>(
                "Redis",
                during.name(),
                () -> new OneServer(RedisServer.start()),
                (servers, trial) -> {
                    defect.set(during);
                    trial.openClient();
                    Trial.take(Duration.ofSeconds(seconds));
                    defect.set(afterwards);
                },
                EXPECTED);
        try {
            return row.run((url, options) -> {
                LockBackend backend = LockBackend.open(BackendUrl.parse(url));
                backends.add(backend);
                return LockManager.of(new DefectiveBackend(backend, defect::get), options);
            });
        } finally {
            backends.forEach(LockBackend::close);
        }
    }

    private record OneServer(RedisServer server) implements Deployment {
        @Override
        public String url() {
            return server.url();
        }

        @Override
        public int clientConnections() {
            return RedisClients.connections(Stream.of(server));
        }

        @Override
        public void close() {
            server.close();
        }
    }
}

// SPDX-License-Identifier: Apache-2.0
package io.polylock.checks;

import static org.assertj.core.api.Assertions.assertThat;

import io.polylock.Lease;
import io.polylock.LockManager;
import io.polylock.ManagerOptions;
import io.polylock.memory.MemoryLockBackend;
import io.polylock.memory.MemoryStore;
import io.polylock.memory.VirtualClock;
import io.polylock.servers.LogCapture;
import io.polylock.servers.TestCertificates;
import io.polylock.spi.BackendUrl;
import io.polylock.spi.LockBackend;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.logging.Level;
import jdk.jfr.FlightRecorder;
import jdk.jfr.Recording;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** The options of URLs, the events of the Flight Recorder and the logger have the names that the manual shows. */
class DocumentedNamesTest {

    private static final TestCertificates CERTIFICATES = TestCertificates.create();
    private static final String REDIS =
            "prefix=p:&pool=2&clientName=c&connectTimeout=100&replicas=1&replicasWithin=100&retention=1000&restoreWithin=100&evictable=true";
    private static final String REDISSON =
            "pool=2&clientName=c&connectTimeout=100&retention=1000&restoreWithin=100&evictable=true";
    private static final String SENTINEL = "&sentinelUser=u&sentinelPassword=p";
    private static final String QUORUM = "&tokens=unfenced&nodeDeadline=100&maxTtl=60000&maxSkew=50";
    private static final String JDBC =
            "user=u&password=p&polylock.table=a.b&polylock.pool=2&polylock.createTable=false&polylock.retention=60000";

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            memory                            | name?retention=1000
            redis valkey                      | //u:p@127.0.0.1:1/3?{redis}
            rediss valkeys                    | //u:p@127.0.0.1:1/3?{redis}{tls}
            redis+cluster valkey+cluster      | //u:p@127.0.0.1:1,127.0.0.1:2?{redis}
            rediss+cluster valkeys+cluster    | //u:p@127.0.0.1:1,127.0.0.1:2?{redis}{tls}
            redis+sentinel valkey+sentinel    | //u:p@127.0.0.1:1,127.0.0.1:2/service/3?{redis}{sentinel}
            rediss+sentinel valkeys+sentinel  | //u:p@127.0.0.1:1,127.0.0.1:2/service/3?{redis}{sentinel}{tls}
            redisson                          | //u:p@127.0.0.1:1/3?{redisson}
            redissons                         | //u:p@127.0.0.1:1/3?{redisson}{tls}
            redisson                          | {directory}/redisson.yaml?retention=1000&restoreWithin=100&evictable=true
            redlock                           | //u:p@127.0.0.1:1,127.0.0.1:2,127.0.0.1:3/3?{redis}{quorum}
            redlocks                          | //u:p@127.0.0.1:1,127.0.0.1:2,127.0.0.1:3/3?{redis}{quorum}{tls}
            redlock                           | memory:a?retention=1000;memory:b;memory:c;tokens=fenced;nodeDeadline=100;maxTtl=60000;maxSkew=50
            jdbc                              | postgresql://127.0.0.1:1/shop?{jdbc}
            mongodb                           | //u:p@127.0.0.1:1,127.0.0.1:2/shop?replicaSet=r&collection=c&retention=60000
            """)
    void everyUrlIsUnderstoodWithAllItsOptions(String schemes, String rest, @TempDir Path directory)
            throws IOException {
        String password = "Password=" + TestCertificates.PASSWORD.replace(" ", "%20");
        String tls = "&trustStore=" + CERTIFICATES.trustStore() + "&trustStore" + password + "&keyStore="
                + CERTIFICATES.clientKeyStore() + "&keyStore" + password;
        Files.writeString(directory.resolve("redisson.yaml"), "singleServerConfig: {address: 'redis://127.0.0.1:1'}");
        String url = rest.replace("{redis}", REDIS)
                .replace("{redisson}", REDISSON)
                .replace("{sentinel}", SENTINEL)
                .replace("{quorum}", QUORUM)
                .replace("{jdbc}", JDBC)
                .replace("{tls}", tls)
                .replace("{directory}", directory.toString());
        for (String scheme : schemes.split(" ", -1)) {
            LockBackend.open(BackendUrl.parse(scheme + ":" + url)).close();
        }
    }

    @Tag("mysql") // only that profile has the drivers
    @ParameterizedTest
    @ValueSource(strings = {"jdbc:mysql", "jdbc:mariadb"})
    void everyMySqlUrlIsUnderstoodWithAllItsOptions(String scheme) {
        LockBackend.open(BackendUrl.parse(scheme + "://127.0.0.1:1/shop?" + JDBC + "&polylock.pollInterval=100"))
                .close();
    }

    @Test
    void everyFlightRecorderEventHasItsFields() throws Exception {
        List<String> fields;
        try (Recording recording = new Recording();
                LockManager locks = LockManager.open("memory:recorded")) {
            recording.start();
            locks.lock("orders/42").tryAcquire().ifPresent(Lease::close);
            fields = FlightRecorder.getFlightRecorder().getEventTypes().stream()
                    .flatMap(type -> type.getFields().stream().map(field -> type.getName() + "." + field.getName()))
                    .toList();
        }

        assertThat(fields)
                .contains(
                        "io.polylock.Acquired.lockName",
                        "io.polylock.Acquired.waited",
                        "io.polylock.Acquired.wokenBy",
                        "io.polylock.Acquired.fencingToken",
                        "io.polylock.Acquired.leaseId",
                        "io.polylock.Contended.lockName",
                        "io.polylock.Contended.freeIn",
                        "io.polylock.TimedOut.lockName",
                        "io.polylock.TimedOut.waited",
                        "io.polylock.Renewed.lockName",
                        "io.polylock.Failed.lockName",
                        "io.polylock.Failed.outcome",
                        "io.polylock.Failed.waited",
                        "io.polylock.Renewed.margin",
                        "io.polylock.Renewed.ttl",
                        "io.polylock.Renewed.leaseId",
                        "io.polylock.Lost.lockName",
                        "io.polylock.Lost.cause",
                        "io.polylock.Lost.held",
                        "io.polylock.Lost.leaseId",
                        "io.polylock.Released.lockName",
                        "io.polylock.Released.outcome",
                        "io.polylock.Released.held",
                        "io.polylock.Released.leaseId",
                        "io.polylock.Undo.lockName",
                        "io.polylock.Undo.step",
                        "io.polylock.SignalGap.lockName");
    }

    @Test
    void theLoggerHasItsName() throws Exception {
        VirtualClock clock = new VirtualClock();
        try (LogCapture log = LogCapture.of("io.polylock", Level.WARNING);
                LockManager locks = LockManager.of(
                        MemoryLockBackend.of(MemoryStore.on(clock)), ManagerOptions.DEFAULTS.withClock(clock))) {
            assertThat(locks.lock("orders/42").withoutRenewal().tryAcquire()).isPresent();
            clock.advance(Duration.ofMinutes(1));

            assertThat(log.messages()).containsExactly("the lease on lock 'orders/42' is lost: EXPIRED");
        }
    }
}

// SPDX-License-Identifier: Apache-2.0
package io.polylock.micrometer;

import static org.assertj.core.api.Assertions.assertThat;

import io.micrometer.prometheusmetrics.PrometheusConfig;
import io.micrometer.prometheusmetrics.PrometheusMeterRegistry;
import io.polylock.LockBackendException;
import io.polylock.LockEvent.Acquired;
import io.polylock.LockEvent.Failed;
import io.polylock.LockEvent.Lost;
import io.polylock.LockEvent.Released;
import io.polylock.LockEvent.Renewed;
import io.polylock.LockEvent.TimedOut;
import io.polylock.LockEvent.WokenBy;
import io.polylock.LossCause;
import io.polylock.ReleaseOutcome;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.OptionalLong;
import java.util.Set;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** What Prometheus reads after every kind of event for 10,000 locks. */
class PrometheusTest {

    private static final Path DOCUMENT = Path.of(System.getProperty("polylock.root"), "docs", "operations.md");
    private static final Pattern SERIES = Pattern.compile("polylock_[a-z_]+");
    private static final Duration SECOND = Duration.ofSeconds(1);

    private final PrometheusMeterRegistry registry = new PrometheusMeterRegistry(PrometheusConfig.DEFAULT);

    @BeforeEach
    void reportEveryEvent() {
        PolylockMetrics metrics = new PolylockMetrics(registry);
        for (int i = 0; i < 10_000; i++) {
            String name = "orders/" + i;
            metrics.acquired(new Acquired(name, SECOND, WokenBy.FIRST_ASK, OptionalLong.empty(), i));
            metrics.timedOut(new TimedOut(name, SECOND));
            metrics.failed(new Failed(name, LockBackendException.Outcome.UNKNOWN, SECOND));
            metrics.renewed(new Renewed(name, SECOND, SECOND.multipliedBy(30), i));
            for (LossCause cause : LossCause.values()) {
                metrics.lost(new Lost(name, cause, SECOND, i));
            }
            for (ReleaseOutcome outcome : ReleaseOutcome.values()) {
                metrics.released(new Released(name, outcome, SECOND, i));
            }
        }
    }

    @Test
    void tenThousandLocksNeedFewerThanSixtyLines() {
        assertThat(registry.scrape().lines().filter(line -> !line.contains("polylock_errors")))
                .as("lines besides the counters that have no lock")
                .hasSizeLessThan(60);
    }

    @Test
    void theAlertsOfTheDocumentUseSeriesThatExist() throws IOException {
        Set<String> named = SERIES.matcher(Files.readString(DOCUMENT))
                .results()
                .map(MatchResult::group)
                .collect(Collectors.toSet());
        assertThat(named).hasSizeGreaterThan(3);
        assertThat(registry.scrape()).contains(named);
    }
}

// SPDX-License-Identifier: Apache-2.0
package io.polylock.micrometer;

import static org.assertj.core.api.Assertions.assertThat;

import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.Meter;
import io.micrometer.core.instrument.MockClock;
import io.micrometer.core.instrument.Timer;
import io.micrometer.core.instrument.simple.SimpleConfig;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.polylock.LockBackendException;
import io.polylock.LockEvent;
import io.polylock.LockEvent.Acquired;
import io.polylock.LockEvent.Failed;
import io.polylock.LockEvent.Lost;
import io.polylock.LockEvent.Released;
import io.polylock.LockEvent.Renewed;
import io.polylock.LockEvent.TimedOut;
import io.polylock.LockEvent.WokenBy;
import io.polylock.LossCause;
import io.polylock.ReleaseOutcome;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class PolylockMetricsTest {

    private static final Duration SECOND = Duration.ofSeconds(1);
    private static final Duration TTL = Duration.ofSeconds(30);

    private final MockClock clock = new MockClock();
    private final SimpleMeterRegistry registry = new SimpleMeterRegistry(SimpleConfig.DEFAULT, clock);
    private final PolylockMetrics metrics = new PolylockMetrics(registry);

    private static Acquired acquired(String name, long leaseId) {
        return new Acquired(name, SECOND, WokenBy.FIRST_ASK, OptionalLong.empty(), leaseId);
    }

    private Timer timer(String name, String... tags) {
        return registry.get(name).tag("lock", "orders").tags(tags).timer();
    }

    private Counter lost(String cause) {
        return registry.get("polylock.lost")
                .tag("lock", "orders")
                .tag("cause", cause)
                .counter();
    }

    private int leases(String lock) {
        return registry.get("polylock.hold.active")
                .tag("lock", lock)
                .longTaskTimer()
                .activeTasks();
    }

    @Test
    void aGaugeHasTheAgeOfTheOldestLease() {
        metrics.acquired(acquired("orders/1", 1));
        clock.add(TTL);
        metrics.acquired(acquired("orders/2", 2));
        clock.add(SECOND);
        var oldest = registry.get("polylock.hold.oldest").tag("lock", "orders").timeGauge();

        assertThat(oldest.value(TimeUnit.SECONDS)).isEqualTo(31);
        metrics.released(new Released("orders/1", ReleaseOutcome.RELEASED, TTL, 1));
        assertThat(oldest.value(TimeUnit.SECONDS)).isEqualTo(1);
        metrics.released(new Released("orders/2", ReleaseOutcome.RELEASED, SECOND, 2));
        assertThat(oldest.value(TimeUnit.SECONDS)).isZero();
    }

    @Test
    void aCallIsTimedWithItsOutcome() {
        metrics.acquired(acquired("orders/1", 1));
        metrics.timedOut(new TimedOut("orders/2", SECOND.multipliedBy(2)));
        metrics.failed(new Failed("orders/3", LockBackendException.Outcome.UNKNOWN, SECOND.multipliedBy(3)));

        assertThat(timer("polylock.acquire", "outcome", "acquired").totalTime(TimeUnit.SECONDS))
                .isEqualTo(1);
        assertThat(timer("polylock.acquire", "outcome", "timeout").totalTime(TimeUnit.SECONDS))
                .isEqualTo(2);
        assertThat(timer("polylock.acquire", "outcome", "failed").totalTime(TimeUnit.SECONDS))
                .isEqualTo(3);
    }

    @ParameterizedTest
    @CsvSource({"RELEASED, released", "NOT_HELD, not_held", "UNKNOWN, unknown"})
    void aHoldIsTimedWithItsOutcome(ReleaseOutcome outcome, String tag) {
        metrics.released(new Released("orders/1", outcome, SECOND, 1));

        assertThat(timer("polylock.hold", "outcome", tag).totalTime(TimeUnit.SECONDS))
                .isEqualTo(1);
    }

    @Test
    void theAgeOfARenewalIsTheTtlWithoutTheMargin() {
        metrics.renewed(new Renewed("orders/1", Duration.ofSeconds(5), TTL, 1));

        assertThat(timer("polylock.renewal.age").max(TimeUnit.SECONDS)).isEqualTo(25);
    }

    @ParameterizedTest
    @ValueSource(strings = {"closed", "expired", "max_hold", "revoked", "taken", "unreachable"})
    void eachCauseOfALossIsCountedFromZero(String tag) {
        metrics.acquired(acquired("orders/1", 1));
        assertThat(registry.get("polylock.lost").counters()).hasSameSizeAs(LossCause.values());
        assertThat(lost(tag).count()).isZero();

        metrics.lost(new Lost("orders/1", LossCause.valueOf(tag.toUpperCase(Locale.ROOT)), SECOND, 1));
        assertThat(lost(tag).count()).isEqualTo(1);
    }

    @Test
    void theErrorsAreZeroBeforeTheFirstUseOfALock() {
        Counter failed = registry.get("polylock.errors").tag("type", "failed").counter();
        Counter lost = registry.get("polylock.errors").tag("type", "lost").counter();
        assertThat(List.of(failed.count(), lost.count())).containsExactly(0.0, 0.0);

        metrics.failed(new Failed("orders/1", LockBackendException.Outcome.UNKNOWN, SECOND));
        assertThat(List.of(failed.count(), lost.count())).containsExactly(1.0, 0.0);

        metrics.lost(new Lost("jobs/1", LossCause.EXPIRED, SECOND, 1));
        assertThat(List.of(failed.count(), lost.count())).containsExactly(1.0, 1.0);
    }

    @Test
    void aLeaseCountsUntilItsLossOrRelease() {
        metrics.acquired(acquired("orders/1", 1));
        metrics.acquired(acquired("orders/2", 2));
        metrics.acquired(acquired("orders/3", 3));
        assertThat(leases("orders")).isEqualTo(3);

        metrics.lost(new Lost("orders/1", LossCause.EXPIRED, SECOND, 1));
        metrics.released(new Released("orders/1", ReleaseOutcome.NOT_HELD, SECOND, 1));
        assertThat(leases("orders")).isEqualTo(2);

        metrics.released(new Released("orders/2", ReleaseOutcome.RELEASED, SECOND, 2));
        metrics.renewed(new Renewed("orders/2", SECOND, TTL, 2));
        assertThat(leases("orders")).isEqualTo(1);
    }

    @Test
    void listenersOfOneRegistryAddUp() {
        metrics.acquired(acquired("orders/1", 1));
        new PolylockMetrics(registry).acquired(acquired("orders/2", 2));

        assertThat(leases("orders")).isEqualTo(2);
        assertThat(timer("polylock.acquire", "outcome", "acquired").count()).isEqualTo(2);
    }

    @Test
    void aLeaseWithoutEventsCountsForAnHour() {
        metrics.acquired(acquired("orders/1", 1));
        metrics.acquired(acquired("orders/2", 2));
        clock.add(Duration.ofMinutes(59));
        metrics.renewed(new Renewed("orders/2", SECOND, TTL, 2));
        assertThat(leases("orders")).isEqualTo(2);

        clock.add(Duration.ofMinutes(2));
        metrics.acquired(acquired("orders/3", 3));
        assertThat(leases("orders")).isEqualTo(2);
    }

    @Test
    void theTagHasAHundredValuesAndOther() {
        for (int i = 0; i < 10_000; i++) {
            metrics.acquired(acquired("lock-" + i, i));
        }

        Set<String> values = registry.getMeters().stream()
                .map(Meter::getId)
                .flatMap(id -> Stream.ofNullable(id.getTag("lock")))
                .collect(Collectors.toSet());
        assertThat(values).hasSize(101).contains("lock-0", "lock-99", "other");
        assertThat(leases("other")).isEqualTo(9_900);
    }

    @Test
    void aSlashAtTheStartBelongsToTheTag() {
        metrics.acquired(acquired("/jobs/nightly", 1));

        assertThat(leases("/jobs")).isEqualTo(1);
    }

    @Test
    void anIdAfterAColonIsNoPartOfTheTag() {
        SimpleMeterRegistry meters = new SimpleMeterRegistry();
        PolylockMetrics listener = new PolylockMetrics(meters);

        Stream.of("stock:42", "stock:a7:eu", "jobs:daily", "v2:orders/1")
                .forEach(name -> listener.timedOut(new LockEvent.TimedOut(name, Duration.ofSeconds(1))));

        assertThat(meters.get("polylock.acquire").timers())
                .extracting(timer -> timer.getId().getTag("lock"))
                .containsOnly("stock", "jobs:daily", "v2:orders");
    }
}

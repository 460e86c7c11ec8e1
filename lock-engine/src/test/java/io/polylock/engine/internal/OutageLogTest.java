// SPDX-License-Identifier: Apache-2.0
package io.polylock.engine.internal;

import static org.assertj.core.api.Assertions.assertThat;

import io.polylock.Lease;
import io.polylock.LockEvent;
import io.polylock.memory.MemoryStore.Network;
import java.time.Duration;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;

/** What the log of a manager has about an outage that affects many leases. */
class OutageLogTest {

    private static final Duration INTERVAL = Duration.ofSeconds(10);
    private static final String RECOVERY = "the store answers again";

    private final RecordingListener listener = new RecordingListener();

    @AutoClose
    private final EngineFixture fixture = new EngineFixture(listener);

    @AutoClose
    private final LogCapture log = new LogCapture();

    private final List<Lease> leases = IntStream.range(0, 50)
            .mapToObj(number -> fixture.acquire(fixture.manager.lock("job/" + number)))
            .toList();

    @Test
    void failedReleasesAreOneWarningThenASummaryThenTheRecovery() {
        fixture.store.setNetwork(Network.REFUSES);
        leases.forEach(Lease::close);
        assertThat(log.messages()).singleElement().asString().startsWith("releasing lock 'job/0' got no answer");

        fixture.clock.advance(INTERVAL);
        assertThat(log.messages())
                .hasSize(2)
                .last()
                .asString()
                .startsWith("releasing lock 'job/49' got no answer")
                .endsWith(" (and 48 more like it within 10 s)");

        fixture.clock.advance(INTERVAL.multipliedBy(2));
        assertThat(log.messages()).as("no recovery without an answer").hasSize(2);

        fixture.store.setNetwork(Network.UP);
        fixture.clock.advance(INTERVAL.multipliedBy(3));
        assertThat(log.messages()).hasSize(3).endsWith(RECOVERY);
    }

    @Test
    void eachKindHasItsOwnFirstWarningAndListenersGetEveryEvent() {
        fixture.store.setNetwork(Network.REFUSES);
        fixture.clock.advance(EngineFixture.TTL.plus(INTERVAL));

        assertThat(log.messages())
                .filteredOn(line -> line.startsWith("renewing lock"))
                .hasSizeBetween(2, 4);
        assertThat(log.messages())
                .filteredOn(line -> line.contains("is lost: UNREACHABLE"))
                .hasSize(2)
                .last()
                .asString()
                .contains("48 more");
        assertThat(listener.events).filteredOn(LockEvent.Lost.class::isInstance).hasSameSizeAs(leases);
    }

    @Test
    void aStoreThatFailsAgainAndAgainHasNoRecoveryForEachFailure() {
        for (int i = 0; i < leases.size(); i++) {
            fixture.store.setNetwork(i % 2 == 0 ? Network.REFUSES : Network.UP);
            leases.get(i).close();
        }
        assertThat(log.messages()).hasSize(2).endsWith(RECOVERY);

        fixture.clock.advance(INTERVAL.multipliedBy(2));
        assertThat(log.messages()).hasSize(4).endsWith(RECOVERY);
    }

    @Test
    void aClosingManagerLogsItsSummaries() {
        fixture.store.setNetwork(Network.REFUSES);
        leases.forEach(Lease::close);

        fixture.close();

        assertThat(log.messages()).hasSize(2).last().asString().contains("48 more");
    }
}

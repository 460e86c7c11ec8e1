// SPDX-License-Identifier: Apache-2.0
package io.polylock.engine.internal.async;

import static org.assertj.core.api.Assertions.assertThat;

import io.polylock.Lease;
import io.polylock.LockManager;
import io.polylock.ManagerOptions;
import io.polylock.ReleaseOutcome;
import io.polylock.engine.internal.DelayedAnswers;
import io.polylock.engine.internal.DelegatingBackend;
import io.polylock.engine.internal.EngineFixture;
import io.polylock.engine.internal.ScriptedBackend;
import io.polylock.memory.MemoryLockBackend;
import io.polylock.spi.Sharding;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Asynchronous requests while one server of a store with {@link Sharding} is silent. */
class SilentServerAsyncTest {

    private static final Duration WAIT = Duration.ofSeconds(9);
    private static final Duration ROUND_TRIP = Duration.ofMillis(2);

    @AutoClose
    private final EngineFixture fixture = new EngineFixture();

    private volatile Sharding topology = name -> name.value().replaceFirst("/.*", "");

    private final ScriptedBackend store = new ScriptedBackend(MemoryLockBackend.of(fixture.store), fixture.clock);
    private final DelayedAnswers backend = new DelayedAnswers(
            DelegatingBackend.withFeature(store, Sharding.class, name -> topology.serverOf(name)), fixture.clock);
    private final LockManager manager = LockManager.of(
            backend,
            ManagerOptions.DEFAULTS
                    .withLabel("me")
                    .withAnswerWithin(EngineFixture.TIMEOUT)
                    .withCloseGrace(EngineFixture.CLOSE_GRACE)
                    .withClock(fixture.clock)
                    .withConnectWithin(Duration.ZERO));

    @BeforeEach
    void silence() {
        backend.silent = name -> name.value().startsWith("silent/");
        store.onRelease(release -> {
            if (backend.silent.test(store.requestsOfThread.get().getFirst().name())) {
                throw ScriptedBackend.noAnswer();
            }
            return release.get();
        });
    }

    @AfterEach
    void close() throws Exception {
        store.onRelease(Supplier::get);
        fixture.run(() -> {
            manager.close();
            return true;
        });
    }

    private static List<String> names(String server, int count) {
        return IntStream.range(0, count).mapToObj(i -> server + "/" + i).toList();
    }

    private List<CompletableFuture<Lease>> ask(List<String> names) {
        return names.stream().map(name -> manager.lock(name).acquireAsync(WAIT)).toList();
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 5})
    void callsForAnotherServerKeepAllTheirPlaces(int secondsOfSilence) throws Exception {
        var stuck = ask(names("silent", 1_100));
        fixture.clock.advance(Duration.ofSeconds(secondsOfSilence));

        var healthy = ask(names("healthy", 100));
        fixture.clock.advance(ROUND_TRIP);
        assertThat(healthy).allSatisfy(call -> assertThat(call).isCompleted());

        int sent = backend.sent.get();
        fixture.run(() -> manager.acquireAll(names("healthy/all", 100), WAIT))
                .all()
                .forEach(Lease::release);
        assertThat(backend.sent).hasValue(sent + 100);
        assertThat(stuck).noneMatch(CompletableFuture::isDone);
    }

    @Test
    void releasesForAnotherServerAreNotDelayed() {
        names("silent", 300)
                .forEach(name ->
                        fixture.acquire(manager.lock(name)).releaseAsync().isDone());

        var release = fixture.acquire(manager.lock("healthy/1")).releaseAsync();
        fixture.clock.advance(ROUND_TRIP);

        assertThat(release).isCompletedWithValue(ReleaseOutcome.RELEASED);
    }

    @Test
    void allUnknownRequestsAreUndoneAlsoIfTheirServerWasNotKnownAtFirst() {
        Sharding known = topology;
        topology = _ -> "";
        List<String> names = names("silent", 2_000);
        var calls = ask(names);
        fixture.clock.advance(Duration.ZERO);
        topology = known;

        fixture.clock.advance(WAIT);
        assertThat(calls).allMatch(CompletableFuture::isCompletedExceptionally);
        backend.silent = _ -> false;
        fixture.clock.advance(Duration.ofSeconds(10));

        assertThat(names).noneMatch(name -> fixture.manager.holder(name).isPresent());
    }
}

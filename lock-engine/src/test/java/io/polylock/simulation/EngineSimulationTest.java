// SPDX-License-Identifier: Apache-2.0
package io.polylock.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import io.polylock.LockBackendException;
import io.polylock.engine.internal.DelegatingBackend;
import io.polylock.spi.Acquisition;
import io.polylock.spi.BatchRenewal;
import io.polylock.spi.LockBackend;
import io.polylock.spi.LockRequest;
import io.polylock.spi.Ownership;
import io.polylock.spi.RenewResult;
import java.util.Optional;
import java.util.function.UnaryOperator;
import java.util.logging.Level;
import java.util.logging.Logger;
import java.util.stream.LongStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Runs {@code polylock.simulation.seeds} seeds, or the one of {@code polylock.simulation.seed} with its whole trace. */
@Tag("gate")
class EngineSimulationTest {

    private static final long SEEDS = Long.getLong("polylock.simulation.seeds", 1_000);

    /** Kept here, because a logger without a reference loses its level. */
    private static final Logger LOGGER = Logger.getLogger("io.polylock");

    private final Level level = LOGGER.getLevel();

    @BeforeEach
    void silenceTheWarningsAboutFaults() {
        LOGGER.setLevel(Level.OFF);
    }

    @AfterEach
    void restoreTheLevel() {
        LOGGER.setLevel(level);
    }

    @Test
    void noSeedViolatesSafetyOrProgressOrLeavesAnything() {
        Optional<Long> selected = Optional.ofNullable(Long.getLong("polylock.simulation.seed"));
        selected.ifPresent(seed -> Simulation.run(seed).trace().all().forEach(System.out::println));
        LongStream seeds = selected.map(LongStream::of)
                .orElseGet(() -> LongStream.range(0, SEEDS).parallel());
        firstViolation(seeds, UnaryOperator.identity()).ifPresent(violation -> {
            throw new AssertionError(
                    violation + "\n-Dpolylock.simulation.seed repeats this seed, with its whole trace");
        });
    }

    @Test
    void aSeedTakesTheSameStepsInEachRun() {
        for (long seed = 0; seed < SEEDS / 20; seed++) {
            assertThat(Simulation.run(seed).fingerprint())
                    .as("the steps and the trace of seed %d", seed)
                    .isEqualTo(Simulation.run(seed).fingerprint());
        }
    }

    @Test
    void findsALockThatEndsBeforeItsLease() {
        assertFinds("safety: ", backend -> new DelegatingBackend(backend) {
            @Override
            public Acquisition tryAcquire(LockRequest request) {
                return backend.tryAcquire(request.withTtl(request.ttl().dividedBy(2)));
            }
        });
    }

    @Test
    void findsACallThatMissesTheEndOfATtl() {
        assertFinds("is open to it", backend -> new DelegatingBackend(backend) {
            @Override
            public Acquisition tryAcquire(LockRequest request) {
                Acquisition answer = backend.tryAcquire(request);
                return answer instanceof Acquisition.Contended contended
                        ? new Acquisition.Contended(contended.freeIn().map(ttl -> ttl.plusSeconds(3)))
                        : answer;
            }
        });
    }

    @Test
    void findsAReleaseThatIsNotRepeated() {
        assertFinds("is never released", backend -> new DelegatingBackend(backend) {
            @Override
            public Ownership release(LockRequest request) {
                try {
                    return backend.release(request);
                } catch (LockBackendException hidden) {
                    return Ownership.HELD;
                }
            }
        });
    }

    @Test
    void findsACrowdOfReadersThatIsRenewedOneByOne() {
        LongStream seeds = LongStream.range(0, 1_000).filter(seed -> Crowd.loadOf(seed) == Crowd.Load.MANY_LEASES);
        assertThat(firstViolation(seeds, EngineSimulationTest::renewingReadersSingly)
                        .orElse("no violation"))
                .contains("a crowd loses its read lease");
    }

    private static LockBackend renewingReadersSingly(LockBackend backend) {
        BatchRenewal batches = backend.feature(BatchRenewal.class).orElseThrow();
        return DelegatingBackend.withFeature(
                backend,
                BatchRenewal.class,
                requests -> requests.getFirst().isRead()
                        ? requests.stream()
                                .<RenewResult>map(request -> new RenewResult.Answered(backend.renew(request)))
                                .toList()
                        : batches.renewAll(requests));
    }

    private static void assertFinds(String violation, UnaryOperator<LockBackend> wrongBackend) {
        assertThat(firstViolation(LongStream.range(0, 1_000), wrongBackend).orElse("no violation"))
                .startsWith("seed ")
                .contains(violation, " ms  ")
                .satisfies(report -> assertThat(report.lines()).hasSizeLessThan(50));
    }

    private static Optional<String> firstViolation(LongStream seeds, UnaryOperator<LockBackend> wrapper) {
        return seeds.mapToObj(seed -> Simulation.run(seed, wrapper).violation())
                .flatMap(Optional::stream)
                .findFirst();
    }
}

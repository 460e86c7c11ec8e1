// SPDX-License-Identifier: Apache-2.0
package io.polylock.simulation;

import io.polylock.engine.internal.common.LockOptions;
import io.polylock.spi.AsyncRequests;
import io.polylock.spi.BackendFeature;
import io.polylock.spi.BatchRenewal;
import io.polylock.spi.Fencing;
import io.polylock.spi.Handover;
import io.polylock.spi.Inspection;
import io.polylock.spi.ReadLeases;
import io.polylock.spi.ReleaseSignals;
import io.polylock.spi.ResendingClient;
import io.polylock.spi.Sharding;
import java.time.Duration;
import java.util.List;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * The conditions of one run. Each run leaves out some features, calls and faults, so that the others meet more often.
 *
 * @param latency the longest time in which a request, an answer or a signal arrives without a fault
 * @param faults empty in a run without faults
 * @param requestsPerFault the average number of requests for one fault
 * @param fragileOperation the beginning of the operations of which every second one has a fault
 * @param terms the options from which calls choose
 */
record Setup(
        List<Class<? extends BackendFeature>> features,
        Crowd.Load load,
        int managers,
        int callersPerManager,
        Duration latency,
        Duration answerWithin,
        Duration closeGrace,
        List<Fault> faults,
        int requestsPerFault,
        String fragileOperation,
        List<Caller.Kind> calls,
        List<String> locks,
        int permits,
        List<LockOptions> terms) {

    static final Duration LONGEST_TTL = Duration.ofMinutes(10);

    /** The name of the only lock of the callers with permits, and the beginning of such names of a crowd. */
    static final String POOL = "pool";

    private static final List<Class<? extends BackendFeature>> FEATURES = List.of(
            AsyncRequests.class,
            BatchRenewal.class,
            Fencing.class,
            Handover.class,
            Inspection.class,
            ReadLeases.class,
            ReleaseSignals.class,
            ResendingClient.class,
            Sharding.class);

    private static final List<Class<? extends BackendFeature>> FEATURES_FOR_A_CROWD =
            List.of(BatchRenewal.class, ReadLeases.class, Sharding.class);

    static Setup of(Dice dice, Crowd.Load load) {
        boolean hasCrowd = load != Crowd.Load.NONE;
        List<Class<? extends BackendFeature>> some = dice.someOf(FEATURES);
        return new Setup(
                FEATURES.stream()
                        .filter(feature ->
                                some.contains(feature) || (hasCrowd && FEATURES_FOR_A_CROWD.contains(feature)))
                        .toList(),
                load,
                dice.between(1, 3),
                dice.between(1, 4),
                load == Crowd.Load.MANY_LEASES ? Duration.ofMillis(5) : dice.millis(1, 1, 3),
                dice.millis(500, 2_000),
                dice.millis(0, 50, 10_000),
                dice.oneIn(3) || hasCrowd ? List.of() : dice.someOf(List.of(Fault.values())),
                dice.oneOf(List.of(4, 10, 40)),
                dice.oneOf(List.of("none", "hand over", "renew", "release")),
                dice.someOf(List.of(Caller.Kind.values())),
                dice.someOf(List.of("a", "b", "c", POOL)),
                dice.oneOf(List.of(2, 2, 3, 5)),
                Stream.generate(() -> terms(dice)).limit(dice.between(1, 3)).toList());
    }

    /** A store for a {@link Rush}, whose calls differ in their TTLs. */
    static Setup ofRush(int managers, List<Class<? extends BackendFeature>> missing, Fault... faults) {
        return new Setup(
                FEATURES.stream().filter(feature -> !missing.contains(feature)).toList(),
                Crowd.Load.BUSY_LOCK,
                managers,
                0,
                Duration.ofMillis(3),
                Duration.ofSeconds(2),
                Duration.ZERO,
                List.of(faults),
                5,
                "none",
                List.of(),
                List.of(),
                2,
                List.of(LockOptions.DEFAULTS, LockOptions.DEFAULTS.withTtl(LONGEST_TTL)));
    }

    private static LockOptions terms(Dice dice) {
        Duration ttl = dice.oneIn(3) ? LONGEST_TTL : dice.millis(300, 337, 1_500, 30_000);
        LockOptions plain = LockOptions.DEFAULTS
                .withTtl(ttl)
                .withRenewal(dice.oneIn(3) ? LockOptions.Renewal.NONE : LockOptions.Renewal.AUTOMATIC);
        return switch (dice.between(1, 10)) {
            case 1 -> plain.withMaxHold(dice.millis(3, 50, 1_000));
            case 2, 3 -> plain.withMinHold(dice.millis(20, 400, 2_000));
            // This leaves 4 ms for the request, after the drift.
            case 4 -> plain.withMinValidity(ttl.minus(ttl.dividedBy(100)).minusMillis(6));
            default -> plain;
        };
    }

    boolean has(Class<? extends BackendFeature> feature) {
        return features.contains(feature);
    }

    /** The names of a lock's permits in the store. */
    List<String> slotsOf(String lock) {
        return IntStream.rangeClosed(1, lock.startsWith(POOL) ? permits : 1)
                .mapToObj(permit -> permit == 1 ? lock : lock + "#permit-" + permit)
                .toList();
    }

    String serverOf(String slot) {
        if (load == Crowd.Load.SILENT_SERVER && slot.contains(Crowd.SILENT)) {
            return "the silent server";
        }
        return has(Sharding.class) ? "server " + Math.floorMod(slot.hashCode(), 2) : "the server";
    }

    @Override
    public String toString() {
        return managers + " managers with " + callersPerManager + " callers each, features "
                + features.stream().map(Class::getSimpleName).toList() + ", load " + load
                + ", faults " + faults + ", timeout "
                + answerWithin + ", close grace " + closeGrace + ", " + permits + " permits";
    }
}

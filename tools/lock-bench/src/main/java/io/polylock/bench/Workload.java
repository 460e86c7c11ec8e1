// SPDX-License-Identifier: Apache-2.0
package io.polylock.bench;

import io.polylock.bench.Candidate.Role;
import java.time.Duration;
import java.util.Map;
import java.util.Set;

/** What a candidate does while it is measured. */
enum Workload {
    BUSY("A busy service", "200 threads lock a new name each time. The store is 2 ms away."),
    BUSY_CROWD("A busy service with 2,000 threads", "The load of the busy service, with ten times as many threads."),
    BUSY_ASYNC("A busy service with acquireAsync", "The load of the busy service, with 200 calls in flight."),
    BUSY_CALL_ASYNC("A busy service with callAsync", "The load of the busy service, with 200 calls in flight."),
    ACQUIRE_ALL(
            "Several locks with acquireAll",
            "One thread acquires free locks in one call and closes them. The store is 2 ms away."),
    CONTENDED("One contended lock", "16 threads of one JVM compete for a lock and hold it for 1 ms, on loopback."),
    UNCONTENDED("An uncontended lock on loopback", "One thread acquires and releases a lock."),
    UNCONTENDED_DELAYED(
            "An uncontended lock with a delay", "One thread acquires and releases a lock. The store is 2 ms away."),
    WAITING("The cost of waiting", "100 threads wait 8 s for a lock that another process holds."),
    RENEWAL("The cost of renewal", "1,000 locks are held for 12 s. The libraries renew a lock about every 10 s."),
    FIRST_CALL(
            "The first call",
            "The processor time of a fresh JVM until its first grant by URL, and until the first command of the same client without"
                    + " Polylock and, where the client allows it, without a pool."),
    // These come last, because their clients stay open.
    MANAGERS_16(
            "16 managers of one thread",
            "Each manager has its own client and connections. All threads compete for one lock and hold it for 1 ms, on loopback."),
    MANAGERS_16_PAUSING("16 managers of one thread, with pauses", "Each thread pauses for 5 ms between its calls."),
    MANAGERS_8("8 managers of two threads", "The load of 16 managers, with two threads in each manager."),
    MANAGERS_8_PAUSING("8 managers of two threads, with pauses", "Each thread pauses for 5 ms between its calls."),
    READ_WRITE(
            "A read-write lock",
            "4 managers of two threads read one lock for 1 ms each time, on loopback. Then their reads last about 20 ms and overlap"
                    + " for 1.25 s, while a fifth manager writes with pauses of 50 ms. The waits are those of the writer. A wait"
                    + " that ends only because the readers stop counts, but not its grant.");

    static final Duration DELAY = Duration.ofMillis(2);
    static final int CALLERS = 200;

    private static final Duration PAUSE = Duration.ofMillis(5);

    /** Few candidates, because each is measured with four loads. */
    private static final Set<Candidate> WITH_SEVERAL_MANAGERS = Set.of(
            Candidate.POLYLOCK_REDIS,
            Candidate.POLYLOCK_REDISSON,
            Candidate.RLOCK,
            Candidate.FAIR_LOCK,
            Candidate.POLYLOCK_POSTGRES,
            Candidate.POLYLOCK_QUORUM,
            Candidate.POLYLOCK_MYSQL,
            Candidate.POLYLOCK_MONGODB);

    private static final Set<Candidate> WITH_READERS = Set.of(
            Candidate.POLYLOCK_REDIS,
            Candidate.POLYLOCK_REDISSON,
            Candidate.READ_WRITE_LOCK,
            Candidate.POLYLOCK_POSTGRES,
            Candidate.POLYLOCK_MYSQL,
            Candidate.POLYLOCK_MONGODB);

    private static final Set<Candidate> BY_URL = Set.of(
            Candidate.POLYLOCK_REDIS,
            Candidate.POLYLOCK_REDISSON,
            Candidate.POLYLOCK_POSTGRES,
            Candidate.POLYLOCK_QUORUM,
            Candidate.POLYLOCK_MYSQL,
            Candidate.POLYLOCK_MONGODB);

    private final String title;
    private final String description;

    Workload(String title, String description) {
        this.title = title;
        this.description = description;
    }

    String title() {
        return title;
    }

    String description() {
        return description;
    }

    boolean supports(Candidate candidate) {
        if (candidate == Candidate.READ_WRITE_LOCK && this != READ_WRITE) {
            return false;
        }
        return switch (this) {
            case BUSY -> candidate.role() != Role.BARE;
            case BUSY_CROWD, BUSY_ASYNC, BUSY_CALL_ASYNC, ACQUIRE_ALL -> candidate.role() == Role.POLYLOCK;
            case CONTENDED -> candidate.waits();
            case WAITING ->
                candidate.waits() && candidate != Candidate.SHEDLOCK_MYSQL && candidate != Candidate.SHEDLOCK_MONGODB;
            case UNCONTENDED, UNCONTENDED_DELAYED -> true;
            case RENEWAL ->
                candidate == Candidate.RLOCK
                        || (candidate.role() == Role.POLYLOCK && candidate.store() == StoreType.REDIS);
            case MANAGERS_16, MANAGERS_16_PAUSING, MANAGERS_8, MANAGERS_8_PAUSING ->
                WITH_SEVERAL_MANAGERS.contains(candidate);
            case FIRST_CALL -> BY_URL.contains(candidate);
            case READ_WRITE -> WITH_READERS.contains(candidate);
        };
    }

    /** Returns true if the speed of the client counts, so that it needs a warm-up and the whole machine. */
    boolean isTimed() {
        return this != WAITING && this != RENEWAL;
    }

    /** Returns true if the threads mostly wait, so that the JIT compiler has CPU time during the rounds. */
    boolean hasSeveralManagers() {
        return compareTo(MANAGERS_16) >= 0;
    }

    /** Returns true if the callers use all CPU time, so that the JIT compiler needs many rounds. */
    boolean isBusy() {
        return compareTo(BUSY_CALL_ASYNC) <= 0;
    }

    /** Returns true if a round that does not count comes first. The four loads of {@link ManagerTurns} share one. */
    boolean hasWarmUpRound() {
        return isTimed()
                && this != FIRST_CALL
                && this != MANAGERS_16_PAUSING
                && this != MANAGERS_8
                && this != MANAGERS_8_PAUSING;
    }

    /** Runs one round. */
    Map<Metric, Double> measure(Setup setup, Plan plan) throws Exception {
        ClientProcess client = setup.client();
        String direct = setup.store().url();
        String delayed = setup.delayedUrl();
        return switch (this) {
            case BUSY -> client.run(Loads.busy(delayed, CALLERS, plan.seconds(3)));
            case BUSY_CROWD -> client.run(Loads.busy(delayed, 10 * CALLERS, plan.seconds(2)));
            case BUSY_ASYNC -> client.run(Loads.acquireAsync(delayed, CALLERS, plan.seconds(2)));
            case BUSY_CALL_ASYNC -> client.run(Loads.callAsync(delayed, CALLERS, plan.seconds(2)));
            case ACQUIRE_ALL -> client.run(Loads.acquireAll(delayed, plan.seconds(0.25)));
            case CONTENDED -> client.run(Loads.contended(direct, 16, plan.seconds(2)));
            case UNCONTENDED -> client.run(Loads.uncontended(direct, plan.seconds(0.6)));
            case UNCONTENDED_DELAYED -> client.run(Loads.uncontended(delayed, plan.seconds(0.25)));
            case WAITING -> ServerCosts.waiting(setup, 100, plan.seconds(8));
            case RENEWAL -> ServerCosts.renewal(setup, 1_000, plan.seconds(12));
            case FIRST_CALL -> FirstCall.of(setup.candidate(), direct).measure(plan.rounds());
            case MANAGERS_16 -> client.run(new ManagerTurns(direct, 16, 1, Duration.ZERO, plan.seconds(1)));
            case MANAGERS_16_PAUSING -> client.run(new ManagerTurns(direct, 16, 1, PAUSE, plan.seconds(1)));
            case MANAGERS_8 -> client.run(new ManagerTurns(direct, 8, 2, Duration.ZERO, plan.seconds(1)));
            case MANAGERS_8_PAUSING -> client.run(new ManagerTurns(direct, 8, 2, PAUSE, plan.seconds(1)));
            case READ_WRITE -> client.run(new ReadersAndWriter(direct, plan.seconds(0.5), plan.seconds(1.25)));
        };
    }
}

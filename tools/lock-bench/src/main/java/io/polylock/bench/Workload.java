// SPDX-License-Identifier: Apache-2.0
package io.polylock.bench;

import io.polylock.bench.Candidate.Role;
import java.time.Duration;
import java.util.Map;
import java.util.Set;

/** What a candidate does while it is measured. */
enum Workload {
    BUSY("A busy service"),
    BUSY_VIRTUAL("A busy service with 200 virtual threads"),
    BUSY_CROWD("A busy service with 2,000 virtual threads"),
    BUSY_ASYNC("A busy service with acquireAsync"),
    BUSY_CALL_ASYNC("A busy service with callAsync"),
    ACQUIRE_ALL("Several locks with acquireAll"),
    CONTENDED("One contended lock"),
    RUSH("A rush on one lock"),
    ACCOUNTS_1("Transfers beside deposits"),
    ACCOUNTS_3("Transfers beside deposits, three managers"),
    TRANSFER("A transfer"),
    UNCONTENDED("An uncontended lock on loopback"),
    UNCONTENDED_DELAYED("An uncontended lock with a delay"),
    WAITING("The cost of waiting"),
    RENEWAL("The cost of renewal"),
    FIRST_CALL("The first call"),
    // These come last, because their clients stay open.
    MANAGERS_16("16 managers of one thread"),
    MANAGERS_16_PAUSING("16 managers of one thread, with pauses"),
    MANAGERS_8("8 managers of two threads"),
    MANAGERS_8_PAUSING("8 managers of two threads, with pauses"),
    READ_WRITE("A read-write lock");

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

    private static final Set<Candidate> OTHERS_IN_A_RUSH =
            Set.of(Candidate.LOCKED, Candidate.RLOCK, Candidate.SPRING_REDIS, Candidate.SPRING_POSTGRES);

    private final String title;

    Workload(String title) {
        this.title = title;
    }

    String title() {
        return title;
    }

    boolean supports(Candidate candidate) {
        if (candidate == Candidate.READ_WRITE_LOCK && this != READ_WRITE) {
            return false;
        }
        if (candidate == Candidate.NESTED_RLOCKS || candidate == Candidate.MULTI_RLOCK) {
            return this == ACCOUNTS_1 || this == ACCOUNTS_3;
        }
        if (candidate.isAnnotation()
                && !Set.of(BUSY, BUSY_VIRTUAL, BUSY_CROWD, RUSH, UNCONTENDED, UNCONTENDED_DELAYED)
                        .contains(this)) {
            return false;
        }
        return switch (this) {
            case RUSH -> BY_URL.contains(candidate) || OTHERS_IN_A_RUSH.contains(candidate);
            case TRANSFER -> candidate == Candidate.POLYLOCK_POSTGRES || candidate == Candidate.POLYLOCK_MYSQL;
            case ACCOUNTS_1, ACCOUNTS_3 -> candidate == Candidate.POLYLOCK_REDIS;
            case BUSY -> candidate.role() != Role.BARE;
            case BUSY_VIRTUAL, BUSY_CROWD ->
                candidate.role() == Role.POLYLOCK
                        || (candidate.role() != Role.BARE && candidate.store() == StoreType.REDIS);
            case BUSY_ASYNC, BUSY_CALL_ASYNC, ACQUIRE_ALL -> candidate.role() == Role.POLYLOCK;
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
        return this == TRANSFER || compareTo(BUSY_CALL_ASYNC) <= 0;
    }

    /** Returns true if a round that does not count comes first. The four loads of {@link ManagerTurns} share one. */
    boolean hasWarmUpRound() {
        return isTimed()
                && this != RUSH
                && this != ACCOUNTS_1
                && this != ACCOUNTS_3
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
            case BUSY -> client.run(Loads.busy(delayed, CALLERS, plan.seconds(2)));
            case BUSY_VIRTUAL -> client.run(Loads.busyVirtual(delayed, CALLERS, plan.seconds(1.5)));
            case BUSY_CROWD -> client.run(Loads.busyVirtual(delayed, 10 * CALLERS, plan.seconds(1.5)));
            case BUSY_ASYNC -> client.run(Loads.acquireAsync(delayed, CALLERS, plan.seconds(2)));
            case BUSY_CALL_ASYNC -> client.run(Loads.callAsync(delayed, CALLERS, plan.seconds(2)));
            case ACQUIRE_ALL -> client.run(Loads.acquireAll(delayed, plan.seconds(0.25)));
            case CONTENDED -> client.run(Loads.contended(direct, 16, plan.seconds(2)));
            case RUSH -> client.run(new Rush(delayed, plan.seconds(1.25), plan.seconds(2)));
            case ACCOUNTS_1 -> client.run(new PopularAccounts(delayed, 1, plan.seconds(5), plan.seconds(5)));
            case ACCOUNTS_3 -> client.run(new PopularAccounts(delayed, 3, plan.seconds(5), plan.seconds(5)));
            case TRANSFER -> Transfers.measure(setup, plan.seconds(3));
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

// SPDX-License-Identifier: Apache-2.0
package io.polylock.redissupport.internal.master;

import io.polylock.LockBackendException;
import io.polylock.LockBackendException.Outcome;
import io.polylock.engine.internal.support.BestEffort;
import io.polylock.redissupport.internal.RequestLocks;
import io.polylock.spi.Deadline;
import java.lang.System.Logger.Level;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;

/**
 * The rules for the scripts of one round trip. For one thread at a time. A backend takes these steps:
 *
 * <ol>
 *   <li>It fails a script that has a {@link #refusal}, and sends the others, each with its {@link #check}. A WAIT may follow them.
 *   <li>It {@linkplain #read reads} each answer. If a script has not run, the backend {@linkplain #admit admits} the master that has
 *       answered, and sends the script again. A {@link LeaseStep.Watch} has done its job by then.
 *   <li>If a reply {@linkplain LeaseStep#needsConfirmation needs it}, the backend calls {@link #confirm} and {@link #count}.
 * </ol>
 */
public final class RoundTrip {

    /** A shorter WAIT does not show that a replica is missing. */
    private static final Duration LEAST_PATIENCE = Duration.ofMillis(250);

    /** The validity of a confirmation while a replica is not awaited, but could be promoted at once. */
    private static final Duration BESIDE_A_REPLICA = Duration.ofMillis(100);

    private final MasterAddress address;
    private final Optional<Master> expected;
    private final Server server;
    private final long startNanos;
    private boolean asksForFacts;

    /** What is known about the server at the other end of the connection. */
    enum Server {
        KNOWN,
        PRESUMED,
        HIDDEN
    }

    /**
     * The answer to a script.
     *
     * @param reply empty if the script has not run
     * @param facts present at least in that case
     */
    public record Result(Master master, Optional<Object> reply, Optional<ServerFacts> facts) {}

    /** The arguments of a WAIT. */
    public record Wait(int replicas, Duration within) {}

    /** The answer to a WAIT. */
    public record Acknowledged(Wait asked, int replicas) {

        /** Returns false if the master has more replicas than were known when the WAIT was sent. */
        public boolean covers(Master master) {
            return Math.max(asked.replicas, replicas) >= master.replicas().toAwait();
        }
    }

    RoundTrip(MasterAddress address, Optional<Master> expected, Server server) {
        this.address = address;
        this.expected = expected;
        this.server = server;
        this.startNanos = address.masters.threads.clock().nanoTime();
    }

    /** The reason not to send a script. An older reason may have ended, and the check of the script then finds that out. */
    public Optional<LockBackendException> refusal(LeaseStep step) {
        if (expected.isEmpty() || !step.needsKnownMaster()) {
            return Optional.empty();
        }
        Master master = expected.get();
        if (master.confirmations.wasJustDenied()) {
            return Optional.of(address.unconfirmed(master, Outcome.NOT_APPLIED));
        }
        return master.hasFreshFacts() ? grantsNothing(master, step) : Optional.empty();
    }

    /** The arguments for the {@link MasterCheck} of a script. They are empty if the script is sent without one. */
    public List<String> check(LeaseStep step) {
        if (!step.needsKnownMaster() || server == Server.HIDDEN) {
            return List.of();
        }
        if (expected.isEmpty()) {
            return MasterCheck.withFacts(address.masters.knowsAny() ? MasterCheck.NO_MASTER : MasterCheck.ANY_MASTER);
        }
        Master master = expected.get();
        if (!master.isAdopted()
                || master.confirmations.isInDoubt()
                || grantsNothing(master, step).isPresent()
                || isLeft(master, step)) {
            return MasterCheck.onlyFacts();
        }
        if ((step.takesFreeLock() && master.eviction() == Eviction.IMMINENT)
                || (!asksForFacts && master.claimQuestion())) {
            asksForFacts = true;
            return MasterCheck.withFacts(
                    master.isAnonymous() && !address.masters.knowsAny() ? MasterCheck.ANY_MASTER : master.id());
        }
        boolean isSure = server == Server.KNOWN && (step != LeaseStep.Other.VOTE || master.hasVoted());
        return isSure || master.isAnonymous() ? List.of() : MasterCheck.expecting(master.id());
    }

    public boolean isOnKnownServer() {
        return server == Server.KNOWN;
    }

    /** The WAIT that is to follow the scripts in their packet. */
    public Optional<Wait> waitInPacket(Deadline deadline) {
        if (expected.isEmpty()) {
            return Optional.empty();
        }
        Master master = expected.get();
        boolean mayRun = master.isAnonymous() || !master.confirmations.isInDoubt();
        return mayRun && master.replicas().permitsWait() ? waitFor(master, deadline) : Optional.empty();
    }

    /** Records that the server has refused the WAIT in the packet, because it has become a replica. */
    public void waitFailed() {
        expected.orElseThrow().replicas().doubtWait();
    }

    /** The WAIT for the replicas of a master. It leaves half of the time to the arbiter. */
    public Optional<Wait> waitFor(Master master, Deadline deadline) {
        int replicas = master.replicas().toAwait();
        if (replicas == 0 || address.replicasWithin().isEmpty()) {
            return Optional.empty();
        }
        long millis = Math.min(address.replicasWithin().get().toMillis(), deadline.remainingMillis() / 2);
        return Optional.of(new Wait(replicas, Duration.ofMillis(Math.max(1, millis))));
    }

    /**
     * Reads the answer to a script.
     *
     * @param check the arguments that {@link #check} has returned for it
     * @throws LockBackendException with an unknown outcome if the script may have taken a lock that the server had evicted
     */
    public Result read(LeaseStep step, List<String> check, Object answer) {
        Result result = check.isEmpty()
                ? new Result(expected.orElse(address.anonymous), Optional.of(answer), Optional.empty())
                : readChecked(step, MasterCheck.Answer.of(answer, address.name()));
        if (result.reply.isPresent()) {
            step.answered(result.reply.get(), address.masters.leases());
            if (step.takesFreeLock() && result.master.eviction() == Eviction.EVICTS_LOCKS) {
                throw evictsLocks(Outcome.UNKNOWN);
            }
        }
        return result;
    }

    private Result readChecked(LeaseStep step, MasterCheck.Answer answer) {
        Master master = answer.facts().map(address::see).orElseGet(expected::orElseThrow);
        if (answer.reply().isPresent()) {
            master.adopted(); // only the first masters of a backend run a script before that
            if (step == LeaseStep.Other.VOTE) {
                master.voted();
            }
        }
        return new Result(master, answer.reply(), answer.facts());
    }

    /**
     * Prepares a master that has left a script undone: a new one gets the leases of the backend, and one in doubt must be confirmed.
     *
     * @throws LockBackendException if the script must not be sent again. It was not applied
     */
    public void admit(Result undone, LeaseStep step, Restorer restorer, Deadline deadline) {
        Master master = undone.master;
        if (master.confirmations.isInDoubt()
                && !master.confirmations.confirmedSince(startNanos - Confirmations.DENIAL.toNanos(), deadline)) {
            throw address.unconfirmed(master, Outcome.NOT_APPLIED);
        }
        if (!master.isAdopted() || isLeft(master, step)) {
            restore(undone, step, restorer, deadline);
        }
        Optional<LockBackendException> refusal = grantsNothing(master, step);
        if (refusal.isPresent()) {
            throw refusal.get();
        }
    }

    /** One thread writes the leases back. No other script runs on the master meanwhile, because it would find a lease missing. */
    private void restore(Result undone, LeaseStep step, Restorer restorer, Deadline deadline) {
        Master master = undone.master;
        RequestLocks.lock(master.adoption, address.masters.threads.remaining(deadline), address.name());
        try {
            Predicate<Master> former = master.isAdopted()
                    ? each -> step instanceof LeaseStep.Watch watch && each.equals(watch.former())
                    : each -> !each.equals(master);
            address.masters.leases().restore(former, master, undone.facts.orElseThrow(), restorer, address, deadline);
            master.adopted();
        } catch (LockBackendException e) {
            throw e.outcome() == Outcome.UNKNOWN
                    ? new LockBackendException(
                            Outcome.NOT_APPLIED, "the leases were not written back: " + e.getMessage(), e)
                    : e;
        } finally {
            master.adoption.unlock();
        }
    }

    /**
     * Returns if the writes of this round trip count: all required replicas have them, or the arbiter confirms the master.
     *
     * @param wait empty if no WAIT was answered; the last facts then say how many replicas there are
     * @throws LockBackendException with an unknown outcome otherwise
     */
    public void confirm(Master master, Optional<Acknowledged> wait, Deadline deadline) {
        Replicas replicas = master.replicas();
        int required = replicas.required();
        int acknowledged = wait.isPresent() ? wait.get().replicas : replicas.available();
        if (acknowledged >= required) {
            boolean leavesOneOut = replicas.leavesOneOut();
            Duration validity = leavesOneOut ? BESIDE_A_REPLICA : Master.FRESH;
            if ((leavesOneOut || replicas.hasJustLostOne() || (required == 0 && master.mayBeReplaced()))
                    && !master.confirmations.confirmedSince(startNanos - validity.toNanos(), deadline)) {
                throw address.unconfirmed(master, Outcome.UNKNOWN);
            }
        } else {
            if (wait.isPresent() && acknowledged < replicas.available()) {
                master.forgetFacts();
                requirePatience(wait.get());
            }
            // The scripts may have waited for a connection since the start, and an answer from that time is too old.
            Duration oldest = wait.isPresent() ? wait.get().asked.within.plus(LEAST_PATIENCE) : LEAST_PATIENCE;
            long now = address.masters.threads.clock().nanoTime();
            if (!master.confirmations.confirmedSince(now - Math.min(now - startNanos, oldest.toNanos()), deadline)) {
                throw address.unconfirmed(master, Outcome.UNKNOWN);
            }
            replicas.lowerTo(acknowledged);
        }
    }

    /** Lowers the number after a WAIT in the packet, also if no reply depends on it. Each contended request would otherwise wait in vain. */
    public void noteMissingReplicas(Acknowledged wait, Deadline deadline) {
        if (wait.replicas < wait.asked.replicas) {
            BestEffort.isolate(
                    Level.DEBUG,
                    "a replica is missing",
                    () -> confirm(expected.orElseThrow(), Optional.of(wait), deadline));
        }
    }

    /** Records a reply after {@link #confirm}. */
    public void count(LeaseStep step, Object reply, Master master) {
        step.counted(reply, master, address.masters.leases());
    }

    /** A call in a hurry must not take the replicas from the other calls. */
    private void requirePatience(Acknowledged wait) {
        Duration within = wait.asked.within;
        if (within.compareTo(LEAST_PATIENCE) < 0
                && within.compareTo(address.replicasWithin().orElseThrow()) < 0) {
            throw new LockBackendException(
                    Outcome.UNKNOWN,
                    address.name() + " applied it, but " + wait.replicas + " of " + wait.asked.replicas
                            + " replicas acknowledged it within " + within.toMillis()
                            + " ms; whether it would survive a failover is unknown");
        }
    }

    /** Returns whether a watch has found another master than that of its leases. */
    private static boolean isLeft(Master master, LeaseStep step) {
        return step instanceof LeaseStep.Watch watch
                && !master.isAnonymous()
                && !watch.former().equals(master);
    }

    private Optional<LockBackendException> grantsNothing(Master master, LeaseStep step) {
        if (step.takesFreeLock() && master.eviction() == Eviction.EVICTS_LOCKS) {
            return Optional.of(evictsLocks(Outcome.NOT_APPLIED));
        }
        Duration pause = step instanceof LeaseStep.Acquire ? master.remainingPause() : Duration.ZERO;
        return pause.isZero()
                ? Optional.empty()
                : Optional.of(new LockBackendException(
                        Outcome.NOT_APPLIED,
                        address.name() + " has restarted or was replaced, and grants locks in " + (pause.toMillis() + 1)
                                + " ms, when holders have written their leases back"));
    }

    private LockBackendException evictsLocks(Outcome outcome) {
        return new LockBackendException(
                outcome,
                address.name()
                        + " is full and evicts held locks, so it grants none: free memory, give cached keys a TTL under an LRU"
                        + " policy, set maxmemory-policy noeviction, or accept the risk with evictable=true");
    }
}

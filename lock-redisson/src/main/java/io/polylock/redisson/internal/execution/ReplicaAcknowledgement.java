// SPDX-License-Identifier: Apache-2.0
package io.polylock.redisson.internal.execution;

import io.polylock.LockBackendException;
import io.polylock.LockBackendException.Outcome;
import io.polylock.redisson.internal.client.RedissonErrors;
import io.polylock.redisson.internal.client.RedissonInternals;
import io.polylock.redisson.internal.client.RedissonInternals.Sent;
import io.polylock.redisson.internal.client.ScriptCall;
import io.polylock.redisson.internal.client.ScriptRequest;
import io.polylock.redisson.internal.client.WaitArgument;
import io.polylock.redisson.internal.script.LockScripts;
import io.polylock.redisson.internal.script.ReadScripts;
import io.polylock.redissupport.internal.OneTimeLog;
import io.polylock.redissupport.internal.RequestFailures;
import io.polylock.spi.Deadline;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Future;
import java.util.function.Supplier;

/**
 * Runs the scripts that grant or renew a lease, and waits until a replica has acknowledged it. Without the acknowledgement a
 * failover could lose the lease. Applies only if the client's setting {@code checkLockSyncedSlaves} is on and the master has a
 * replica. A replica counts only after its first acknowledgement, because it may be copying the data until then. Thread-safe.
 *
 * <ol>
 *   <li>If the master is known to have replicas, the scripts of a batch and one {@code WAIT} are sent together.
 *   <li>Otherwise, or if the master does not have it in its cache, the script is sent alone. Its reply contains the number of
 *       replicas. If there are any, step 1 follows; the script then finds the lease of its own owner and only renews it.
 *   <li>If no replica acknowledges in time, the outcome is unknown.
 *   <li>So it is if the master has no replica, and the {@link SentinelCheck} does not confirm it. This applies to releases too.
 * </ol>
 *
 * <p>If the server does not permit {@code WAIT}, or its replicas cannot be counted, leases count without an acknowledgement, as
 * for an {@code RLock}. Each of the two reasons is logged once.
 */
public final class ReplicaAcknowledgement {

    /** The digests of the scripts that wait for no replica. A release is still lost on a master that is being replaced. */
    private static final Set<String> WITHOUT_REPLICA =
            Set.of(LockScripts.RELEASE.digest(), ReadScripts.RELEASE.digest(), LockScripts.INSPECT.digest());

    private final RedissonInternals internals;
    private final ScriptExecutor executor;
    private final SentinelCheck sentinelCheck;

    /** By address, because a new master often has no replica, and {@code WAIT} would block each of its connections in vain. */
    private final Set<InetSocketAddress> mastersWithReplicas = ConcurrentHashMap.newKeySet();

    private final Set<InetSocketAddress> mastersWithoutWait = ConcurrentHashMap.newKeySet();
    private final OneTimeLog log = new OneTimeLog();

    public ReplicaAcknowledgement(RedissonInternals internals, ScriptExecutor executor, SentinelCheck sentinelCheck) {
        this.sentinelCheck = sentinelCheck;
        this.internals = internals;
        this.executor = executor;
    }

    public Object run(ScriptCall call, Deadline deadline) {
        executor.connect(deadline);
        return send(new ScriptRequest(call, deadline)).finish();
    }

    ScriptProgress.Waiting send(ScriptRequest request) {
        return send(List.of(request), request.deadline(), () -> List.of(internals.sendDigest(request)))
                .getFirst();
    }

    /**
     * Sends scripts of one kind to one master in one batch, which Redisson does not repeat. The client must be connected.
     *
     * @param deadline the latest of their deadlines
     */
    List<ScriptProgress.Waiting> send(List<ScriptRequest> requests, Deadline deadline) {
        return send(requests, deadline, () -> internals.sendDigests(requests, deadline, Optional.empty()));
    }

    private List<ScriptProgress.Waiting> send(
            List<ScriptRequest> requests, Deadline deadline, Supplier<List<Sent>> sendWithoutWait) {
        ScriptCall first = requests.getFirst().call();
        Optional<InetSocketAddress> master =
                internals.checksReplicas() ? internals.masterAddress(first.lockKey()) : Optional.empty();
        if (internals.checksSentinels()) {
            master.ifPresent(address -> sentinelCheck.requireNotReplaced(address, deadline));
        }
        boolean waits =
                master.filter(mastersWithReplicas::contains).isPresent() && needsReplica(first) && permitsWait(first);
        List<Sent> sent = waits ? sendWithWait(requests, deadline) : sendWithoutWait.get();
        ScriptAttempt.ReplyHandler handler = (answered, reply) -> {
            if (waits && answered.replicas().isEmpty()) {
                master.ifPresent(mastersWithReplicas::remove); // it may have restarted or been a replica meanwhile
            }
            return acknowledge(answered, reply, master);
        };
        return sent.stream()
                .map(each -> ScriptAttempt.first(executor, internals, each).expectReply(handler))
                .toList();
    }

    private List<Sent> sendWithWait(List<ScriptRequest> requests, Deadline deadline) {
        Duration half = Duration.ofMillis(deadline.remainingMillis() / 2 + 1);
        Duration within = internals.replicasWithin().compareTo(half) < 0 ? internals.replicasWithin() : half;
        if (deadline.hasPassed()) {
            throw RequestFailures.noTimeLeft(executor.serverName());
        }
        return internals.sendDigests(requests, deadline, Optional.of(within));
    }

    /** A script that has counted the replicas returns a list of its reply and their number, which is negative if INFO is forbidden. */
    private ScriptProgress acknowledge(Sent sent, Object reply, Optional<InetSocketAddress> master) {
        if (!(reply instanceof List<?> lease && lease.size() == 2 && lease.get(1) instanceof Long counted)) {
            return new ScriptProgress.Done(reply);
        }
        ScriptCall call = sent.request().call();
        Deadline deadline = sent.request().deadline();
        if (needsReplica(call) && replicas(call, master, counted) > 0) {
            boolean acknowledged = sent.replicas().isPresent()
                    && isAcknowledged(call, sent.replicas().get(), deadline);
            if (!acknowledged && permitsWait(call)) {
                return sendAgain(sent.request(), master);
            }
        }
        // if Redisson has changed the master meanwhile, the reply may come from either
        if (internals.checksSentinels()
                && master.isPresent()
                && counted == 0
                && !(master.equals(internals.masterAddress(call.lockKey()))
                        && sentinelCheck.confirms(master.get(), deadline))) {
            throw RedissonErrors.unconfirmedMaster(executor.serverName(), Outcome.UNKNOWN);
        }
        return new ScriptProgress.Done(lease.get(0));
    }

    private ScriptProgress sendAgain(ScriptRequest request, Optional<InetSocketAddress> master) {
        Sent sent = afterGrant(
                () -> sendWithWait(List.of(request), request.deadline()).getFirst());
        return new ScriptProgress.Waiting(
                sent.reply(), () -> afterGrant(() -> acknowledge(sent, executor.reply(sent), master)));
    }

    /** The script has granted a lease already. So the outcome of a failure is unknown, whatever the server says. */
    private <T> T afterGrant(Supplier<T> step) {
        try {
            return step.get();
        } catch (LockBackendException e) {
            throw e.outcome() == Outcome.UNKNOWN ? e : unacknowledged(e);
        }
    }

    private static boolean needsReplica(ScriptCall call) {
        return !WITHOUT_REPLICA.contains(call.script().digest());
    }

    /** Returns false if the replicas were not asked, and throws if none has acknowledged. */
    private boolean isAcknowledged(ScriptCall call, Future<Integer> acknowledgement, Deadline deadline) {
        Object replicas;
        try {
            replicas = executor.await(acknowledgement, deadline);
        } catch (LockBackendException e) {
            if (e.outcome() != Outcome.REFUSED) {
                throw unacknowledged(e);
            }
            internals.masterAddress(call.lockKey()).ifPresent(mastersWithoutWait::add);
            warn("does not permit the command WAIT");
            return false;
        }
        if (replicas.equals(0)) {
            throw new LockBackendException(Outcome.UNKNOWN, unacknowledged());
        }
        return !replicas.equals(WaitArgument.NOT_ASKED);
    }

    private long replicas(ScriptCall call, Optional<InetSocketAddress> master, long counted) {
        long replicas = counted < 0 ? internals.knownReplicas(call.lockKey()) : counted;
        if (counted < 0 && replicas == 0) {
            warn("does not permit the command INFO, which reports its replicas");
        }
        master.ifPresent(replicas > 0 ? mastersWithReplicas::add : mastersWithReplicas::remove);
        return replicas;
    }

    private boolean permitsWait(ScriptCall call) {
        return internals
                .masterAddress(call.lockKey())
                .filter(mastersWithoutWait::contains)
                .isEmpty();
    }

    private void warn(String reason) {
        log.warn("leases on " + executor.serverName()
                + " count without the acknowledgement of a replica, so a failover may lose them: the server " + reason
                + "; permit it, or switch checkLockSyncedSlaves off");
    }

    private LockBackendException unacknowledged(LockBackendException cause) {
        return new LockBackendException(Outcome.UNKNOWN, unacknowledged() + " (" + cause.getMessage() + ")", cause);
    }

    private String unacknowledged() {
        return "no replica of " + executor.serverName()
                + " acknowledged a lease in time, as checkLockSyncedSlaves requires;"
                + " raise slavesSyncTimeout, or switch the check off";
    }
}

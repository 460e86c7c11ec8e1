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
import io.polylock.redisson.internal.script.ScriptCalls;
import io.polylock.redissupport.internal.ReplyValues;
import io.polylock.redissupport.internal.RequestFailures;
import io.polylock.redissupport.internal.master.LeaseStep;
import io.polylock.redissupport.internal.master.Master;
import io.polylock.redissupport.internal.master.MasterAddress;
import io.polylock.redissupport.internal.master.RememberedLease;
import io.polylock.redissupport.internal.master.Restorer;
import io.polylock.redissupport.internal.master.RoundTrip;
import io.polylock.spi.Deadline;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Iterator;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.Supplier;

/**
 * Sends scripts by the rules of {@link RoundTrip}. Redisson does not show the connection of a request, so each script for a lease is checked.
 * Thread-safe.
 *
 * <p>If the master is known to have replicas, the scripts of a batch and one {@code WAIT} are sent together. If a reply shows that a
 * {@code WAIT} was missing, the script is sent again with one. It then finds the lease of its own owner, and only renews it.
 */
public final class CheckedRequests {

    private final RedissonInternals internals;
    private final ScriptExecutor executor;
    private final ScriptCalls calls;
    private final MasterAddresses addresses;

    /** A script on its way. */
    private record Checked(
            RoundTrip trip, ScriptRequest request, List<String> check, Optional<RoundTrip.Wait> replicas) {

        LeaseStep step() {
            return request.call().step();
        }

        String key() {
            return request.call().lockKey();
        }
    }

    public CheckedRequests(
            RedissonInternals internals, ScriptExecutor executor, ScriptCalls calls, MasterAddresses addresses) {
        this.internals = internals;
        this.executor = executor;
        this.calls = calls;
        this.addresses = addresses;
    }

    public Object run(ScriptCall call, Deadline deadline) {
        executor.connect(deadline);
        return send(new ScriptRequest(call, deadline)).finish();
    }

    ScriptProgress.Waiting send(ScriptRequest request) {
        return send(addresses.begin(request.call().lockKey(), request.deadline()), request);
    }

    /**
     * Sends scripts to one master in one batch, which Redisson does not repeat. The client must be connected.
     *
     * @param deadline the latest of their deadlines
     */
    List<ScriptProgress.Waiting> send(List<ScriptRequest> requests, Deadline deadline) {
        RoundTrip trip = addresses.begin(requests.getFirst().call().lockKey(), deadline);
        return send(trip, requests, deadline, all -> internals.sendDigests(all, deadline, Optional.empty()));
    }

    private ScriptProgress.Waiting send(RoundTrip trip, ScriptRequest request) {
        if (request.deadline().hasPassed()) {
            throw RequestFailures.noTimeLeft(executor.serverName());
        }
        return send(trip, List.of(request), request.deadline(), one -> List.of(internals.sendDigest(one.getFirst())))
                .getFirst();
    }

    private List<ScriptProgress.Waiting> send(
            RoundTrip trip,
            List<ScriptRequest> requests,
            Deadline deadline,
            Function<List<ScriptRequest>, List<Sent>> withoutWait) {
        Optional<RoundTrip.Wait> wait =
                requests.getLast().call().step().awaitsReplicas() ? trip.waitInPacket(deadline) : Optional.empty();
        List<Optional<LockBackendException>> refusals = new ArrayList<>(requests.size());
        List<Checked> admitted = new ArrayList<>(requests.size());
        List<ScriptRequest> written = new ArrayList<>(requests.size());
        for (ScriptRequest request : requests) {
            refusals.add(trip.refusal(request.call().step()));
            if (refusals.getLast().isEmpty()) {
                admitted.add(
                        new Checked(trip, request, trip.check(request.call().step()), wait));
                written.add(new ScriptRequest(
                        calls.checked(request.call(), admitted.getLast().check), request.deadline(), request.claim()));
            }
        }
        Iterator<Sent> sent = written.isEmpty()
                ? Collections.emptyIterator()
                : (wait.isPresent() ? internals.sendDigests(written, deadline, wait) : withoutWait.apply(written))
                        .iterator();
        Iterator<Checked> scripts = admitted.iterator();
        List<ScriptProgress.Waiting> all = new ArrayList<>(requests.size());
        for (Optional<LockBackendException> refusal : refusals) {
            all.add(
                    refusal.isPresent()
                            ? ScriptProgress.failing(refusal.get())
                            : expectAnswer(scripts.next(), sent.next()));
        }
        return all;
    }

    private ScriptProgress.Waiting expectAnswer(Checked script, Sent sent) {
        return ScriptAttempt.first(executor, internals, sent).expectReply((answered, answer) -> {
            try {
                return handle(script, answered, answer);
            } catch (LockBackendException e) {
                if (e.getCause() instanceof MasterAddress.UnconfirmedMaster) {
                    executor.reconnect(script.request);
                }
                throw e;
            }
        });
    }

    private ScriptProgress handle(Checked script, Sent sent, Object answer) {
        Deadline deadline = script.request.deadline();
        RoundTrip.Result result = script.trip.read(script.step(), script.check, answer);
        Master master = result.master();
        if (result.reply().isEmpty()) {
            script.trip.admit(result, script.step(), (leases, check, _) -> restore(leases, check, script), deadline);
            return script.step() instanceof LeaseStep.Watch
                    ? new ScriptProgress.Done(ReplyValues.NOTHING)
                    : sendAgain(script, master);
        }
        Object reply = result.reply().get();
        if (!script.step().needsConfirmation(reply)) {
            return new ScriptProgress.Done(reply);
        }
        if (master.isAnonymous() && internals.checksReplicas()) {
            master.replicas().see(internals.knownReplicas(script.key()));
        }
        return afterWrite(() -> {
            Optional<RoundTrip.Acknowledged> replicas =
                    acknowledged(script, sent, master).filter(each -> each.covers(master));
            if (replicas.isEmpty() && needsRepetition(script, master)) {
                return sendAgain(script, master);
            }
            script.trip.confirm(master, replicas, deadline);
            script.trip.count(script.step(), reply, master);
            return new ScriptProgress.Done(reply);
        });
    }

    /** A second release would find the lock free. */
    private boolean needsRepetition(Checked script, Master master) {
        return script.step().awaitsReplicas()
                && !(script.step() instanceof LeaseStep.Release)
                && master.replicas().toAwait() > 0
                && addresses.permitsWait(master, script.key(), script.request.deadline());
    }

    private ScriptProgress sendAgain(Checked script, Master master) {
        return send(addresses.of(script.key()).expecting(master), script.request);
    }

    /** Returns empty if the replicas were not asked on the connection of the script. */
    private Optional<RoundTrip.Acknowledged> acknowledged(Checked script, Sent sent, Master master) {
        if (sent.replicas().isEmpty()) {
            return Optional.empty();
        }
        try {
            int count = (Integer) executor.await(sent.replicas().get(), script.request.deadline());
            return count == WaitArgument.NOT_ASKED
                    ? Optional.empty()
                    : Optional.of(new RoundTrip.Acknowledged(script.replicas.orElseThrow(), count));
        } catch (LockBackendException e) {
            if (!RedissonErrors.isRefusal(e)) {
                throw e;
            }
            addresses.of(script.key()).waitRefused(master);
            return Optional.empty();
        }
    }

    /** The script has changed a lease already. So the outcome of any further failure is unknown, whatever the server says. */
    private ScriptProgress afterWrite(Supplier<ScriptProgress> step) {
        try {
            ScriptProgress progress = step.get();
            return progress instanceof ScriptProgress.Waiting waiting
                    ? new ScriptProgress.Waiting(waiting.answer(), () -> afterWrite(waiting.next()))
                    : progress;
        } catch (LockBackendException e) {
            throw e.outcome() == Outcome.UNKNOWN
                    ? e
                    : new LockBackendException(
                            Outcome.UNKNOWN,
                            executor.serverName() + " applied it, but no replica acknowledged it: " + e.getMessage(),
                            e);
        }
    }

    /** Sends the leases of this master without waiting for each other. */
    private List<Object> restore(List<RememberedLease> leases, List<String> check, Checked cause) {
        Deadline deadline = cause.request.deadline();
        String master = addresses.nameOf(cause.key());
        List<Supplier<Object>> answers = new ArrayList<>();
        for (RememberedLease lease : leases) {
            ScriptCall call = calls.checked(calls.restore(lease), check);
            if (addresses.nameOf(call.lockKey()).equals(master)) {
                answers.add(executor.send(call, deadline)::finish);
            } else {
                answers.add(() -> ReplyValues.NOTHING);
            }
        }
        return answers.stream().map(Restorer::unlessRefused).toList();
    }
}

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
import io.polylock.redissupport.internal.master.MasterCheck;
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

    /** A redirection, an empty script cache and a new replica can each cost one. */
    private static final int MOST_RUNS = 5;

    private final RedissonInternals internals;
    private final ScriptExecutor executor;
    private final ScriptCalls calls;
    private final MasterAddresses addresses;
    private volatile String lastServer = "";

    /**
     * One round trip of some scripts.
     *
     * @param server the master as Redisson knew it at the start
     * @param runs how often they have changed a lease before
     */
    private record Round(RoundTrip trip, String server, int runs) {}

    /** A script on its way. */
    private record Checked(Round round, ScriptRequest request, List<String> check, Optional<RoundTrip.Wait> replicas) {

        RoundTrip trip() {
            return round.trip;
        }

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

    /** Asks who the master of a key is. If the host of that master was replaced, each of its connections would be silent in turn. */
    public void watch(String key, LeaseStep.Watch step, Deadline deadline) {
        try {
            var _ = run(ScriptCalls.nothing(key).as(step), deadline);
        } catch (LockBackendException e) {
            if (RedissonErrors.isMissingAnswer(e)) {
                addresses.reconnectIfReplaced(step.former(), key);
            }
            throw e;
        }
    }

    /** Returns whether one script may have the keys of any locks. */
    boolean hasAllKeysOnOneServer() {
        return !internals.isCluster() && addresses.showsMaster();
    }

    public Object run(ScriptCall call, Deadline deadline) {
        executor.connect(deadline);
        return send(new ScriptRequest(call, deadline)).finish();
    }

    ScriptProgress.Waiting send(ScriptRequest request) {
        return send(firstRound(request.call().lockKey(), request.deadline()), request);
    }

    /**
     * Sends scripts to one master in one batch, which Redisson does not repeat. The client must be connected.
     *
     * @param deadline the latest of their deadlines
     */
    List<ScriptProgress.Waiting> send(List<ScriptRequest> requests, Deadline deadline) {
        Round round = firstRound(requests.getFirst().call().lockKey(), deadline);
        return send(round, requests, deadline, all -> internals.sendDigests(all, deadline, Optional.empty()));
    }

    private Round firstRound(String key, Deadline deadline) {
        return new Round(addresses.begin(key, deadline), addresses.serverOf(key), 0);
    }

    private ScriptProgress.Waiting send(Round round, ScriptRequest request) {
        if (request.deadline().hasPassed()) {
            throw RequestFailures.noTimeLeft(executor.serverName());
        }
        return send(round, List.of(request), request.deadline(), one -> List.of(internals.sendDigest(one.getFirst())))
                .getFirst();
    }

    private List<ScriptProgress.Waiting> send(
            Round round,
            List<ScriptRequest> requests,
            Deadline deadline,
            Function<List<ScriptRequest>, List<Sent>> withoutWait) {
        RoundTrip trip = round.trip;
        // A new master often has no replica, and a WAIT for those of the last one would block each of its connections
        // in vain.
        Optional<RoundTrip.Wait> wait = round.server.equals(lastServer)
                        && requests.stream().anyMatch(each -> each.call().step().awaitsReplicas())
                ? trip.waitInPacket(deadline)
                : Optional.empty();
        List<Optional<LockBackendException>> refusals = new ArrayList<>(requests.size());
        List<Checked> admitted = new ArrayList<>(requests.size());
        List<ScriptRequest> written = new ArrayList<>(requests.size());
        for (ScriptRequest request : requests) {
            refusals.add(trip.refusal(request.call().step()));
            if (refusals.getLast().isEmpty()) {
                admitted.add(
                        new Checked(round, request, trip.check(request.call().step()), wait));
                written.add(checked(request, admitted.getLast().check));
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
        ScriptProgress.Waiting waiting = ScriptAttempt.first(executor, internals, sent, () -> asText(script, sent))
                .expectReply((answered, answer) -> handle(script, answered, answer));
        return script.replicas.isEmpty()
                ? waiting
                : new ScriptProgress.Waiting(waiting.answer(), () -> noticeReplica(script, waiting));
    }

    /** A replica refuses WAIT, and Redisson then follows no redirection of the batch. So the next scripts go without one. */
    private static ScriptProgress noticeReplica(Checked script, ScriptProgress.Waiting waiting) {
        try {
            return waiting.next().get();
        } catch (LockBackendException e) {
            if (String.valueOf(e.getMessage()).contains("WAIT cannot be used")) {
                script.trip().waitFailed();
            }
            throw e;
        }
    }

    /** No WAIT can follow the text of a script. If one is due, the server only gets the script into its cache, and leaves it undone. */
    private ScriptRequest asText(Checked script, Sent sent) {
        return script.replicas.isEmpty() || script.check.isEmpty()
                ? sent.request()
                : checked(script.request, MasterCheck.onlyFacts());
    }

    private ScriptRequest checked(ScriptRequest request, List<String> check) {
        return new ScriptRequest(calls.checked(request.call(), check), request.deadline(), request.claim());
    }

    private ScriptProgress handle(Checked script, Sent sent, Object answer) {
        Deadline deadline = script.request.deadline();
        RoundTrip.Result result = script.trip().read(script.step(), script.check, answer);
        Master master = result.master();
        lastServer = script.round.server;
        if (result.reply().isEmpty()) {
            script.trip().admit(result, script.step(), (leases, check, _) -> restore(leases, check, script), deadline);
            return script.step() instanceof LeaseStep.Watch
                    ? new ScriptProgress.Done(ReplyValues.NOTHING)
                    : sendAgain(script, master, script.round.runs);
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
                return sendAgain(script, master, script.round.runs + 1);
            }
            script.trip().confirm(master, replicas, deadline);
            script.trip().count(script.step(), reply, master);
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

    private ScriptProgress sendAgain(Checked script, Master master, int runs) {
        if (runs == MOST_RUNS) {
            throw new LockBackendException(
                    Outcome.UNKNOWN,
                    executor.serverName()
                            + " applied it, but its replicas could not be asked; whether it would survive a failover is unknown");
        }
        RoundTrip trip = addresses.of(script.key()).expecting(master);
        return send(new Round(trip, addresses.serverOf(script.key()), runs), script.request);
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

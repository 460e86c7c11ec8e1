// SPDX-License-Identifier: Apache-2.0
package io.polylock.redis.internal.execution;

import io.polylock.LockBackendException;
import io.polylock.LockBackendException.Outcome;
import io.polylock.redis.internal.connection.RedisConnection;
import io.polylock.redis.internal.script.RedisErrors;
import io.polylock.redis.internal.script.Script;
import io.polylock.redis.internal.script.Script.Route;
import io.polylock.redissupport.internal.ReplyValues;
import io.polylock.redissupport.internal.RequestFailures;
import io.polylock.redissupport.internal.master.LeaseStep;
import io.polylock.redissupport.internal.master.Master;
import io.polylock.redissupport.internal.master.RememberedLease;
import io.polylock.redissupport.internal.master.RoundTrip;
import io.polylock.spi.Deadline;
import io.polylock.spi.support.BatchedRequest;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import redis.clients.jedis.CommandArguments;
import redis.clients.jedis.Protocol.Command;
import redis.clients.jedis.exceptions.JedisDataException;
import redis.clients.jedis.exceptions.JedisNoScriptException;
import redis.clients.jedis.exceptions.JedisRedirectionException;

/**
 * One or several scripts on one connection, usually in one round trip. Redis replies in the order of the requests, and the batch reads every
 * reply, also one whose caller has given up. For one thread at a time.
 */
final class ScriptBatch {

    /** The command, the digest of the script and the number of keys, in the protocol of Redis. */
    private static final int COMMAND_BYTES = 72;

    private static final int BYTES_AROUND_AN_ARGUMENT = 8;

    private final ServerLink link;
    private final RedisConnection connection;
    private final String serverName;
    private final Deadline deadline;

    /** The scripts that the server has lost from its cache. Each is sent as text once. */
    private Set<Script> lost = Set.of();

    private Optional<LockBackendException> serverError = Optional.empty();
    private boolean isConnectionLost;

    /** @param deadline the latest deadline of the requests */
    ScriptBatch(ServerLink link, RedisConnection connection, String serverName, Deadline deadline) {
        this.link = link;
        this.connection = connection;
        this.serverName = serverName;
        this.deadline = deadline;
    }

    /** The approximate size of a call on the connection. */
    static int bytes(Script.Call call) {
        int text = call.route() == Route.IMPORTER ? call.script().text().length : 0;
        return COMMAND_BYTES + text + bytes(call.keys()) + bytes(call.arguments());
    }

    private static int bytes(List<String> arguments) {
        int sum = 0;
        for (int i = 0; i < arguments.size(); i++) {
            sum += bytes(arguments.get(i)) + BYTES_AROUND_AN_ARGUMENT;
        }
        return sum;
    }

    /** At least the length in UTF-8, and exact for ASCII. */
    private static int bytes(String text) {
        int sum = text.length();
        for (int i = 0; i < text.length(); i++) {
            sum += text.charAt(i) < 0x80 ? 0 : 2;
        }
        return sum;
    }

    /**
     * Sends the scripts, and completes each request as soon as its result is known.
     *
     * @return false if the connection must not be used again, although no request has failed by that
     * @throws LockBackendException also after all scripts have a result, if one of them failed by an error that concerns the
     *     server: the connection must not be used again
     */
    boolean run(List<BatchedRequest<Script.Call, Object>> requests) {
        connection.setDeadline(deadline);
        List<BatchedRequest<Script.Call, Object>> open = requests;
        while (!open.isEmpty() && !isConnectionLost) {
            open = roundTrip(open);
        }
        open.forEach(request ->
                request.failed(RedisErrors.noConnection(serverName, new IOException("it has closed the connection"))));
        if (serverError.isPresent()) {
            throw serverError.get();
        }
        return !isConnectionLost;
    }

    /** Returns the requests whose script has not run, and is to be sent again. */
    private List<BatchedRequest<Script.Call, Object>> roundTrip(List<BatchedRequest<Script.Call, Object>> requests) {
        RoundTrip trip = link.begin(connection);
        Shares shares = new Shares(link, connection, serverName);
        List<SentScript> alone = sendOrShare(trip, requests, shares);
        List<SentScript> sent = shares.isEmpty() ? alone : shares.sendAfter(alone);
        ReplicaWait wait = new ReplicaWait(link, connection, trip, deadline);
        if (awaitsReplicas(sent)) {
            wait.sendInPacket();
        }
        List<BatchedRequest<Script.Call, Object>> again = new ArrayList<>();
        for (SentScript each : alone) {
            try {
                read(
                        trip,
                        each,
                        each.request.content().route() == Route.IMPORTER ? receiveAfterAsking() : connection.receive());
            } catch (JedisNoScriptException _) {
                lost = lost.isEmpty() ? new HashSet<>() : lost;
                lost.add(each.request.content().checked(each.check).script());
                again.add(each.request);
            } catch (JedisDataException e) {
                fail(each, RedisErrors.refused(serverName, e));
            }
        }
        if (shares.isEmpty()) {
            wait.receive();
        } else {
            shares.receive((each, reply) -> read(trip, each, reply));
            wait.receive();
            shares.passOn().forEach(each -> again.add(each.request));
        }
        settle(trip, sent, wait);
        for (SentScript each : sent) {
            if (each.open.isPresent() && admit(trip, each, each.open.get())) {
                again.add(each.request);
            }
        }
        return again;
    }

    /**
     * Adds requests to the shares, and puts the scripts of the others into the buffer of the connection. It leaves out those that are refused
     * or whose deadline has passed.
     *
     * @return the requests with a script of their own
     */
    private List<SentScript> sendOrShare(
            RoundTrip trip, List<BatchedRequest<Script.Call, Object>> requests, Shares shares) {
        boolean mayShare = requests.size() > 1 && link.sharesScripts();
        List<SentScript> alone = new ArrayList<>(1);
        for (BatchedRequest<Script.Call, Object> request : requests) {
            boolean isRepeated = request.isWritten();
            Optional<LockBackendException> refusal =
                    trip.refusal(request.content().step());
            if (refusal.isPresent()) {
                request.failed(refusal.get());
            } else if (request.claim()) {
                SentScript each =
                        new SentScript(request, trip.check(request.content().step()));
                if (!mayShare || isRepeated || !shares.tryAdd(each)) {
                    alone.add(each);
                }
            } else if (isRepeated) { // the earlier attempt has not run
                request.failed(RequestFailures.noTimeLeft(serverName));
            }
        }
        if (mayShare) {
            shares.removeSingles(alone::add);
        }
        for (int i = 0; i < alone.size(); i++) {
            write(alone.get(i).request.content().checked(alone.get(i).check));
        }
        return alone;
    }

    private void write(Script.Call call) {
        if (call.route() == Route.IMPORTER) {
            connection.send(new CommandArguments(Command.ASKING));
            connection.send(call.byText());
        } else {
            connection.send(!lost.isEmpty() && lost.remove(call.script()) ? call.byText() : link.command(call));
        }
    }

    private static boolean awaitsReplicas(List<SentScript> sent) {
        for (SentScript each : sent) {
            if (each.step.awaitsReplicas()) {
                return true;
            }
        }
        return false;
    }

    /** Completes a request, or leaves it open if its reply does not count yet or its script has not run. */
    private void read(RoundTrip trip, SentScript sent, Object answer) {
        RoundTrip.Result result;
        try {
            result = trip.read(sent.step, sent.check, answer);
        } catch (LockBackendException e) {
            fail(sent, e);
            return;
        }
        if (!sent.check.isEmpty()) {
            link.leadsTo(connection, result.master());
        }
        if (result.reply().isPresent() && !needsSettling(sent, result.reply().get())) {
            sent.request.answered(result.reply().get());
        } else {
            sent.open = Optional.of(result);
        }
    }

    private boolean needsSettling(SentScript sent, Object reply) {
        return sent.step.needsConfirmation(reply) || awaitsFixedNumber(sent, reply);
    }

    private boolean awaitsFixedNumber(SentScript sent, Object reply) {
        return link.replicas.count() > 0 && sent.request.content().script().isLease(reply);
    }

    /** Reads both replies. If the server refused ASKING and therefore redirects the script, the refusal is the error. */
    private Object receiveAfterAsking() {
        try {
            var _ = connection.receive();
        } catch (JedisDataException refusal) {
            if (RedisErrors.isConnectionRejected(refusal)) {
                throw refusal; // no second reply follows
            }
            try {
                return connection.receive();
            } catch (JedisRedirectionException redirection) {
                throw refusal;
            }
        }
        return connection.receive();
    }

    /** Completes the requests whose replies wait for replicas or for the arbiter. */
    private void settle(RoundTrip trip, List<SentScript> sent, ReplicaWait wait) {
        for (SentScript each : sent) {
            if (each.open.isPresent() && each.open.get().reply().isPresent()) {
                Master master = each.open.get().master();
                Object reply = each.open.get().reply().get();
                each.open = Optional.empty();
                try {
                    if (awaitsFixedNumber(each, reply)) {
                        wait.requireFixedNumber(serverName);
                    } else {
                        trip.confirm(master, each.step.awaitsReplicas() ? wait.of(master) : Optional.empty(), deadline);
                    }
                    trip.count(each.step, reply, master);
                    link.counted(each.step);
                    each.request.answered(reply);
                } catch (LockBackendException e) {
                    fail(each, e);
                }
            }
        }
        isConnectionLost = wait.hasLostConnection();
    }

    /** Returns whether a script that has not run is to be sent again. */
    private boolean admit(RoundTrip trip, SentScript sent, RoundTrip.Result undone) {
        if (serverError.isPresent()) {
            sent.request.failed(new LockBackendException(
                    Outcome.NOT_APPLIED, String.valueOf(serverError.get().getMessage()), serverError.get()));
            return false;
        }
        try {
            trip.admit(undone, sent.step, (leases, check, _) -> restore(leases, check), deadline);
        } catch (LockBackendException e) {
            fail(sent, e);
            return false;
        }
        if (sent.step instanceof LeaseStep.Watch) {
            sent.request.answered(ReplyValues.NOTHING);
            return false;
        }
        return true;
    }

    /** Uses this connection, because no other may be free. A node of a cluster redirects the leases of other slots. */
    private List<Object> restore(List<RememberedLease> leases, List<String> check) {
        Set<Script> sentAsText = new HashSet<>();
        for (RememberedLease lease : leases) {
            Script.Call call = link.keeper.restore(lease, check);
            connection.send(sentAsText.add(call.script()) ? call.byText() : call.byDigest());
        }
        List<Object> answers = new ArrayList<>();
        Optional<LockBackendException> failure = Optional.empty();
        while (answers.size() < leases.size()) {
            try {
                answers.add(connection.receive());
            } catch (JedisDataException e) {
                LockBackendException error = RedisErrors.refused(serverName, e);
                failure = RedisErrors.concernsServer(error) ? Optional.of(error) : failure;
                answers.add(ReplyValues.NOTHING);
            }
        }
        if (failure.isPresent()) {
            throw failure.get();
        }
        return answers;
    }

    private void fail(SentScript sent, LockBackendException failure) {
        sent.request.failed(failure);
        if (RedisErrors.concernsServer(failure)) {
            serverError = Optional.of(failure);
        }
    }
}

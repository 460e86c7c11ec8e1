// SPDX-License-Identifier: Apache-2.0
package io.polylock.redis.internal.execution;

import io.polylock.LockBackendException;
import io.polylock.LockBackendException.Outcome;
import io.polylock.redis.internal.connection.RedisConnection;
import io.polylock.redis.internal.script.RedisErrors;
import io.polylock.redis.internal.script.Script;
import io.polylock.redis.internal.script.SharedCall;
import io.polylock.redissupport.internal.ReplyValues;
import io.polylock.redissupport.internal.RequestFailures;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import redis.clients.jedis.exceptions.JedisDataException;
import redis.clients.jedis.exceptions.JedisNoScriptException;

/**
 * The requests of one round trip that share scripts. A request that a shared script does not serve is <em>passed on</em>: the server is then
 * as if it had not been sent, and its own script finds the outcome and the message. For one thread at a time.
 */
final class Shares {

    private record Share(SharedCall call, List<SentScript> members) {}

    private final ServerLink link;
    private final RedisConnection connection;
    private final String serverName;
    private final List<Share> shares = new ArrayList<>();
    private final List<SentScript> passedOn = new ArrayList<>();

    /** The requests that may have taken their lock, but have no token. */
    private final List<SentScript> withoutToken = new ArrayList<>();

    Shares(ServerLink link, RedisConnection connection, String serverName) {
        this.link = link;
        this.connection = connection;
        this.serverName = serverName;
    }

    /** Returns false if a request needs its own script. */
    boolean tryAdd(SentScript sent) {
        Script.Call call = sent.request.content();
        if (!sent.check.isEmpty() || !SharedCall.isPossible(call)) {
            return false;
        }
        for (Share share : shares) {
            if (share.call.tryAdd(call)) {
                return share.members.add(sent);
            }
        }
        shares.add(new Share(new SharedCall(call), new ArrayList<>()));
        return tryAdd(sent);
    }

    /** Removes the requests that have found no partner. */
    void removeSingles(Consumer<SentScript> action) {
        for (var each = shares.iterator(); each.hasNext(); ) {
            List<SentScript> members = each.next().members;
            if (members.size() == 1) {
                each.remove();
                action.accept(members.getFirst());
            }
        }
    }

    boolean isEmpty() {
        return shares.isEmpty();
    }

    /** Puts the commands into the buffer of the connection. Returns the earlier requests and their own. */
    List<SentScript> sendAfter(List<SentScript> earlier) {
        List<SentScript> sent = new ArrayList<>(earlier);
        for (Share share : shares) {
            if (share.call.takesLocks()) {
                for (SentScript member : share.members) {
                    connection.send(SharedCall.take(member.request.content()));
                }
            }
            connection.send(link.command(share.call.call()));
            sent.addAll(share.members);
        }
        return sent;
    }

    /** Reads the answers, and gives the action each request that was served, with the reply that its own script would have had. */
    void receive(BiConsumer<SentScript, Object> served) {
        for (Share share : shares) {
            if (share.call.takesLocks()) {
                receiveGrants(share, served);
            } else {
                receiveReleases(share, served);
            }
        }
    }

    private void receiveGrants(Share share, BiConsumer<SentScript, Object> served) {
        List<Object> takes = new ArrayList<>(share.members.size());
        while (takes.size() < share.members.size()) {
            takes.add(receiveOrError());
        }
        Object answer = receiveOrError();
        List<Object> replies = repliesIn(answer, share).orElseGet(() -> none(share));
        for (int i = 0; i < takes.size(); i++) {
            Object take = takes.get(i);
            Object reply = replies.get(i);
            // Only a SET without an error shows that the server is a master. A grant needs both its OK and a token.
            boolean wasTakenBefore = take.equals(ReplyValues.NOTHING);
            if (wasTakenBefore ? reply instanceof Long : ReplyValues.isText(take) && ReplyValues.isText(reply)) {
                served.accept(share.members.get(i), reply);
            } else {
                (wasTakenBefore || isRefusal(take) ? passedOn : withoutToken).add(share.members.get(i));
            }
        }
        if (withoutToken.size() > 1 && !(answer instanceof JedisNoScriptException)) {
            link.pauseSharing(); // probably a sharding proxy, or a clock that has gone back
        }
    }

    private void receiveReleases(Share share, BiConsumer<SentScript, Object> served) {
        Object answer = receiveOrError();
        Optional<List<Object>> replies = repliesIn(answer, share);
        for (int i = 0; i < share.members.size(); i++) {
            SentScript member = share.members.get(i);
            Object reply = replies.isPresent() ? replies.get().get(i) : ReplyValues.NOTHING;
            if (!reply.equals(ReplyValues.NOTHING)) {
                served.accept(member, reply);
            } else if (replies.isPresent() || isRefusal(answer)) {
                passedOn.add(member);
            } else { // A second release would report a loss if the first one has been applied.
                member.request.failed(failureOf(answer));
            }
        }
    }

    private Optional<List<Object>> repliesIn(Object answer, Share share) {
        Optional<List<Object>> replies = share.call.replies(answer);
        if (answer instanceof JedisNoScriptException) {
            link.forget(share.call.call().script());
        } else if (replies.isEmpty()) {
            link.pauseSharing();
        }
        return replies;
    }

    private static List<Object> none(Share share) {
        return Collections.nCopies(share.members.size(), ReplyValues.NOTHING);
    }

    /** Releases the locks without a token, in a round trip of their own. Returns all requests that are passed on. */
    List<SentScript> passOn() {
        for (SentScript each : withoutToken) {
            connection.send(SharedCall.giveBack(each.request.content()).byText());
        }
        for (SentScript each : withoutToken) {
            if (receiveOrError() instanceof JedisDataException error) {
                each.request.failed(new LockBackendException(
                        Outcome.UNKNOWN,
                        "a lock without a token was not released: "
                                + failureOf(error).getMessage()));
            } else {
                passedOn.add(each);
            }
        }
        return passedOn;
    }

    /** Returns whether an answer is an error that has changed nothing. */
    private boolean isRefusal(Object answer) {
        return answer instanceof JedisNoScriptException || failureOf(answer).outcome() != Outcome.UNKNOWN;
    }

    private LockBackendException failureOf(Object answer) {
        return answer instanceof JedisDataException error
                ? RedisErrors.refused(serverName, error)
                : RequestFailures.unexpected(serverName, answer);
    }

    private Object receiveOrError() {
        try {
            return connection.receive();
        } catch (JedisDataException error) {
            return error;
        }
    }
}

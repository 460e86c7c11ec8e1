// SPDX-License-Identifier: Apache-2.0
package io.polylock.redisson.internal.execution;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.polylock.LockBackendException.Outcome;
import io.polylock.engine.internal.support.BestEffort;
import io.polylock.redisson.internal.client.RedissonErrors;
import io.polylock.redisson.internal.client.SentinelQuery;
import io.polylock.redisson.internal.client.SentinelQuery.View;
import io.polylock.redissupport.internal.OneTimeLog;
import io.polylock.spi.Deadline;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;

/**
 * Asks the sentinels whether a master without replicas is still the master. A failover takes the replica away from the old master,
 * which goes on accepting writes, and Redisson learns of it only with its next scan. Thread-safe.
 *
 * <p>Only the sentinels with the newest configuration count. They confirm a master if one of them names it and reaches it, and none
 * is replacing it. After a master was not confirmed, no request is sent to it until it is.
 */
public final class SentinelCheck {

    /** How long the answers are used. A master that has no replica cannot be replaced much sooner. */
    private static final Duration VALID_FOR = Duration.ofSeconds(1);

    /** The same while a master is not confirmed. */
    private static final Duration VALID_IN_DOUBT_FOR = Duration.ofMillis(200);

    /** How long a silent sentinel is waited for if another one has answered. */
    private static final Duration SLOWEST_ANSWER = Duration.ofMillis(300);

    private final SentinelQuery query;
    private final String serverName;
    private final OneTimeLog log = new OneTimeLog();

    private volatile Optional<InetSocketAddress> unconfirmed = Optional.empty();

    @GuardedBy("this")
    private Optional<Poll> lastPoll = Optional.empty();

    /** One question to all sentinels. */
    private record Poll(List<CompletableFuture<View>> answers, Deadline start) {}

    public SentinelCheck(SentinelQuery query, String serverName) {
        this.query = query;
        this.serverName = serverName;
    }

    /** To be called before a request is sent to a master. */
    void requireNotReplaced(InetSocketAddress master, Deadline deadline) {
        if (unconfirmed.equals(Optional.of(master)) && !confirms(master, deadline)) {
            throw RedissonErrors.unconfirmedMaster(serverName, Outcome.NOT_APPLIED);
        }
    }

    /** To be called after a master has answered that it has no replica. */
    boolean confirms(InetSocketAddress master, Deadline deadline) {
        Poll poll = poll();
        CompletableFuture<?> all = CompletableFuture.allOf(poll.answers.toArray(CompletableFuture[]::new));
        await(all, Math.min(poll.start.plus(SLOWEST_ANSWER).remainingNanos(), deadline.remainingNanos() / 2));
        await(firstAnswer(poll, all), deadline.remainingNanos());
        List<View> views = poll.answers.stream()
                .filter(answer -> answer.isDone() && !answer.isCompletedExceptionally())
                .map(CompletableFuture::join)
                .toList();
        boolean confirmed = views.isEmpty() ? isForbidden(poll) : isMaster(master, views);
        unconfirmed = confirmed ? Optional.empty() : Optional.of(master);
        return confirmed;
    }

    static boolean isMaster(InetSocketAddress master, List<View> views) {
        long newest = views.stream().mapToLong(View::epoch).max().orElse(0);
        List<View> naming = views.stream()
                .filter(view -> view.epoch() == newest && view.master().equals(master))
                .toList();
        return naming.stream().anyMatch(View::reachesMaster) && naming.stream().noneMatch(View::isFailingOver);
    }

    private synchronized Poll poll() {
        Duration validFor = unconfirmed.isPresent() ? VALID_IN_DOUBT_FOR : VALID_FOR;
        if (lastPoll.filter(poll -> !poll.start.plus(validFor).hasPassed()).isEmpty()) {
            lastPoll = Optional.of(new Poll(query.askAll(), Deadline.in(Duration.ZERO)));
        }
        return lastPoll.orElseThrow();
    }

    /** Completes with the first view, or when all sentinels have failed. */
    private static Future<?> firstAnswer(Poll poll, CompletableFuture<?> all) {
        CompletableFuture<Object> first = new CompletableFuture<>();
        poll.answers.forEach(answer -> {
            Future<?> _ = answer.thenAccept(first::complete);
        });
        return CompletableFuture.anyOf(first, all);
    }

    /** Redisson does not need the command, so a user of the sentinels may lack the privilege to it. */
    private boolean isForbidden(Poll poll) {
        boolean forbidden = poll.answers.stream()
                .anyMatch(answer -> answer.handle((_, failure) -> failure != null
                                && RedissonErrors.of(serverName, failure).outcome() == Outcome.REFUSED)
                        .getNow(false));
        if (forbidden) {
            log.warn("after a failover, the old master of " + serverName
                    + " may grant locks until Redisson's next scan: the"
                    + " sentinels do not permit the command SENTINEL MASTER; permit it");
        }
        return forbidden;
    }

    private static void await(Future<?> future, long nanos) {
        BestEffort.run("a sentinel did not answer", () -> future.get(nanos, TimeUnit.NANOSECONDS));
    }
}

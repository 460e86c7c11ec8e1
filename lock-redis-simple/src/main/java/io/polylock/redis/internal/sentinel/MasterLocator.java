// SPDX-License-Identifier: Apache-2.0
package io.polylock.redis.internal.sentinel;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.polylock.LockBackendException;
import io.polylock.LockBackendException.Outcome;
import io.polylock.engine.internal.support.BestEffort;
import io.polylock.redis.internal.connection.MasterQueries;
import io.polylock.redis.internal.sentinel.Sentinel.Master;
import io.polylock.redissupport.internal.RequestFailures;
import io.polylock.redissupport.internal.RequestLocks;
import io.polylock.spi.BackendUrl.Host;
import io.polylock.spi.Deadline;
import io.polylock.spi.support.BackendThreads;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Consumer;
import java.util.function.Function;

/**
 * Finds the master of a service by asking sentinels:
 *
 * <ol>
 *   <li>the first request asks one sentinel after another until a majority has named a master, and takes the newest configuration.
 *       A sentinel that was down during a failover names the former master at first;
 *   <li>from then on {@link SentinelWatch} follows the sentinels in the background;
 *   <li>after {@link #suspect} the next request asks again. The first sentinel that names another server decides. If all name the
 *       known server, it is used again;
 *   <li>a server from an older configuration than the known one counts only if no sentinel names a newer one, and its sentinel
 *       reaches a quorum. It comes from sentinels that were set up anew; otherwise from a sentinel that was cut off.
 * </ol>
 *
 * <p>The sentinels are asked again at most every 200 ms, and for at most half of a request's timeout. Until they have answered,
 * nothing is sent to the suspected server, because a master that restarted without data would grant locks that others hold. A
 * request with too little time to ask all of them is not applied. If none answers, the known server is used, and they are asked
 * again after a second.
 *
 * <p>Thread-safe.
 *
 * <p>Source: <a href="https://redis.io/docs/latest/develop/reference/sentinel-clients/">Guidelines for Redis clients with
 * support for Redis Sentinel</a>. {@link SentinelConnectionPool} does the last step, the ROLE command on a new master.
 */
public final class MasterLocator implements AutoCloseable {

    /** The least time between two queries, so that many failed requests cause one query. */
    private static final Duration PAUSE = Duration.ofMillis(200);

    /** The pause after no sentinel answered, so that not every request waits for them. */
    private static final Duration UNREACHABLE_PAUSE = Duration.ofSeconds(1);

    private final BackendThreads threads;
    private final String service;
    private final Function<Host, Sentinel> sentinelAt;
    private final SentinelWatch watch;
    private final List<Consumer<Host>> listeners = new CopyOnWriteArrayList<>();
    private final ReentrantLock queryLock = new ReentrantLock(true);

    /** In the order in which they are asked: a sentinel that failed goes to the end. */
    private final List<Host> sentinels;

    private volatile Optional<Master> known = Optional.empty();
    private volatile boolean suspected;

    /** The end of the pause after the last query. */
    @GuardedBy("queryLock")
    private Deadline endOfPause;

    @GuardedBy("queryLock")
    private boolean unreachable;

    /**
     * Creates a locator without connecting.
     *
     * @param service the name of the master in the configuration of the sentinels
     * @param sentinelAt creates a client of a sentinel, which is closed after its use
     */
    public MasterLocator(
            BackendThreads threads, List<Host> sentinels, String service, Function<Host, Sentinel> sentinelAt) {
        this.threads = threads;
        this.sentinels = new CopyOnWriteArrayList<>(sentinels);
        this.service = service;
        this.sentinelAt = sentinelAt;
        this.endOfPause = threads.deadlineIn(Duration.ZERO);
        this.watch = new SentinelWatch(threads, sentinels, sentinelAt, this);
    }

    /** Adds a listener for each new master. It must return quickly. */
    void addListener(Consumer<Host> listener) {
        listeners.add(listener);
    }

    /** The master that the sentinels named last. */
    Optional<Master> known() {
        return known;
    }

    /**
     * The current master, as far as it can be known.
     *
     * @throws LockBackendException if no sentinel ever named one, or if the known one is suspected and there was no time to ask all
     *     sentinels
     */
    public Host master(Deadline deadline) {
        if (known.isEmpty() || suspected) {
            // sentinels that do not answer must leave time for the request to the known master
            Deadline queryDeadline = known.isPresent() ? MasterQueries.share(threads, deadline, 2) : deadline;
            RequestLocks.lock(queryLock, threads.remaining(queryDeadline), serverName());
            try {
                refresh(queryDeadline);
            } finally {
                queryLock.unlock();
            }
        }
        Host master = known.orElseThrow(() -> RequestFailures.noTimeLeft(serverName()))
                .server();
        watch.start();
        return master;
    }

    /** Reports that a server did not answer, or refused a request as a replica does. */
    public void suspect(Host server) {
        if (isKnown(server)) {
            suspected = true;
        }
    }

    String serverName() {
        String master = "the master '" + service + "' of the sentinels at " + sentinels;
        return known.map(named -> "Redis at " + named.server() + ", " + master).orElse(master);
    }

    /** Ends the queries in the background. */
    @Override
    public void close() {
        watch.close();
    }

    /** Does nothing if another query has replaced the master since this one began, because its answer may be the newer one. */
    synchronized void replace(Optional<Master> before, Master named) {
        if (known.map(Master::server).equals(before.map(Master::server))) {
            boolean isNew = !isKnown(named.server());
            known = Optional.of(named);
            if (isNew) {
                suspected = false;
                listeners.forEach(listener -> listener.accept(named.server()));
            }
        }
    }

    private boolean isKnown(Host server) {
        return known.filter(master -> master.server().equals(server)).isPresent();
    }

    @GuardedBy("queryLock")
    private void refresh(Deadline deadline) {
        if (known.isPresent()) {
            if (!suspected || (unreachable && !threads.remaining(endOfPause).isZero())) {
                return;
            }
            awaitEndOfPause(deadline);
        }
        if (threads.remaining(deadline).isZero()) {
            throw RequestFailures.noTimeLeft(serverName());
        }
        try {
            Optional<Master> before = known;
            findChangedMaster(deadline).ifPresent(named -> replace(before, named));
            suspected = false;
        } catch (LockBackendException e) {
            if (known.isEmpty() || !unreachable) {
                throw e;
            }
        } finally {
            endOfPause = threads.deadlineIn(unreachable ? UNREACHABLE_PAUSE : PAUSE);
        }
    }

    /** Requests wait meanwhile, because a suspected master may have restarted without data and would grant held locks. */
    @GuardedBy("queryLock")
    private void awaitEndOfPause(Deadline deadline) {
        Duration time = threads.remaining(endOfPause.nanos() - deadline.nanos() < 0 ? endOfPause : deadline);
        BestEffort.quietly(() -> threads.clock().newPause().await(time));
    }

    /**
     * Asks the sentinels. Returns empty if the known master is still the master.
     *
     * @throws LockBackendException if none answered, or if the time was over before all were asked and none had named a new master
     */
    @GuardedBy("queryLock")
    private Optional<Master> findChangedMaster(Deadline deadline) {
        unreachable = false;
        List<Host> failing = sentinels.stream().filter(watch::isFailing).toList();
        List<Host> inOrder = sentinels.stream()
                .sorted(Comparator.comparing(failing::contains))
                .toList();
        List<LockBackendException> failures = new ArrayList<>();
        Optional<Master> older = Optional.empty();
        Optional<Master> first = Optional.empty();
        boolean confirmed = false;
        int answers = 0;
        for (int i = 0; i < inOrder.size() && !threads.remaining(deadline).isZero(); i++) {
            Host address = inOrder.get(i);
            if (confirmed && failing.contains(address)) {
                return Optional.empty(); // the rest would only delay the request; the watch goes on asking them
            }
            // a sentinel that does not answer must leave time for the other ones, and for the request
            Deadline share = MasterQueries.share(threads, deadline, inOrder.size() - i + 1);
            try (Sentinel sentinel = sentinelAt.apply(address)) {
                Master named = sentinel.master(share);
                answers++;
                if (known.isEmpty()) {
                    first = Optional.of(
                            first.filter(best -> best.epoch() >= named.epoch()).orElse(named));
                    if (answers > inOrder.size() / 2) {
                        break;
                    }
                } else if (named.epoch() < known.get().epoch()) {
                    older = older.isEmpty() && sentinel.hasQuorum(share) ? Optional.of(named) : older;
                } else if (isKnown(named.server())) {
                    confirmed = true;
                } else {
                    return Optional.of(named);
                }
            } catch (LockBackendException e) {
                failures.add(e);
                sentinels.remove(address);
                sentinels.add(address);
            }
        }
        if (first.isPresent()) {
            return first;
        }
        boolean allAsked = answers + failures.size() == inOrder.size();
        if (known.isPresent() && allAsked && answers > 0) {
            return confirmed ? Optional.empty() : older;
        }
        // after the deadline the last sentinel may have had too little time to answer
        unreachable = allAsked && answers == 0 && !threads.remaining(deadline).isZero();
        throw known.isEmpty() || unreachable ? noAnswer(failures) : RequestFailures.noTimeLeft(serverName());
    }

    /** Refused only if all sentinels refused, because otherwise another attempt may succeed. */
    private LockBackendException noAnswer(List<LockBackendException> failures) {
        return failures.stream()
                .filter(failure -> failure.outcome() != Outcome.REFUSED)
                .findFirst()
                .or(() -> failures.stream().findFirst())
                .map(failure -> new LockBackendException(
                        failure.outcome() == Outcome.REFUSED ? Outcome.REFUSED : Outcome.NOT_APPLIED,
                        "no sentinel names the master '" + service + "': " + failure.getMessage(),
                        failure))
                .orElseGet(() -> RequestFailures.noTimeLeft(serverName()));
    }
}

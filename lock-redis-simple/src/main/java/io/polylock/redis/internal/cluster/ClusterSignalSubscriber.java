// SPDX-License-Identifier: Apache-2.0
package io.polylock.redis.internal.cluster;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.polylock.LockBackendException;
import io.polylock.LockBackendException.Outcome;
import io.polylock.engine.internal.support.Backoff;
import io.polylock.engine.internal.support.BestEffort;
import io.polylock.redis.internal.connection.ConnectionPool;
import io.polylock.redis.internal.script.RedisErrors;
import io.polylock.redis.internal.signal.SignalContext;
import io.polylock.redis.internal.signal.SignalSubscriber;
import io.polylock.redissupport.internal.Slots;
import io.polylock.spi.BackendUrl.Host;
import io.polylock.spi.Deadline;
import io.polylock.spi.LockClock.Scheduled;
import java.lang.System.Logger.Level;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.stream.Collectors;
import redis.clients.jedis.exceptions.JedisDataException;
import redis.clients.jedis.exceptions.JedisMovedDataException;

/**
 * Receives release signals from a cluster. It subscribes on the master of the lock's slot, not on any node: a release script
 * wakes exactly one manager by the number of subscribers that PUBLISH returns, and a node of a cluster counts only its own
 * subscribers.
 *
 * <ol>
 *   <li>There is one connection to each master with needed slots, and one channel for each slot.
 *   <li>When a slot moves or its master fails, {@code repair} subscribes on the new master. It reports a gap, so that the
 *       manager asks once for each lock of the slot that it waits for.
 *   <li>A channel that no call has needed for 10 to 20 s is ended.
 * </ol>
 *
 * <p>The channels are sharded, {@code polylock:<random>{tag}}, so a node ends a subscription when its slot moves. Before Redis 7
 * they are plain, {@code polylock:<random>/slot}, and only the next request notices a move. Signals are lost between the move of
 * the keys and the move of the slot, and during a failover; the manager's poll then finds the free lock.
 *
 * <p>Thread-safe.
 */
public final class ClusterSignalSubscriber implements SignalSubscriber {

    /** The pause before a slot is subscribed to elsewhere, because two nodes may redirect to each other for a moment. */
    private static final Duration SHORT_PAUSE = Duration.ofMillis(5);

    /** The number of nodes that one call tries before it fails. */
    private static final int MOST_ATTEMPTS = 4;

    private final ClusterTopology topology;
    private final SignalContext context;
    private final SlotSubscriptions subscriptions;

    @GuardedBy("this")
    private final Set<Integer> restoredSlots = new HashSet<>();

    @GuardedBy("this")
    private final Backoff backoff;

    @GuardedBy("this")
    private Scheduled repair = () -> {};

    @GuardedBy("this")
    private Optional<Deadline> repairTime = Optional.empty();

    @GuardedBy("this")
    private boolean removesUnused;

    /**
     * Creates a subscriber without connecting.
     *
     * @param poolFactory creates a pool for one connection to a node
     */
    public ClusterSignalSubscriber(
            ClusterTopology topology, Function<Host, ConnectionPool> poolFactory, SignalContext context) {
        this.topology = topology;
        this.context = context;
        this.backoff = new Backoff(context.threads().clock());
        Function<Host, ShardSubscriberConnection> connect =
                node -> new ShardSubscriberConnection(node, poolFactory.apply(node), context, this).start();
        this.subscriptions = new SlotSubscriptions(context.channel(), topology, connect);
        topology.setListener(() -> repairAfter(SHORT_PAUSE));
    }

    @Override
    public String channel(String lock) {
        return subscriptions.channel(Slots.of(lock));
    }

    @Override
    public void subscribe(String lock, Deadline deadline) {
        int slot = Slots.of(lock);
        for (int attempts = 1; ; attempts++) {
            CompletableFuture<Void> confirmation =
                    subscriptions.confirmation(slot).orElseGet(() -> subscribe(slot, deadline));
            Optional<Throwable> loss = SignalSubscriber.await(confirmation, deadline, topology.serverName());
            if (loss.isEmpty()) {
                return;
            }
            LockBackendException failure = SignalSubscriber.failure(loss.get(), topology.serverName());
            if (attempts == MOST_ATTEMPTS || (failure.outcome() == Outcome.REFUSED && !isRedirection(loss.get()))) {
                throw failure;
            }
        }
    }

    @Override
    public void close() {
        subscriptions.close();
    }

    private CompletableFuture<Void> subscribe(int slot, Deadline deadline) {
        Host master = topology.master(slot, deadline);
        CompletableFuture<Void> confirmation = subscriptions.subscribe(slot, master);
        synchronized (this) {
            if (!removesUnused) {
                context.after(context.timeouts().unused(), this::removeUnused);
                removesUnused = true;
            }
        }
        return confirmation;
    }

    /** Returns whether the error of a server tells how to subscribe instead: on another node, or to a plain channel. */
    private static boolean isRedirection(Throwable error) {
        return error instanceof JedisMovedDataException
                || (error instanceof JedisDataException refusal && RedisErrors.isUnknownCommand(refusal));
    }

    /** Schedules a repair, unless one is scheduled for an earlier time. */
    private synchronized void repairAfter(Duration pause) {
        Deadline time = context.threads().deadlineIn(pause);
        if (subscriptions.isEmpty()
                || repairTime
                        .filter(planned -> planned.nanos() - time.nanos() <= 0)
                        .isPresent()) {
            return;
        }
        Scheduled earlier = context.after(pause, this::repair);
        repair.cancel();
        repair = earlier;
        repairTime = Optional.of(time);
    }

    /** Schedules a repair after a pause that doubles each time. */
    private synchronized void repairLater() {
        repairAfter(backoff.next());
    }

    /** Subscribes again for all needed slots whose subscription is not on their master. */
    private void repair() {
        synchronized (this) {
            repairTime = Optional.empty();
        }
        List<Integer> misplaced = subscriptions.misplaced();
        if (misplaced.isEmpty()) {
            return;
        }
        Set<Integer> needed = neededSlots();
        Deadline deadline = context.threads().deadlineIn(context.timeouts().answer());
        boolean complete = true;
        for (int slot : misplaced) {
            complete &= !needed.contains(slot) || trySubscribe(slot, deadline);
        }
        subscriptions.closeUnusedConnections();
        if (!complete) {
            repairLater();
        }
    }

    private boolean trySubscribe(int slot, Deadline deadline) {
        return BestEffort.isolate(Level.DEBUG, "a subscription to a slot was not restored", () -> {
            var _ = subscribe(slot, deadline);
        });
    }

    private synchronized void removeUnused() {
        subscriptions.removeUnused(neededSlots());
        removesUnused = !subscriptions.isEmpty();
        if (removesUnused) {
            context.after(context.timeouts().unused(), this::removeUnused);
        }
    }

    private Set<Integer> neededSlots() {
        return context.listener().waitedFor().stream().map(Slots::of).collect(Collectors.toSet());
    }

    /** Reports the gaps of all slots that were restored since the last report in one call. */
    private void reportGaps() {
        Set<Integer> restored;
        synchronized (this) {
            restored = Set.copyOf(restoredSlots);
            restoredSlots.clear();
        }
        context.listener().gap(lock -> restored.contains(Slots.of(lock)));
    }

    /** Records that the server confirmed a subscription. */
    void subscribed(ShardSubscriberConnection connection, ShardChannel channel) {
        boolean endsGap = subscriptions.confirmed(connection, channel);
        synchronized (this) {
            backoff.reset();
            if (endsGap && restoredSlots.isEmpty()) {
                context.execute(this::reportGaps);
            }
            if (endsGap) {
                restoredSlots.add(channel.slot());
            }
        }
    }

    /** Records that the server refused a subscription. */
    void refused(ShardSubscriberConnection connection, ShardChannel channel, JedisDataException error) {

        if (RedisErrors.isUnknownCommand(error)) {
            subscriptions.usePlainChannels();
        }
        if (error instanceof JedisMovedDataException moved) {
            topology.moved(channel.slot(), SlotMap.target(moved, connection.node()));
        }
        subscriptions.lost(connection, channel, error);
        if (isRedirection(error)) {
            repairAfter(SHORT_PAUSE);
        } else {
            repairLater();
        }
    }

    /** Records that the server ended a subscription, because its slot moved to another node. */
    void moved(ShardSubscriberConnection connection, ShardChannel channel) {
        // the node may be a replica of the new master now, which would accept the subscription and end it again
        topology.suspect(connection.node());
        subscriptions.lost(connection, channel, new IllegalStateException("the slot moved to another node"));
        repairAfter(SHORT_PAUSE);
    }

    /** Records that a connection broke. Not called after it was closed. */
    void ended(ShardSubscriberConnection connection, Throwable reason) {
        // first, because calls that wait for a confirmation look for the master again when the subscription is lost
        topology.suspect(connection.node());
        subscriptions.lost(connection, reason);
        repairLater();
    }
}

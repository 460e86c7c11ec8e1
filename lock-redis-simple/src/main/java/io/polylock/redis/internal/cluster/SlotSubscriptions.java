// SPDX-License-Identifier: Apache-2.0
package io.polylock.redis.internal.cluster;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.polylock.spi.BackendUrl.Host;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;

/** The slots that a backend is subscribed to, and its connections to their masters. Never waits for a server. Thread-safe. */
final class SlotSubscriptions implements AutoCloseable {

    private final String channelPrefix;
    private final ClusterTopology topology;
    private final Function<Host, ShardSubscriberConnection> connectionFactory;

    @GuardedBy("this")
    private final Map<Integer, SlotSubscription> slots = new HashMap<>();

    @GuardedBy("this")
    private final Map<Host, ShardSubscriberConnection> connections = new HashMap<>();

    @GuardedBy("this")
    private ShardChannel.Type channelType = ShardChannel.Type.SHARDED;

    @GuardedBy("this")
    private boolean closed;

    private record Location(ShardSubscriberConnection connection, ShardChannel channel) {}

    /** The subscription for the locks of one slot. Guarded by the registry. */
    private static final class SlotSubscription {

        /** Empty while the slot has no subscription. */
        Optional<Location> location = Optional.empty();

        /** Completed when the server has confirmed the subscription, or exceptionally when the subscription is lost before that. */
        CompletableFuture<Void> confirmation = new CompletableFuture<>();

        boolean hasGap;
        boolean unused;

        /** Completes the confirmation. Returns whether this ended a gap in which messages may have been missed. */
        boolean confirm() {
            boolean endsGap = confirmation.complete(null) && hasGap;
            hasGap = hasGap && !endsGap;
            return endsGap;
        }

        void lose(Throwable reason) {
            location = Optional.empty();
            hasGap |= confirmation.isDone();
            confirmation.completeExceptionally(reason);
            confirmation = new CompletableFuture<>();
        }
    }

    /**
     * Creates an empty registry.
     *
     * @param channelPrefix the text with which all channels of the backend begin
     * @param connectionFactory creates and starts the connection to a node
     */
    SlotSubscriptions(
            String channelPrefix,
            ClusterTopology topology,
            Function<Host, ShardSubscriberConnection> connectionFactory) {
        this.channelPrefix = channelPrefix;
        this.topology = topology;
        this.connectionFactory = connectionFactory;
    }

    /** The channel of a slot, also if there is no subscription yet. */
    synchronized String channel(int slot) {
        return Optional.ofNullable(slots.get(slot))
                .flatMap(subscription -> subscription.location)
                .map(Location::channel)
                .orElseGet(() -> channelType.channel(channelPrefix, slot))
                .name();
    }

    /** The confirmation of an existing subscription. Empty if there is none, or if its slot is elsewhere now. */
    synchronized Optional<CompletableFuture<Void>> confirmation(int slot) {
        SlotSubscription subscription = slots.get(slot);
        if (subscription == null || isMisplaced(slot, subscription)) {
            return Optional.empty();
        }
        subscription.unused = false;
        return Optional.of(subscription.confirmation);
    }

    /** Subscribes on the master of a slot, and ends a subscription on another node. Returns the confirmation. */
    synchronized CompletableFuture<Void> subscribe(int slot, Host master) {
        if (closed) {
            throw new IllegalStateException("the subscriptions for release signals are closed");
        }
        SlotSubscription subscription = slots.computeIfAbsent(slot, _ -> new SlotSubscription());
        subscription.unused = false;
        Location location = new Location(
                connections.computeIfAbsent(master, connectionFactory), channelType.channel(channelPrefix, slot));
        if (!subscription.location.equals(Optional.of(location))) {
            unsubscribe(subscription);
            subscription.location = Optional.of(location);
            location.connection.subscribe(location.channel);
        }
        return subscription.confirmation;
    }

    /** The slots without a subscription, and those whose subscription is not on their master. */
    synchronized List<Integer> misplaced() {
        return slots.entrySet().stream()
                .filter(each -> isMisplaced(each.getKey(), each.getValue()))
                .map(Map.Entry::getKey)
                .toList();
    }

    /** Ends the subscriptions that were unused at this call and at the one before. */
    synchronized void removeUnused(Set<Integer> used) {
        for (Map.Entry<Integer, SlotSubscription> each : Map.copyOf(slots).entrySet()) {
            SlotSubscription subscription = each.getValue();
            boolean unused = !used.contains(each.getKey());
            if (unused && (subscription.unused || subscription.location.isEmpty())) {
                unsubscribe(subscription);
                slots.remove(each.getKey());
            }
            subscription.unused = unused;
        }
        closeUnusedConnections();
    }

    synchronized void closeUnusedConnections() {
        connections.values().removeIf(connection -> {
            boolean unused = connection.hasNoChannels();
            if (unused) {
                connection.close();
            }
            return unused;
        });
    }

    synchronized boolean isEmpty() {
        return slots.isEmpty() || closed;
    }

    /** Subscribes to plain channels from now on, because the cluster does not support sharded ones. */
    synchronized void usePlainChannels() {
        channelType = ShardChannel.Type.PLAIN;
    }

    /** Records that the server confirmed a subscription. Returns whether this ended a gap. */
    synchronized boolean confirmed(ShardSubscriberConnection connection, ShardChannel channel) {
        return subscription(connection, channel).map(SlotSubscription::confirm).orElse(false);
    }

    /** Records that a subscription was lost or refused. */
    synchronized void lost(ShardSubscriberConnection connection, ShardChannel channel, Throwable reason) {
        subscription(connection, channel).ifPresent(subscription -> subscription.lose(reason));
    }

    /** Records that a connection with all of its subscriptions was lost. */
    synchronized void lost(ShardSubscriberConnection connection, Throwable reason) {
        connections.values().remove(connection);
        slots.values().stream()
                .filter(subscription -> subscription
                        .location
                        .filter(here -> here.connection == connection)
                        .isPresent())
                .forEach(subscription -> subscription.lose(reason));
    }

    @Override
    public synchronized void close() {
        closed = true;
        connections.values().forEach(ShardSubscriberConnection::close);
        slots.values().forEach(subscription -> subscription.lose(new IllegalStateException("closed")));
    }

    private synchronized Optional<SlotSubscription> subscription(
            ShardSubscriberConnection connection, ShardChannel channel) {
        return Optional.ofNullable(slots.get(channel.slot()))
                .filter(subscription -> subscription.location.equals(Optional.of(new Location(connection, channel))));
    }

    private static void unsubscribe(SlotSubscription subscription) {
        subscription.location.ifPresent(before -> {
            subscription.lose(new IllegalStateException("another node owns the slot"));
            before.connection().unsubscribe(before.channel());
        });
    }

    private synchronized boolean isMisplaced(int slot, SlotSubscription subscription) {
        if (subscription.location.isEmpty()) {
            return true;
        }
        Location here = subscription.location.get();
        Optional<Host> master = topology.knownMaster(slot);
        return here.channel().type() != channelType
                || master.filter(node -> !node.equals(here.connection.node())).isPresent();
    }
}

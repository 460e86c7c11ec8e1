// SPDX-License-Identifier: Apache-2.0
package io.polylock.redis.internal.cluster;

import io.polylock.redissupport.internal.Slots;
import redis.clients.jedis.Protocol.Command;

/**
 * The channel for the releases of all locks in one slot of a cluster. Immutable.
 *
 * @param name the name of the channel. The release script recognizes a sharded channel by a brace in it
 */
public record ShardChannel(int slot, Type type, String name) {

    /** The kinds of Pub/Sub of a cluster. */
    public enum Type {
        /** Since Redis 7: the channel belongs to a slot as a key does, and messages stay on the nodes of that slot. */
        SHARDED(Command.SSUBSCRIBE, Command.SUNSUBSCRIBE),
        /** Messages go to all nodes, but PUBLISH returns only the number of subscribers on the node that executes it. */
        PLAIN(Command.SUBSCRIBE, Command.UNSUBSCRIBE);

        final Command subscribe;
        final Command unsubscribe;

        Type(Command subscribe, Command unsubscribe) {
            this.subscribe = subscribe;
            this.unsubscribe = unsubscribe;
        }

        /**
         * The channel of a slot.
         *
         * @param prefix the text with which all channels of one backend begin
         */
        ShardChannel channel(String prefix, int slot) {
            String suffix = this == SHARDED ? '{' + Slots.tag(slot) + '}' : "/" + slot;
            return new ShardChannel(slot, this, prefix + suffix);
        }
    }
}

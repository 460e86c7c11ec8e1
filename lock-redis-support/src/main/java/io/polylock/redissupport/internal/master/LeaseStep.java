// SPDX-License-Identifier: Apache-2.0
package io.polylock.redissupport.internal.master;

import io.polylock.redissupport.internal.ReplyValues;
import io.polylock.spi.LockRequest;
import io.polylock.spi.OwnerToken;
import java.util.List;

/** What a script does to a lease. It decides which rules of {@link RoundTrip} apply to the script. */
public sealed interface LeaseStep {

    /** Returns whether the script must run on a master that the backend knows. */
    default boolean needsKnownMaster() {
        return true;
    }

    /** Returns whether the script may take a free lock. */
    default boolean takesFreeLock() {
        return false;
    }

    /** Returns whether the script may change a lease, so that a WAIT follows it. */
    default boolean awaitsReplicas() {
        return true;
    }

    /** Returns whether this reply counts only if the master is not being replaced. */
    boolean needsConfirmation(Object reply);

    /** Records a reply, whether it will count or not. */
    default void answered(Object reply, RememberedLeases leases) {}

    /** Records a reply that counts. */
    default void counted(Object reply, Master master, RememberedLeases leases) {}

    record Acquire(LockRequest request) implements LeaseStep {

        @Override
        public boolean takesFreeLock() {
            return true;
        }

        @Override
        public boolean needsConfirmation(Object reply) {
            return ReplyValues.isText(reply);
        }

        @Override
        public void counted(Object reply, Master master, RememberedLeases leases) {
            master.replicas().leaseCounted();
            leases.granted(request, reply, master);
        }
    }

    record HandOver(OwnerToken giver, LockRequest heir) implements LeaseStep {

        @Override
        public boolean needsConfirmation(Object reply) {
            return ReplyValues.isText(reply);
        }

        @Override
        public void answered(Object reply, RememberedLeases leases) {
            if (ReplyValues.isText(reply)) {
                leases.ended(heir.name(), giver);
            }
        }

        @Override
        public void counted(Object reply, Master master, RememberedLeases leases) {
            new Acquire(heir).counted(reply, master, leases);
        }
    }

    /** The script renews all of these leases or none. */
    record Renew(List<LockRequest> requests) implements LeaseStep {

        private static final Object HELD = 1L;

        @Override
        public boolean needsConfirmation(Object reply) {
            return reply.equals(HELD);
        }

        @Override
        public void answered(Object reply, RememberedLeases leases) {
            if (requests.size() == 1 && !reply.equals(HELD)) {
                leases.ended(requests.getFirst().name(), requests.getFirst().owner());
            }
        }

        @Override
        public void counted(Object reply, Master master, RememberedLeases leases) {
            master.replicas().leaseCounted();
            for (LockRequest request : requests) {
                leases.renewed(request, request.ttl(), master);
            }
        }
    }

    /** A release waits for replicas too. If only a former master had it, the lock would stay taken on the new one until its TTL ends. */
    record Release(List<LockRequest> requests) implements LeaseStep {

        public Release(LockRequest request) {
            this(List.of(request));
        }

        @Override
        public boolean needsConfirmation(Object reply) {
            return true;
        }

        @Override
        public void answered(Object reply, RememberedLeases leases) {
            for (LockRequest request : requests) {
                leases.ended(request.name(), request.owner());
            }
        }
    }

    /** Finds out whether the master of a lease is still this one. */
    record Watch(Master former) implements LeaseStep {

        @Override
        public boolean awaitsReplicas() {
            return false;
        }

        @Override
        public boolean needsConfirmation(Object reply) {
            return true;
        }
    }

    /** The steps that concern no lease of the backend. */
    enum Other implements LeaseStep {

        /** The first phase on a node of a quorum. The quorum itself survives the loss of a node. */
        VOTE,

        NONE;

        @Override
        public boolean needsKnownMaster() {
            return this == VOTE;
        }

        @Override
        public boolean takesFreeLock() {
            return this == VOTE;
        }

        @Override
        public boolean awaitsReplicas() {
            return false;
        }

        @Override
        public boolean needsConfirmation(Object reply) {
            return false;
        }
    }
}

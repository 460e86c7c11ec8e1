// SPDX-License-Identifier: Apache-2.0
package io.polylock.tck;

import io.polylock.spi.LockBackend;
import io.polylock.spi.LockName;
import io.polylock.tck.internal.harness.HarnessCapability;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;

/**
 * The hooks by which a test harness causes faults of its store. To implement it:
 *
 * <ol>
 *   <li>Start a store for the tests alone, because the hooks break it for all its clients.
 *   <li>Override the hooks for the faults that you can cause. A rule that needs another hook is reported as not verified, with
 *       what is missing. For connection faults, {@link FaultProxy#faults} implements {@link #openWay}.
 *   <li>Override {@link #heal} together with the first hook. The tests call it after each rule that used a hook.
 * </ol>
 *
 * <p>A method must return only when its effect is complete. The tests call one method at a time, except that they may call
 * {@link #openWay} at any time after a rule has failed.
 */
public interface FaultInjector {

    /** An injector without hooks. */
    FaultInjector NONE = new FaultInjector() {};

    /** Stops the store as SIGSTOP does: connections open and requests arrive, but no answer comes back. */
    default void pause() {
        throw HarnessCapability.PAUSE.notOffered();
    }

    /** Continues the store after {@link #pause}. It processes the requests that have arrived in the meantime. */
    default void resume() {
        throw HarnessCapability.PAUSE.notOffered();
    }

    /** Ends the store at once, as SIGKILL does: connections break, and new ones are refused. */
    default void kill() {
        throw HarnessCapability.KILL.notOffered();
    }

    /** Starts the store again at the same address after {@link #kill}, with all data that it has acknowledged. */
    default void restart() {
        throw HarnessCapability.RESTART.notOffered();
    }

    /**
     * Starts the store again at the same address, without data. The store is running when this method is called, so stop it first.
     */
    default void restartEmpty() {
        throw HarnessCapability.RESTART_EMPTY.notOffered();
    }

    /** Deletes locks, fencing tokens and foreign values while the store runs. Connections stay open. */
    default void forget() {
        throw HarnessCapability.FORGET.notOffered();
    }

    /**
     * Moves the clock by which the store judges expiry and creates fencing tokens.
     *
     * @param offset the distance from the current time of this clock, forward or back; the offsets of several calls add up
     */
    default void jumpClock(Duration offset) {
        throw HarnessCapability.JUMP_CLOCK.notOffered();
    }

    /**
     * Makes one lock expire earlier or at once, and leaves all others unchanged.
     *
     * @param name the lock, which is held
     * @param by how much earlier, greater than zero
     */
    default void age(LockName name, Duration by) {
        throw HarnessCapability.AGE.notOffered();
    }

    /**
     * Returns the values that other programs may leave in the place of a lock, for example one without an expiry or one of another
     * type. Each entry stores its value where the lock with the given name would be.
     *
     * @return at least one
     */
    default List<Intervention> foreignValues() {
        throw HarnessCapability.FOREIGN_VALUE.notOffered();
    }

    /** Removes the scripts or statements that clients have prepared in the store. Locks stay. */
    default void flushScripts() {
        throw HarnessCapability.FLUSH_SCRIPTS.notOffered();
    }

    /**
     * Returns the states in which the store answers but refuses requests: read-only, out of memory, loading, missing privileges. Each
     * entry puts the store into its state until {@link #heal} is called; it may use the lock with the given name. Locks stay.
     *
     * @return at least one
     */
    default List<Intervention> refusals() {
        throw HarnessCapability.REFUSE.notOffered();
    }

    /**
     * Creates a client with its own connections to the store, which the tests can break.
     *
     * @return the path of this client to the store; the tests close the client first and then the path
     */
    default Way openWay() {
        throw HarnessCapability.CONNECTION.notOffered();
    }

    /**
     * Creates a client whose connections are all in use.
     *
     * @return the connections of this client; the tests close the client first and then this object
     */
    default Pool exhaustPool() {
        throw HarnessCapability.POOL.notOffered();
    }

    /**
     * Ends all faults: the store runs, answers, refuses nothing and has the correct time, and every {@link Way} delivers what it
     * holds. Does nothing if there is no fault. The tests also call it after a rule that failed halfway.
     */
    default void heal() {}

    /**
     * A change to the store, with a name for the report.
     *
     * @param what the name, such as {@code "read-only"}
     * @param act makes the change, to the lock with the given name or to the whole store
     */
    record Intervention(String what, Consumer<LockName> act) {
        @Override
        public String toString() {
            return what;
        }
    }

    /**
     * The path of one client to the store, with faults that affect this client only. {@link FaultProxy} implements it for TCP.
     *
     * <p>The <em>next request</em> is the next one that concerns a lock, on any connection. Requests that open a connection, keep it
     * alive or subscribe to release signals do not count.
     */
    interface Way extends AutoCloseable {

        /** Returns the client, the same one each time. */
        LockBackend backend();

        /** Breaks all connections of the client. It can open new ones. */
        void cut();

        /** Lets the store process the next request, and breaks its connection instead of delivering the answer. */
        void cutNextReply();

        /**
         * Lets the store process the next request, and delivers nothing on its connection from then on. The connection stays open.
         */
        void loseNextReply();

        /** Keeps the next request, and everything that follows on its connection, from the store. Other connections work. */
        void holdNextRequest();

        /**
         * As {@link #holdNextRequest}, for one message of an operation that may need several round trips. {@link #letGo} delivers the
         * message, and {@link #cut} and {@link #close} drop it. A second call delivers it too, and counts the messages that follow it.
         *
         * @param number 1 for the next request, 2 for the message after it, and so on. A later message counts if it concerns a lock, or
         *     if it follows on the connection of one that has counted, as a commit does
         */
        default HeldMessage holdMessage(int number) {
            throw HarnessCapability.MESSAGES.notOffered();
        }

        /**
         * Lets the store process the next request, and keeps the answer, and everything that follows on its connection, from the
         * client. Other connections work.
         */
        void holdNextReply();

        /**
         * Delivers what is held. A request is delivered even if its client has closed the connection in the meantime, because the
         * client had already sent it.
         */
        void letGo();

        /** Returns the number of connections that are open to the store. */
        int connections();

        /** Ends all connections and threads of this path. */
        @Override
        void close();
    }

    /** A message that a {@link Way} keeps from the store as soon as the client sends it. */
    interface HeldMessage {

        /** Returns true if the client has sent the message. */
        boolean isSent();

        /** Returns the first word of the message for the report, such as {@code DEL}. Empty if it is unknown. */
        Optional<String> command();

        /** Breaks the client's side of the connection. The message stays held, and the store does not notice the break yet. */
        void disconnectClient();
    }

    /** The connections of one client, all of which are in use. A pool of two connections is enough. */
    interface Pool extends AutoCloseable {

        /** Returns the client, the same one each time. */
        LockBackend backend();

        /** Returns the connections to the pool. From then on the client must work. */
        void giveBack();

        /** Ends all connections of this pool. */
        @Override
        void close();
    }
}

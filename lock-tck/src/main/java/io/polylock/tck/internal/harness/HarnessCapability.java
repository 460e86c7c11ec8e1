// SPDX-License-Identifier: Apache-2.0
package io.polylock.tck.internal.harness;

import io.polylock.tck.NotVerifiedException;

/** Something that some rules need from the test harness or from its machine, in the words of the report. */
public enum HarnessCapability {
    UNREACHABLE("a store that cannot be reached"),
    WRONG_PASSWORD("a client with a wrong password"),
    PASSWORD_CHECK("a store that checks the password"),
    URL("a URL by which other processes open the store"),
    SHARED_CLOCK("a machine whose processes share a monotonic clock"),
    SEVERAL_HOSTS("a store whose clients can run on different hosts"),
    SHIFTED_PROCESS("a JVM whose wall clock a Java agent can shift"),
    STOP("stopping a process"),
    PAUSE("pausing the store"),
    KILL("killing the store"),
    RESTART("restarting the store with its data"),
    RESTART_EMPTY("restarting the store without data"),
    FORGET("deleting the data of the running store"),
    JUMP_CLOCK("moving the clock of the store"),
    AGE("making one lock expire earlier"),
    FOREIGN_VALUE("a foreign value in the place of a lock"),
    FLUSH_SCRIPTS("removing the scripts or statements that clients have prepared"),
    REFUSE("a store that refuses requests"),
    CONNECTION("a connection that can be broken"),
    READABLE_CONNECTION(
            "a connection on which a proxy can read the names of locks (no TLS, no compression, no hashed names)"),
    MESSAGES("a connection that can delay each message of a request"),
    POOL("a pool without a free connection"),
    WALL_CLOCK("a backend whose wall clock jumps");

    private final String description;

    HarnessCapability(String description) {
        this.description = description;
    }

    /** Creates the exception that ends a rule as not verified. */
    public NotVerifiedException notOffered() {
        return new NotVerifiedException(description);
    }
}

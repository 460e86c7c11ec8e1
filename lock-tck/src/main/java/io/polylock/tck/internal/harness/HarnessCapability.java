// SPDX-License-Identifier: Apache-2.0
package io.polylock.tck.internal.harness;

import io.polylock.tck.NotVerifiedException;
import java.util.Optional;
import java.util.stream.Stream;

/** Something that some rules need from the test harness or from its machine, in the words of the report. */
public enum HarnessCapability {
    UNREACHABLE("a store that cannot be reached", "createUnreachableBackend()"),
    WRONG_PASSWORD("a client with a wrong password", "createBackendWithWrongPassword()"),
    PASSWORD_CHECK("a store that checks the password", ""),
    URL("a URL by which other processes open the store", "url(), or the base class UrlTck"),
    SINGLE_SERVER("the URL of a single server, with its host and port", "storeUrl()"),
    DIRECT_MONGODB("a mongodb URL of the primary alone, with directConnection=true", "storeUrl()"),
    SHARED_CLOCK("a machine whose processes share a monotonic clock", ""),
    SEVERAL_HOSTS("a store whose clients can run on different hosts", ""),
    SHIFTED_PROCESS("a JVM whose wall clock a Java agent can shift", ""),
    STOP("stopping a process", ""),
    PAUSE("pausing the store", "FaultInjector.pause and resume"),
    KILL("killing the store", "FaultInjector.kill"),
    RESTART("restarting the store with its data", "FaultInjector.restart"),
    RESTART_EMPTY("restarting the store without data", "FaultInjector.restartEmpty"),
    FORGET("deleting the data of the running store", "FaultInjector.forget"),
    JUMP_CLOCK("moving the clock of the store", "FaultInjector.jumpClock"),
    AGE("making one lock expire earlier", "FaultInjector.age"),
    FOREIGN_VALUE("a foreign value in the place of a lock", "FaultInjector.foreignValues"),
    FLUSH_SCRIPTS("removing the scripts or statements that clients have prepared", "FaultInjector.flushScripts"),
    REFUSE("a store that refuses requests", "FaultInjector.refusals"),
    CONNECTION("a connection that can be broken", "FaultInjector.openWay, or the base class UrlTck"),
    READABLE_CONNECTION(
            "a connection without TLS, on which a proxy can find the requests", "FaultProxy.on with a RequestReader"),
    MESSAGES("a connection that can delay each message of a request", "FaultInjector.Way.holdMessage"),
    POOL("a pool without a free connection", "FaultInjector.exhaustPool"),
    WALL_CLOCK("a backend whose wall clock jumps", "clock()");

    private final String description;

    /** Empty if no method of the test harness can offer it. */
    private final String hook;

    HarnessCapability(String description, String hook) {
        this.description = description;
        this.hook = hook;
    }

    /** Returns the method of the test harness that would let the rule run. Empty if there is none. */
    static Optional<String> hookFor(NotVerifiedException unverified) {
        return Stream.of(values())
                .filter(capability -> capability.isMissingIn(unverified) && !capability.hook.isEmpty())
                .map(capability -> capability.hook)
                .findFirst();
    }

    boolean isMissingIn(NotVerifiedException unverified) {
        return description.equals(unverified.hook());
    }

    /** Creates the exception that ends a rule as not verified. */
    public NotVerifiedException notOffered() {
        return new NotVerifiedException(description);
    }
}

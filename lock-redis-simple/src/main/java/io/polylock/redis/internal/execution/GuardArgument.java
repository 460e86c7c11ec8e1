// SPDX-License-Identifier: Apache-2.0
package io.polylock.redis.internal.execution;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.polylock.redis.internal.script.Script;
import redis.clients.jedis.args.Rawable;

/**
 * The last argument of a script that goes through the application's client. Jedis reads it each time it writes the command to a
 * connection, so it shows how often the request was sent, which the client's errors do not. After the caller has given up, its
 * value makes the script return before it does anything. Thread-safe.
 */
final class GuardArgument implements Rawable {

    @GuardedBy("this")
    private int sends;

    @GuardedBy("this")
    private boolean withdrawn;

    @GuardedBy("this")
    private boolean sentBeforeRejection;

    /** The same script for a call that ends with this argument. */
    static Script guarded(Script script) {
        return Script.of("if table.remove(ARGV) ~= '1' then return false end", new String(script.text(), UTF_8));
    }

    @Override
    public synchronized byte[] getRaw() {
        if (withdrawn) {
            return new byte[] {'0'};
        }
        sends++;
        return new byte[] {'1'};
    }

    /** The value for a client that cannot take the guard. The request then counts as sent more than once. */
    synchronized byte[] uncounted() {
        sends += 2;
        return getRaw();
    }

    /** The number of copies of the request that may have run. */
    synchronized int sends() {
        return sends;
    }

    /** Returns true if no copy may have run, and the caller has not given up. */
    synchronized boolean isWaiting() {
        return sends == 0 && !withdrawn;
    }

    /** Records that the server has rejected the last copy. */
    synchronized void rejected() {
        sends = Math.max(0, sends - 1);
        sentBeforeRejection = sends > 0;
    }

    /** Returns true if a copy may have run before the rejected one. The errors of later calls of the client do not cover it. */
    synchronized boolean wasSentBeforeRejection() {
        return sentBeforeRejection;
    }

    /** Keeps all further copies from running. Returns true if none may have run. */
    synchronized boolean withdraw() {
        withdrawn = true;
        return sends == 0;
    }

    /** Withdraws the request only if no copy may have run, and returns whether it did. */
    synchronized boolean withdrawIfUnsent() {
        return sends == 0 && withdraw();
    }
}

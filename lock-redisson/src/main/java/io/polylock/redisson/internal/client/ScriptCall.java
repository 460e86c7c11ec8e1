// SPDX-License-Identifier: Apache-2.0
package io.polylock.redisson.internal.client;

import io.polylock.redissupport.internal.LuaScript;
import io.polylock.redissupport.internal.master.LeaseStep;
import java.util.List;

/**
 * A script with its keys and arguments.
 *
 * @param keys the first one is the key of the lock
 * @param step what the script does to a lease of the backend
 */
public record ScriptCall(LuaScript script, List<String> keys, List<String> arguments, LeaseStep step) {

    public ScriptCall(LuaScript script, List<String> keys, List<String> arguments) {
        this(script, keys, arguments, LeaseStep.Other.NONE);
    }

    public String lockKey() {
        return keys.getFirst();
    }

    /** The same call as another step. */
    public ScriptCall as(LeaseStep other) {
        return new ScriptCall(script, keys, arguments, other);
    }
}

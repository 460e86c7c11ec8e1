// SPDX-License-Identifier: Apache-2.0
package io.polylock.redisson.internal.client;

import io.polylock.redissupport.internal.LuaScript;
import java.util.List;

/**
 * A script with its keys and arguments.
 *
 * @param keys the first one is the key of the lock
 */
public record ScriptCall(LuaScript script, List<String> keys, List<String> arguments) {

    public String lockKey() {
        return keys.getFirst();
    }
}

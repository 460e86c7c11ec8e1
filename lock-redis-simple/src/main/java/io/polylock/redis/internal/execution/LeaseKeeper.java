// SPDX-License-Identifier: Apache-2.0
package io.polylock.redis.internal.execution;

import io.polylock.redis.internal.script.RedisKeys;
import io.polylock.redis.internal.script.Script;
import io.polylock.redis.internal.script.ScriptCalls;
import io.polylock.redissupport.internal.master.Masters;
import io.polylock.redissupport.internal.master.RememberedLease;
import java.util.List;
import java.util.Optional;

/** Connects the {@link Masters} of a backend with the scripts that watch its leases and write them back. Thread-safe. */
public final class LeaseKeeper {

    private final Masters masters;
    private volatile Optional<ScriptCalls> calls = Optional.empty();

    public LeaseKeeper(Masters masters) {
        this.masters = masters;
    }

    public Masters masters() {
        return masters;
    }

    /**
     * To be called before the first request.
     *
     * @param executor reaches the master of each lock
     */
    public void connect(RedisKeys keys, ScriptExecutor executor) {
        ScriptCalls ofKeys = new ScriptCalls(keys);
        calls = Optional.of(ofKeys);
        masters.leases()
                .connect(
                        (lock, step, deadline) ->
                                executor.run(ofKeys.nothing(lock).as(step), QueueKind.RENEWAL, deadline),
                        keys.retention());
    }

    Script.Call restore(RememberedLease lease, List<String> check) {
        return calls.orElseThrow().restore(lease).checked(check);
    }
}

// SPDX-License-Identifier: Apache-2.0
package io.polylock.redis.internal.execution;

import io.polylock.LockBackendException;
import io.polylock.LockBackendException.Outcome;
import io.polylock.redis.internal.script.Script;
import io.polylock.redissupport.internal.ReplyValues;
import io.polylock.redissupport.internal.master.Arbiter;
import io.polylock.redissupport.internal.master.LeaseStep;
import io.polylock.redissupport.internal.master.MasterAddress;
import io.polylock.redissupport.internal.master.RememberedLease;
import io.polylock.redissupport.internal.master.Restorer;
import io.polylock.redissupport.internal.master.RoundTrip;
import io.polylock.spi.Deadline;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Applies the rules of {@link RoundTrip} to a client that hides its connections. Each script is therefore checked, and none waits for
 * replicas. Thread-safe.
 */
public final class CheckedClientExecutor implements ScriptExecutor {

    private final JedisScriptExecutor client;
    private final LeaseKeeper keeper;
    private final MasterAddress address;

    public CheckedClientExecutor(JedisScriptExecutor client, LeaseKeeper keeper) {
        this.client = client;
        this.keeper = keeper;
        this.address = new MasterAddress(keeper.masters(), Arbiter.NONE, client::serverName, Optional.empty());
    }

    @Override
    public Object run(Script.Call call, QueueKind queue, Deadline deadline) {
        return call.step().needsKnownMaster()
                ? run(address.onAnyConnection(), call, queue, deadline)
                : client.run(call, queue, deadline);
    }

    private Object run(RoundTrip trip, Script.Call call, QueueKind queue, Deadline deadline) {
        LeaseStep step = call.step();
        Optional<LockBackendException> refusal = trip.refusal(step);
        if (refusal.isPresent()) {
            throw refusal.get();
        }
        List<String> check = trip.check(step);
        RoundTrip.Result result = trip.read(step, check, client.run(call.checked(check), queue, deadline));
        if (result.reply().isPresent()) {
            if (step.needsConfirmation(result.reply().get())) {
                trip.count(step, result.reply().get(), result.master());
            }
            return result.reply().get();
        }
        try {
            trip.admit(result, step, this::restore, deadline);
            return step instanceof LeaseStep.Watch
                    ? ReplyValues.NOTHING
                    : run(address.expecting(result.master()), call, queue, deadline);
        } catch (LockBackendException e) {
            // The client may have sent an earlier copy of the script to the former master.
            throw e.outcome() == Outcome.UNKNOWN
                    ? e
                    : new LockBackendException(Outcome.UNKNOWN, String.valueOf(e.getMessage()), e);
        }
    }

    private List<Object> restore(List<RememberedLease> leases, List<String> check, Deadline deadline) {
        return leases.stream()
                .map(lease -> Restorer.unlessRefused(
                        () -> client.run(keeper.restore(lease, check), QueueKind.HOLDER, deadline)))
                .toList();
    }

    @Override
    public Map<String, String> settings(String pattern, Deadline deadline) {
        return client.settings(pattern, deadline);
    }

    @Override
    public String serverName() {
        return client.serverName();
    }

    @Override
    public void close() {
        client.close();
    }
}

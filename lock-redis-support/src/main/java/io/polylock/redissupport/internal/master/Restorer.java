// SPDX-License-Identifier: Apache-2.0
package io.polylock.redissupport.internal.master;

import io.polylock.LockBackendException;
import io.polylock.redissupport.internal.ReplyValues;
import io.polylock.spi.Deadline;
import java.util.List;
import java.util.function.Supplier;

/** Runs the scripts that write leases back. */
public interface Restorer {

    /**
     * The part of these scripts that protects a later holder. Needs {@code owner}, {@code token_text}, the function {@code companion()}, and
     * {@code holder}: the first eight digits of the present holder, or false if the lock is free. Sets {@code token}, {@code grant},
     * {@code last_owner} and {@code is_same_grant}.
     */
    String REQUIRE_NO_LATER_GRANT = """
            -- A lease never replaces a later grant, nor the lock of another program. It replaces an earlier one from a snapshot.
            local RESTORED, TAKEN = 1, 0
            local token, grant = tonumber(token_text), companion()
            local last_token, last_owner = string.match(grant or '0 0 ', '^(%d+) (%x+) ')
            local is_foreign = holder and holder ~= last_owner and holder ~= string.sub(owner, 1, 8)
            if not last_token or tonumber(last_token) > token or is_foreign then
              return TAKEN
            end
            local is_same_grant = tonumber(last_token) == token
            """;

    /**
     * Returns the answer for each lease, or {@link ReplyValues#NOTHING} if its lock is on another master or its script was refused.
     *
     * @param check the arguments of the {@link MasterCheck} of each script
     * @throws LockBackendException if the server does not answer
     */
    List<Object> restore(List<RememberedLease> leases, List<String> check, Deadline deadline);

    /** Returns the answer to one script. The refusal of one lease, as by a redirection, does not hold up the others. */
    static Object unlessRefused(Supplier<Object> answer) {
        try {
            return answer.get();
        } catch (LockBackendException e) {
            if (e.outcome() != LockBackendException.Outcome.REFUSED) {
                throw e;
            }
            return ReplyValues.NOTHING;
        }
    }
}

// SPDX-License-Identifier: Apache-2.0
package io.polylock.jdbc.internal.table;

import io.polylock.LockBackendException;
import io.polylock.spi.BatchRenewal;
import io.polylock.spi.Deadline;
import io.polylock.spi.LockRequest;
import io.polylock.spi.RenewResult;
import java.util.Collections;
import java.util.List;

/** The statements of one database for {@link BatchRenewal}. They get requests of one mode, at least one. Implementations are thread-safe. */
public interface BatchStatements {

    /** Throws {@link LockBackendException} if all renewals have failed. */
    List<RenewResult> renewAll(List<LockRequest> requests, Deadline deadline);

    List<RenewResult> probeAll(List<LockRequest> requests, Deadline deadline);

    /** Gets renewals that repeat overdue ones, and throws if they must not be sent. */
    default void beforeRepetition(List<LockRequest> requests, Deadline deadline) {}

    static List<RenewResult> allFailed(List<LockRequest> requests, LockBackendException failure) {
        return Collections.nCopies(requests.size(), new RenewResult.Failed(failure));
    }
}

// SPDX-License-Identifier: Apache-2.0
package io.polylock.jdbc.internal.table;

import io.polylock.LockBackendException;
import io.polylock.spi.LockRequest;
import io.polylock.spi.RenewResult;
import java.time.Duration;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;

/** What the batch renewals of all databases share. */
public final class Renewals {

    private Renewals() {}

    /** The shortest time limit of the requests. */
    public static Duration timeLimit(List<LockRequest> requests) {
        return requests.stream()
                .map(LockRequest::answerWithin)
                .min(Comparator.naturalOrder())
                .orElse(Duration.ZERO);
    }

    public static List<RenewResult> allFailed(List<LockRequest> requests, LockBackendException failure) {
        return Collections.nCopies(requests.size(), new RenewResult.Failed(failure));
    }
}

// SPDX-License-Identifier: Apache-2.0
package io.polylock.jdbc.internal.table;

import io.polylock.spi.Acquisition;
import io.polylock.spi.LockRequest;
import io.polylock.spi.ReleaseSignals;
import java.util.function.Consumer;

/** Release signals that learn of the requests of their own client. Implementations are thread-safe. */
public interface TableSignals extends ReleaseSignals {

    /** To be called before an acquire request is sent. The result takes its answer. */
    Consumer<Acquisition> acquiring(LockRequest request);

    /** To be called after the commit of a release, because until then others see the lock as held. */
    void released(LockRequest request, ReleaseResult result);

    /** Ends what outlasts the threads of the backend. */
    default void close() {}
}
